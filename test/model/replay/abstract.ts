/** The abstraction function: translates a state of the real machines into that of the spec (`state.qnt`). */

import type { NodeId } from '@baton/shared/base/ids'
import type { GuardState } from '@baton/shared/core/mastership/guard/state'
import { type Cluster, NODES, type Place, place, type Request, type View } from '../cluster/types.ts'
import { entriesOf, lifeOf } from './entries.ts'
import { type SpecHost, type SpecRequest, type SpecState, type SpecView, sorted } from './itf.ts'

/** `read`: the nodes whose logs a returning master has read. */
type ComparedHost = Omit<SpecHost, 'had'> & { readonly read: readonly string[] }

export type Compared = Pick<SpecState, 'views' | 'requests'> & {
  readonly hosts: Readonly<Record<string, ComparedHost>>
}

export function abstractOf(cluster: Cluster): Compared {
  return {
    views: cluster.views.map(viewOf),
    requests: distinct(cluster.requests.map(requestOf)),
    hosts: Object.fromEntries(NODES.map((node) => [node, hostOf(place(cluster, node))])),
  }
}

/** The compared part of a state of the spec. */
export function comparedOf({ views, requests, hosts }: SpecState): Compared {
  const kept = Object.entries(hosts).map(([node, host]) => {
    const { promised, holder, crossed, log, synced, required, role, life, known, held, acked, asked, suspects } = host
    const { had, current, everyNode } = host
    const read = role === 'returning' ? NODES.filter((peer) => had[peer]! >= 0) : []
    const rest = { required, role, life, known, held, acked, asked, suspects, current, everyNode, read }
    return [node, { promised, holder, crossed, log, synced, ...rest }] as const
  })
  return { views, requests, hosts: Object.fromEntries(kept) }
}

function hostOf(at: Place): ComparedHost {
  const { guard, live, disk, life } = at
  const leading = at.running && guard.role.kind === 'leading' ? guard.role : null
  const returning = at.running && guard.role.kind === 'returning' ? guard.role : null
  const { required } = live
  return {
    promised: live.own.token.epoch,
    holder: live.own.node,
    crossed: live.crossed?.epoch ?? 0,
    log: entriesOf(live.entries),
    synced: disk.entries.length,
    required: {
      epoch: required?.token.epoch ?? 0,
      version: required?.version ?? 0,
      syncSet: sorted(required?.syncSet ?? []),
      pending: sorted(required?.pending ?? []),
    },
    role: at.running ? guard.role.kind : 'down',
    life,
    known: at.running ? guard.knownHeld : 0,
    held: leading?.held ?? 0,
    acked: Object.fromEntries(NODES.map((node) => [node, at.running ? ackedBy(guard, node) : -1])),
    asked: leading?.reshaping?.kind === 'asked' ? sorted(leading.reshaping.syncSet) : [],
    suspects: sorted([...(leading?.suspects ?? [])]),
    current: at.phase === 'current',
    everyNode: (leading ?? returning)?.required.everyNode === true,
    read: NODES.filter((node) => returning?.shown.has(node)),
  }
}

function ackedBy({ role }: GuardState, node: NodeId): number {
  if (role.kind === 'returning') return role.shown.get(node)?.index ?? -1
  return role.kind === 'leading' ? (role.followers.get(node)?.acked.index ?? -1) : -1
}

function viewOf({ token, version, master, nonce, syncSet, recovering, lastClean }: View): SpecView {
  return {
    epoch: token.epoch,
    version,
    master,
    life: lifeOf(nonce),
    syncSet: sorted(syncSet),
    recovering,
    lastClean: { epoch: lastClean?.token.epoch ?? 0, syncSet: sorted(lastClean?.syncSet ?? []) },
  }
}

export function requestOf(request: Request): SpecRequest {
  const blank = { version: 0, life: 0, syncSet: [], recover: false }
  switch (request.kind) {
    case 'claim': {
      const { epoch, version, node, nonce, evidence, recover } = request.claim
      return { ...blank, kind: evidence.kind, epoch, version, node, life: lifeOf(nonce), recover: recover === true }
    }
    case 'reshape': {
      const { epoch, version, node, syncSet } = request.reshape
      return { ...blank, kind: 'reshape', epoch, version, node, syncSet: sorted(syncSet) }
    }
    case 'recovered':
      return { ...blank, kind: 'recovered', epoch: request.token.epoch, node: request.node }
  }
}

function distinct(requests: readonly SpecRequest[]): readonly SpecRequest[] {
  const all = sorted(requests)
  return all.filter((one, at) => at === 0 || JSON.stringify(one) !== JSON.stringify(all[at - 1]))
}
