/** Steps of the real registry, each checked against its invariants. Every state is kept, because nodes may hear of it late. */

import type { ClusterId, Instant, NetworkId, NodeId, UnixMs } from '@baton/shared/base/ids'
import { brokenInvariants } from '@baton/shared/core/mastership/registry/invariants/invariants'
import { registryStep } from '@baton/shared/core/mastership/registry/machine'
import type { RegistryInput } from '@baton/shared/core/mastership/registry/messages'
import {
  type FoundedRegistry,
  type RegisteredNode,
  type RegistryState,
  startAuthority,
  tokenOf,
} from '@baton/shared/core/mastership/registry/types'
import { type ClusterPolicy, POLICY_DEFAULTS } from '@baton/shared/formats/genesis/genesis'
import { type Cluster, NODES, place, type Request, type View } from './types.ts'

export const FROM = { channel: 'model', request: 1 }
export const NAMES = { network: 'testnet' as NetworkId, cluster: 'c1' as ClusterId }

/** No waiting times: a claim comes when the master is no longer heard. */
export const POLICY: ClusterPolicy = {
  ...POLICY_DEFAULTS,
  heartbeatMs: 0,
  suspectAfterMs: 0,
  masterTtlMs: 0,
  startupGraceMs: 0,
  durability: 'preferred',
  syncReplicas: 2,
  recoverAfterMs: 10,
}

export function founded(registry: RegistryState): FoundedRegistry {
  if (registry.registry.status !== 'founded') throw new Error('the cluster is not founded')
  return registry.registry
}

/** Three nodes, then the founder's grant: version 4. Every node has reported once, long ago. */
export function foundRegistry(): RegistryState {
  let state = startAuthority({ status: 'absent' }, 0 as Instant)
  const send = (input: RegistryInput): void => {
    state = registryStep(state, input, { now: 0 as Instant, wallClock: 0 as UnixMs }).state
  }
  send({ kind: 'create', ...NAMES, founder: NODES[0], policy: POLICY })
  for (const node of [...NODES].reverse()) {
    send({ kind: 'memberSeen', member: registrationOf(node), nonce: `${node}/1` })
    send({ kind: 'sessionOpened', node, session: node })
  }
  for (const node of NODES) send(reportOf(state, node, false))
  return state
}

/** A request arrives. The registry has just heard the nodes in `heard`, and no other node for longer than `recoverAfter` (RG6). */
export function arrive(cluster: Cluster, request: Request, heard: readonly NodeId[]): Cluster {
  const now = nowOf(cluster) as Instant
  let { registry } = cluster
  const wallClock = now as number as UnixMs
  const silence = { kind: 'foreignSilence', reporters: 3, clusters: 4, silentForMs: 60_000 } as const
  registry = registryStep(registry, silence, { now, wallClock }).state
  for (const node of heard) {
    const report = reportOf(registry, node, place(cluster, node).phase !== 'current')
    registry = registryStep(registry, report, { now, wallClock }).state
  }
  const requests = cluster.requests.filter((one) => one !== request)
  return record({ ...cluster, registry, requests }, inputOf(request), now)
}

function inputOf(request: Request): RegistryInput {
  switch (request.kind) {
    case 'claim':
      return { ...request, from: FROM, resignation: null }
    case 'reshape':
      return { ...request, from: FROM, statement: 'signed.by.master' as never }
    case 'recovered':
      return { ...request, from: FROM }
  }
}

/** Between any two arrivals lies more than `recoverAfter`, and more than the time for which a report is fresh. */
function nowOf({ arrivals }: Cluster): number {
  return (arrivals + 1) * 10_000
}

function record(cluster: Cluster, input: RegistryInput, now: Instant): Cluster {
  const before = cluster.registry
  const taken = registryStep(before, input, { now, wallClock: now as number as UnixMs })
  const broken = [...cluster.broken, ...brokenInvariants(before, taken)]
  const registry = founded(taken.state)
  const last = cluster.views.at(-1)
  const after = { ...cluster, registry: taken.state, broken, arrivals: cluster.arrivals + 1 }
  if (last !== undefined && registry.version === last.version) return after
  const view = viewOf(registry)
  const isGrant = last !== undefined && view.token.epoch !== last.token.epoch
  const truth = isGrant && view.recovering ? { from: view.token.epoch, hashes: [] } : cluster.truth
  return { ...after, views: [...cluster.views, view], truth }
}

export function viewOf(registry: FoundedRegistry): View {
  const { version, master, lastGrant, syncSet, recovery } = registry
  return {
    token: tokenOf(registry),
    version,
    master,
    nonce: lastGrant.nonce,
    syncSet,
    recovering: recovery !== null,
    lastClean: recovery?.lastClean ?? null,
  }
}

/** EL6 is left out: no node reports that its log was ever longer than empty. */
function reportOf(state: RegistryState, node: NodeId, restarted: boolean): RegistryInput {
  const registry = founded(state)
  const role = registry.master === node ? ('master' as const) : ('follower' as const)
  const said = {
    report: 1,
    token: tokenOf(registry),
    role,
    stalled: false,
    height: 0,
    ...(restarted ? { restarted } : {}),
  }
  const report = { ...said, durableIndex: 0 as never, heardMasterMs: null, heardSyncSetMs: null, policy: 0 }
  return { kind: 'report', node, session: node, report }
}

export function registrationOf(node: NodeId): RegisteredNode {
  const texts = { site: 'x', certificate: `certificate.of.${node}`, key: `key-of-${node}`, expiresAt: 9e12 }
  return { node, ...texts, peerAddress: `${node}:1`, apiAddress: `${node}:2`, priority: 0, noFailover: false } as never
}
