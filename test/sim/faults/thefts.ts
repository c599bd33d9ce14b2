/** ID4: a thief has the key of an authority. It shows a node a forged registry, and then gives it a clean grant for its claim. */

import { sameToken, type Version } from '@baton/shared/base/ids'
import type { Grant } from '@baton/shared/formats/statements/types'
import type { Host } from '../../support/world/host.ts'
import type { Random } from '../../support/world/random.ts'
import { credentialOf, openCredential } from '../../support/world/statements.ts'
import { masterAndStandby } from './cast.ts'
import type { Fault, Stage } from './stage.ts'

const ASKS_WITHIN_MS = 6_000
const REMOVED_WITHIN_MS = 5_000
const HIDDEN_MS = 8_000

export const theftFaults = {
  /** To a node outside its master's sync set. */
  grantToAnOrdinary: {
    weight: 0.3,
    strike: (stage, random) => {
      const host = stage.victim(random)
      if (!isShownAway(stage, host)) return null
      lure(stage, host)
      return host.node
    },
  },
  /** To a node that its master has just removed, and that knows of the removal. */
  grantToARemoved: {
    weight: 0.3,
    strike: (stage, random) => {
      const pair = removable(stage, random)
      if (pair === null) return null
      const { master, standby } = pair
      stage.world.cut(master.node, standby.node)
      stage.during(REMOVED_WITHIN_MS + HIDDEN_MS, () => stage.world.mend(master.node, standby.node))
      stage.once(
        () => isShownAway(stage, standby),
        10,
        REMOVED_WITHIN_MS,
        () => lure(stage, standby),
      )
      return `${standby.node}, removed by ${master.node}`
    },
  },
  /** The master sees itself alone in the sync set, while its standby gets no entries. */
  viewWithoutStandby: {
    weight: 0.3,
    strike: (stage, random) => {
      const pair = removable(stage, random)
      const view = pair?.master.state.election.view
      if (!pair || !view) return null
      const { master, standby } = pair
      stage.world.clog(master.node, standby.node)
      stage.during(200, () => stage.world.mend(master.node, standby.node))
      const version = (view.version + 1) as Version
      master.feed({ kind: 'view', view: { ...view, version, syncSet: [master.node], reshape: null } })
      return master.node
    },
  },
} satisfies Record<string, Fault>

/** Clusters with arbiter nodes have no authority key to steal (MJ1). */
function removable(stage: Stage, random: Random): { readonly master: Host; readonly standby: Host } | null {
  const pair = masterAndStandby(stage, random)
  if (pair === null || stage.world.authorities.get(pair.master.cluster)!.arbiter === 'majority') return null
  return pair
}

/** True when the newest registry excludes this node by its master's own statement, and the node knows that. */
function isShownAway({ world }: Stage, host: Host): boolean {
  const { registry } = world.authorities.get(host.cluster)!.state
  if (!host.alive || host.frozen || registry.status !== 'founded' || registry.frozen !== null) return false
  const { reshaped, arbiter } = world.authorities.get(host.cluster)!
  if (arbiter === 'majority' || reshaped === null || !sameToken(reshaped.reshape, registry)) return false
  const { own, view, role, asked } = host.state.election
  if (role.kind !== 'follower' || asked !== null || view?.version !== registry.version) return false
  return own !== null && sameToken(own.token, registry) && !registry.syncSet.includes(host.node)
}

/** Cuts the node off. In the forged registry it is in the sync set, so it takes the others for dead and claims. */
function lure(stage: Stage, host: Host): void {
  const { world } = stage
  const others = world.nodesOf(host.cluster).filter((other) => other !== host)
  for (const other of others) world.cut(host.node, other.node)
  world.cutEdgeAndCarriers(host.node)
  stage.during(HIDDEN_MS, () => {
    for (const other of others) world.mend(host.node, other.node)
    world.mendEdge(host.node)
  })
  const view = host.state.election.view!
  const version = (view.version + 1) as Version
  host.feed({ kind: 'authority', up: true })
  host.feed({ kind: 'view', view: { ...view, version, syncSet: [view.master, host.node] } })
  const { life } = host
  const asks = () => host.life === life && host.state.election.asked !== null
  stage.once(asks, 5, ASKS_WITHIN_MS, () => grantAsked(host))
}

/** Signed with the stolen key. */
function grantAsked(host: Host): void {
  const { asked, view } = host.state.election
  if (asked === null || view === null) return
  const grant: Grant = {
    network: view.network,
    cluster: host.cluster,
    ...asked.token,
    version: (view.version + 1) as Version,
    node: host.node,
    syncSet: [host.node],
    recovering: false,
    coming: null,
    nonce: asked.nonce,
    issuedAt: 0 as Grant['issuedAt'],
  }
  const opened = openCredential(credentialOf(grant))
  if (opened !== null) host.feed({ kind: 'granted', from: null, grants: [opened] })
}
