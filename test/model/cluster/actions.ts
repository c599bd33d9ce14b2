/** What the nodes do around their guards: they learn of grants and versions, and claim (EL5, RG2, RC3). */

import { compareTokens, type NodeId, sameToken, type Token } from '@baton/shared/base/ids'
import type { Claim } from '@baton/shared/formats/statements/types'
import { emptyPlace, lose, runGuard } from './guards.ts'
import { founded, foundRegistry, viewOf } from './registry.ts'
import { type Cluster, NODES, nonceOf, type Place, place, type View, withPlace } from './types.ts'

/** `a` leads alone at epoch 1. The others know that and are not attached. */
export function foundCluster(): Cluster {
  const registry = foundRegistry()
  const view = viewOf(founded(registry))
  const [a, b, c] = NODES
  const places = new Map(NODES.map((node) => [node, emptyPlace(node, a, view.token)]))
  const none = { wire: new Map(), requests: [], copies: new Map(), arrivals: 0, broken: [] }
  let cluster: Cluster = { registry, places, views: [view], truth: { from: 1, hashes: [] }, ...none }
  const { token } = view
  cluster = takeGrant(withPlace(cluster, a, { phase: 'current' }), a, view)
  for (const node of [b, c])
    cluster = lose(runGuard(cluster, node, { kind: 'follow', token, master: a, across: false }), node, a)
  return cluster
}

/** EL5: the node learns of a grant of a higher epoch, and writes it to disk before anything else happens. */
function learn(cluster: Cluster, node: NodeId, view: View): Cluster {
  const at = place(cluster, node)
  const { token, master } = view
  const cuts = crosses(cluster, node, at, view)
  const owes = view.recovering && master !== node
  const crossed = cuts && !owes && !isOwn(node, at, view) ? token : at.live.crossed
  const own = { token, node: master }
  const promised = withPlace(cluster, node, { live: { ...at.live, own, crossed } })
  if (isOwn(node, at, view)) return takeGrant(runGuard(promised, node, { kind: 'seal' }), node, view)
  return runGuard(promised, node, { kind: 'follow', token, master: owes ? null : master, across: cuts })
}

/** RG2: a process that is not current reads the logs of the sync set first, unless it recovers. */
function takeGrant(cluster: Cluster, node: NodeId, { token, version, syncSet, nonce, recovering }: View): Cluster {
  const required = { token, version, syncSet, pending: [] }
  const leads = recovering || place(cluster, node).phase === 'current'
  return runGuard(cluster, node, leads ? { kind: 'lead', required, nonce } : { kind: 'return', required })
}

/** Only the process that claimed becomes master. */
function isOwn(node: NodeId, at: Place, view: View): boolean {
  return view.master === node && view.nonce === nonceOf(node, at.life)
}

/** True when a recovering grant lies between the two logs, or a missed grant that may have been a recovering one. */
function crosses(cluster: Cluster, node: NodeId, at: Place, view: View): boolean {
  return view.recovering || view.token.epoch > at.guard.token.epoch + 1 || owesItsLog(cluster, node)
}

/** RC3: the node has promised a recovering epoch, and has not shown its log to the master of that epoch yet. */
export function owesItsLog(cluster: Cluster, node: NodeId): boolean {
  const { own, crossed } = place(cluster, node).live
  if (own.node === node || (crossed !== null && sameToken(crossed, own.token))) return false
  return grantOf(cluster, own.token).recovering
}

/** The node has shown its log, so from here on the log may be cut. */
export function cross(cluster: Cluster, node: NodeId): Cluster {
  const at = place(cluster, node)
  const { token, node: master } = at.live.own
  const marked = withPlace(cluster, node, { live: { ...at.live, crossed: token } })
  return runGuard(marked, node, { kind: 'follow', token, master, across: true })
}

/** The grant that started an epoch. */
export function grantOf(cluster: Cluster, token: Token): View {
  const view = cluster.views.find((one) => sameToken(one.token, token))
  if (view === undefined) throw new Error(`epoch ${token.epoch} was never granted`)
  return view
}

/** What a node may still hear: a grant above what it promised or, as master, a higher version of its own epoch. */
export function news(cluster: Cluster, node: NodeId): readonly View[] {
  const at = place(cluster, node)
  if (!at.running) return []
  const { guard } = at
  return cluster.views.filter((view) => {
    const order = compareTokens(view.token, guard.token)
    if (order !== 0) return order > 0 && grantOf(cluster, view.token) === view
    return guard.role.kind === 'leading' && view.version > guard.role.required.version
  })
}

export function hear(cluster: Cluster, node: NodeId, view: View): Cluster {
  if (compareTokens(view.token, place(cluster, node).guard.token) > 0) return learn(cluster, node, view)
  const { token, version, syncSet } = view
  return runGuard(cluster, node, { kind: 'registry', token, version, syncSet })
}

/**
 * Sends a claim for the epoch after the one that the node promised, based on a version that it knows. RG2: a standby that is not current
 * asks for a recovery, and so does such a master if it `lacksLog`.
 */
export function claim(cluster: Cluster, node: NodeId, view: View, lacksLog = false): Cluster {
  const { life, phase } = place(cluster, node)
  const evidence =
    view.master === node
      ? ({ kind: 'own' } as const)
      : view.syncSet.includes(node)
        ? ({ kind: 'silence', forMs: 1_000 } as const)
        : ({ kind: 'lost', forMs: 1_000 } as const)
  const restarted = phase !== 'current'
  const made: Claim = {
    network: 'testnet',
    cluster: 'c1',
    generation: view.token.generation,
    epoch: view.token.epoch + 1,
    version: view.version,
    node,
    nonce: nonceOf(node, life),
    evidence,
    durableIndex: 0,
    coming: null,
    restarted,
    recover: restarted && (evidence.kind === 'silence' || (evidence.kind === 'own' && lacksLog)),
  } as never
  return { ...cluster, requests: [...cluster.requests, { kind: 'claim', claim: made }] }
}

/** RC3: the master of the newest view reports that its recovery has ended. */
export function reportEnd(cluster: Cluster, by: 'log' | 'height'): Cluster {
  const { master: node, token, lastClean } = cluster.views.at(-1)!
  const proof = by === 'log' ? { kind: by, from: lastClean!.syncSet[0]! } : { kind: by, height: 2 }
  return { ...cluster, requests: [...cluster.requests, { kind: 'recovered', node, token, by: proof }] }
}
