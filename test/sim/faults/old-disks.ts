/**
 * Replaces disks by an older copy: a snapshot of the machine, or a backup. Disks of lying clusters are excluded: their
 * nodes do not ask others whether the disk is old, and would harm only their own cluster. So are disks with wrong results: their nodes execute the chain
 * again later, and until then differ from the others.
 */
import type { Claim } from '@baton/shared/crypto/statement-types'
import type { NodeId } from '@baton/shared/ids'
import type { Host } from '../../support/world/host.ts'
import type { Random } from '../../support/world/random.ts'
import type { World } from '../../support/world/world.ts'
import { masterAndStandby } from './cast.ts'
import { mayBeOld } from './disks.ts'
import { cutAll } from './links.ts'
import { orderAgainstMaster } from './operators.ts'
import type { Fault, Stage } from './stage.ts'

/**
 * RG4: a returning master removes absent nodes from its sync set. When the master has an old disk, its cluster can
 * thereby lose entries that only those nodes have, as if all its disks had been put back (`putBackMember`).
 */
export function forgetsByLeavingOut(
  world: World,
  { wiped, state, cluster }: Host,
  syncSet: readonly NodeId[],
): boolean {
  if (!wiped || state.returning === null) return false
  const { registry } = world.authorities.get(cluster)!.state
  if (registry.status !== 'founded') return false
  const remembering = registry.syncSet.filter((node) => world.host(node).remembers)
  return remembering.length > 0 && !remembering.some((node) => syncSet.includes(node))
}

/**
 * RG2: a clean grant leaves out the old master. When only that one has what the claimant's old disk forgot, and does not answer within `suspectAfter`,
 * the cluster loses it in the same way.
 */
export function forgetsByClaiming(world: World, { node, wiped, cluster }: Host, { evidence }: Claim): boolean {
  const { registry } = world.authorities.get(cluster)!.state
  if (!wiped || evidence.kind === 'lost' || registry.status !== 'founded' || registry.master === node) return false
  const others = registry.syncSet.filter((other) => other !== node && world.host(other).remembers)
  return others.length === 1 && others[0] === registry.master && !world.answers(node, registry.master)
}

export function isSound({ traitor, miscounts }: Host): boolean {
  return !traitor && !miscounts
}

export const oldDiskFaults = {
  putBack: {
    weight: 0.3,
    strike: (stage, random) => {
      const host = stage.victim(random)
      if (!isSound(host)) return null
      const copy = host.disk.copy()
      const ageMs = random.pick([5, 50, 500, 3_000]) * random.between(0.5, 1.5)
      stage.soon(ageMs, () => {
        if (!mayBeOld(stage, host)) return
        if (host.alive) stage.world.kill(host.node)
        host.putBack(copy)
        stage.during(random.between(0, 500), () => stage.world.start(host.node))
      })
      return `${host.node}, to its current state, in ${ageMs.toFixed(0)} ms`
    },
  },
  /** The master continues from the old disk: its standby still runs, and no node can take over. */
  putBackAlone: {
    weight: 0.3,
    strike: (stage, random) => {
      const cast = masterAndStandby(stage, random)
      if (cast === null || !isSound(cast.master)) return null
      const { master } = cast
      const copy = master.disk.copy()
      const ageMs = random.between(10, 400)
      stage.soon(ageMs, () => {
        if (!mayBeOld(stage, master) || stage.world.masterOf(master.cluster) !== master) return
        const nodes = stage.world.nodesOf(master.cluster).map(({ node }) => node)
        for (const node of nodes) stage.world.cutEdgeAndCarriers(node)
        stage.world.kill(master.node)
        master.putBack(copy)
        stage.world.start(master.node)
        stage.during(random.between(200, 2_000), () => {
          for (const node of nodes) stage.world.mendEdge(node)
        })
      })
      return `${master.node}, to its current state, in ${ageMs.toFixed(0)} ms, cut off from the control plane`
    },
  },
} satisfies Record<string, Fault>

export const oldStandbyFaults = {
  putBackOrdered: {
    weight: 0.3,
    strike: (stage, random) => putBackOrdered(stage, random, 200, () => {}),
  },
  /** The link to the old master, which alone has the last entries, closes for a moment just when the standby is granted. */
  putBackOrderedCut: {
    weight: 0.15,
    strike: (stage, random) => {
      const cutMs = random.between(5, 100)
      const what = putBackOrdered(stage, random, 15, (master, standby) => {
        const isGranted = () => standby.alive && standby.state.returning !== null
        stage.once(isGranted, 1, 1_000, () => cutAll(stage, [[master.node, standby.node]], cutMs))
      })
      return what === null ? null : `${what}; their link is cut for ${cutMs.toFixed(0)} ms at the grant`
    },
  },
} satisfies Record<string, Fault>

/** The standby comes back on an old disk, and within `withinMs`, before it has caught up, an order says that it should take over. */
function putBackOrdered(
  stage: Stage,
  random: Random,
  withinMs: number,
  ordered: (master: Host, standby: Host) => void,
): string | null {
  const cast = masterAndStandby(stage, random)
  if (cast === null || !isSound(cast.standby)) return null
  const { master, standby } = cast
  const copy = standby.disk.copy()
  const ageMs = random.between(50, 2_000)
  const orderedMs = random.between(0, withinMs)
  stage.soon(ageMs, () => {
    if (!mayBeOld(stage, standby) || stage.world.masterOf(master.cluster) !== master) return
    if (standby.alive) stage.world.kill(standby.node)
    standby.putBack(copy)
    stage.world.start(standby.node)
    stage.soon(orderedMs, () => {
      orderAgainstMaster(stage, master.cluster)
      ordered(master, standby)
    })
  })
  return `${standby.node}, to its current state, in ${ageMs.toFixed(0)} ms, and an order against ${master.node}`
}

/** Data loss is expected when other clusters fail at the same time (docs/architecture.md, non-guarantees), so this must be the only fault. */
export const oldArbiterNodeFaults = {
  putBackMember: {
    weight: 0.3,
    strike: (stage, random) => {
      const { cluster } = stage.victim(random)
      const hosts = stage.world.nodesOf(cluster)
      if (hosts.some((host) => !host.alive || host.miscounts) || !stage.mayForget(cluster)) return null
      const copies = hosts.map((host) => [host, host.disk.copy()] as const)
      const ageMs = random.between(10, 400)
      stage.soon(ageMs, () => {
        for (const { node } of hosts) stage.world.kill(node)
        for (const [host, copy] of copies) host.putBack(copy)
        stage.world.watch.forgets(cluster)
        for (const { node } of hosts) stage.world.start(node)
      })
      return `all of ${cluster}, to their current state, in ${ageMs.toFixed(0)} ms`
    },
  },
} satisfies Record<string, Fault>
