/** Steps of the real guards. Their writes go to the disk, and their messages onto the wire. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height, Instant, LogIndex, Ms, NodeId, Token } from '@baton/shared/base/ids'
import { extend } from '@baton/shared/core/mastership/guard/log'
import { guardStep } from '@baton/shared/core/mastership/guard/machine'
import type { GuardInput, GuardSend, GuardWrite } from '@baton/shared/core/mastership/guard/machine-types'
import { EMPTY_BASE, type GuardPolicy, type GuardState } from '@baton/shared/core/mastership/guard/state'
import type { LogReader } from '@baton/shared/core/mastership/store'
import { hold } from './truth.ts'
import { type Cluster, type Disk, isLeading, type Place, place, withPlace } from './types.ts'

/** Time does not advance for the guards. The test decides who is silent. */
const NOW = 0 as Instant
const CLUSTER = { network: 'testnet', cluster: 'c1' } as const

/** Runs one step. Without `commit`, its writes and messages wait for the next commit. Streamed entries have already left (base/step.ts). */
export function runGuard(cluster: Cluster, node: NodeId, input: GuardInput, commit = true): Cluster {
  const at = place(cluster, node)
  if (!at.running) throw new Error(`${node} is down`)
  const context = { now: NOW, hash: sha256, log: readerOf(at.live), tip: 0 as Height }
  const step = guardStep(at.guard, input, context)
  let after = withPlace(cluster, node, {
    guard: step.state,
    live: applyWrites(at.live, step.write),
    waiting: [...at.waiting, ...step.send],
    ...(isCurrent(cluster, step.state) ? { phase: 'current', old: false } : {}),
  })
  for (const send of step.stream ?? []) after = leave(after, node, send)
  return commit ? commitPlace(after, node) : hold(after, node)
}

/** RG2: this guard leads, or has the whole log of a master that leads. */
function isCurrent(cluster: Cluster, { role, last }: GuardState): boolean {
  if (role.kind !== 'following' || !role.attached || role.master === null) return role.kind === 'leading'
  const master = place(cluster, role.master)
  return isLeading(master) && master.guard.last.hash === last.hash
}

/** Syncs the disk once, then sends everything that waited for it. */
export function commitPlace(cluster: Cluster, node: NodeId): Cluster {
  const at = place(cluster, node)
  let after = withPlace(cluster, node, { disk: at.live, waiting: [] })
  for (const send of at.waiting) after = leave(after, node, send)
  return hold(after, node)
}

function leave(cluster: Cluster, node: NodeId, send: GuardSend): Cluster {
  switch (send.kind) {
    case 'peer': {
      // The receiving process does not run.
      if (!place(cluster, send.to).running) return cluster
      if (send.message.t === 'attach' && place(cluster, node).phase === 'asking') return cluster
      const key = `${node}>${send.to}`
      const queue = cluster.wire.get(key) ?? []
      return { ...cluster, wire: new Map(cluster.wire).set(key, [...queue, send.message]) }
    }
    case 'reshape': {
      const { token, syncSet, version } = send
      const { generation, epoch } = token
      const reshape = { ...CLUSTER, generation, epoch, version, node, syncSet } as never
      return { ...cluster, requests: [...cluster.requests, { kind: 'reshape', reshape }] }
    }
    case 'catchUp':
      throw new Error('nothing is compacted here, so no follower can be behind')
    default:
      return cluster
  }
}

/** The part of `openNode` that concerns the guard. */
export function openGuard(policy: GuardPolicy, disk: Disk): GuardState {
  let ends: Pick<GuardState, 'base' | 'last' | 'spans'> = { base: EMPTY_BASE, last: EMPTY_BASE, spans: [] }
  for (const entry of disk.entries) ends = extend(ends, entry)
  const role = { kind: 'following', master: null, attached: false, across: false } as const
  return { policy, token: disk.own.token, ...ends, knownHeld: EMPTY_BASE.index, role }
}

export function policyOf(self: NodeId): GuardPolicy {
  return { self, durability: 'preferred', syncReplicas: 2, suspectAfter: 500 as Ms }
}

export function emptyPlace(self: NodeId, founder: NodeId, promised: Token): Place {
  const disk: Disk = { own: { token: promised, node: founder }, required: null, crossed: null, entries: [] }
  const guard = openGuard(policyOf(self), disk)
  return { running: true, life: 1, phase: 'copying', old: false, guard, live: disk, disk, waiting: [] }
}

/** Delivers the oldest message from one node to another. */
export function deliver(cluster: Cluster, from: NodeId, to: NodeId): Cluster {
  const key = `${from}>${to}`
  const [message, ...rest] = cluster.wire.get(key) ?? []
  if (message === undefined) throw new Error(`nothing on the way from ${from} to ${to}`)
  const taken = { ...cluster, wire: new Map(cluster.wire).set(key, rest) }
  // RG2: entries that answer the attach of an earlier process do not reach the guard.
  if (message.t === 'append' && place(cluster, to).phase === 'asking') return taken
  return runGuard(taken, to, { kind: 'message', from, message })
}

export function deliverAll(cluster: Cluster, from: NodeId, to: NodeId): Cluster {
  let after = cluster
  while ((after.wire.get(`${from}>${to}`) ?? []).length > 0) after = deliver(after, from, to)
  return after
}

/** Loses all messages between two nodes, without either noticing yet. */
export function lose(cluster: Cluster, one: NodeId, other: NodeId): Cluster {
  const wire = new Map(cluster.wire)
  wire.delete(`${one}>${other}`)
  wire.delete(`${other}>${one}`)
  return { ...cluster, wire }
}

/** Breaks the link. Both ends notice if they run. */
export function breakLink(cluster: Cluster, one: NodeId, other: NodeId): Cluster {
  let after = lose(cluster, one, other)
  for (const [at, peer] of [
    [one, other],
    [other, one],
  ] as const) {
    if (place(after, at).running) after = runGuard(after, at, { kind: 'linkDown', peer })
  }
  return lose(after, one, other)
}

function readerOf({ entries }: Disk): LogReader {
  // The log is never compacted here, so the entry at index n is the n-th.
  return { entries: (from: LogIndex, to: LogIndex) => entries.slice(Math.max(0, from - 1), to) }
}

function applyWrites(disk: Disk, writes: readonly GuardWrite[]): Disk {
  let { required, entries } = disk
  for (const write of writes) {
    if (write.kind === 'required') required = write.required
    else if (write.kind === 'entry') entries = [...entries, write.entry]
    else if (write.kind === 'truncate') entries = entries.slice(0, write.after)
    else throw new Error(`no guard writes ${write.kind} here`)
  }
  return { ...disk, required, entries }
}
