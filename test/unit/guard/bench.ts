/** Several guards with disks in memory. The test delivers, delays or loses the messages between them. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Hash, Height, Instant, LogIndex, Ms, NodeId, Round, Token, Version } from '@baton/shared/base/ids'
import { extend } from '@baton/shared/core/mastership/guard/log'
import { guardStep } from '@baton/shared/core/mastership/guard/machine'
import type { GuardInput, GuardSend, GuardStep } from '@baton/shared/core/mastership/guard/machine-types'
import type { GuardPolicy, GuardState, LeadingRole } from '@baton/shared/core/mastership/guard/state'
import { encodeContent } from '@baton/shared/formats/log/content-codec'
import type { LogEntry, RequiredSet } from '@baton/shared/formats/log/types'
import { MemoryDisk, MemoryStore } from '../../support/memory-store.ts'

export const A = 'a' as NodeId
export const B = 'b' as NodeId
export const C = 'c' as NodeId
export const D = 'd' as NodeId

export function token(epoch: number): Token {
  return { generation: 0, epoch } as Token
}

export function required(epoch: number, version: number, syncSet: NodeId[], pending: NodeId[] = []): RequiredSet {
  return { token: token(epoch), version: version as Version, syncSet, pending }
}

interface Sent {
  readonly from: NodeId
  readonly send: Extract<GuardSend, { kind: 'peer' }>
}

class Place {
  readonly disk = new MemoryDisk()
  store = new MemoryStore(this.disk)
  state: GuardState
  lives = 1
  constructor(policy: GuardPolicy) {
    this.state = openGuard(policy, this.disk, token(0))
  }
}

/** The part of `openNode` that concerns the guard. */
function openGuard(policy: GuardPolicy, disk: MemoryDisk, promised: Token): GuardState {
  let ends: Pick<GuardState, 'base' | 'last' | 'spans'> = { base: disk.base, last: disk.base, spans: [] }
  for (const entry of disk.entries) ends = extend(ends, entry)
  return {
    policy,
    token: promised,
    ...ends,
    knownHeld: disk.base.index,
    role: { kind: 'following', master: null, attached: false, across: false },
  }
}

export class GuardBench {
  now = 1_000 as Instant
  tip = 0 as Height
  readonly #places = new Map<NodeId, Place>()
  /** Messages in transit, oldest first. */
  readonly wire: Sent[] = []
  /** Outputs other than messages, by node. */
  readonly said = new Map<NodeId, GuardSend[]>()
  /** A message is lost when this returns false. */
  passes: (from: NodeId, to: NodeId, message: Sent['send']['message']) => boolean = () => true

  constructor(nodes: readonly NodeId[] = [A, B, C], policy: Partial<GuardPolicy> = {}) {
    for (const self of nodes) {
      const full: GuardPolicy = {
        self,
        durability: 'preferred',
        syncReplicas: 1,
        suspectAfter: 500 as Ms,
        ...policy,
      }
      this.#places.set(self, new Place(full))
    }
  }

  state(node: NodeId): GuardState {
    return this.place(node).state
  }

  role(node: NodeId): LeadingRole {
    const { role } = this.state(node)
    if (role.kind !== 'leading') throw new Error(`${node} is ${role.kind}`)
    return role
  }

  place(node: NodeId): Place {
    return this.#places.get(node)!
  }

  /** Runs one step: stream, commit, send. Without `commit`, writes and messages wait for a later commit or a crash. */
  step(node: NodeId, input: GuardInput, commit = true): GuardStep {
    const place = this.place(node)
    const context = { now: this.now, hash: sha256, log: place.store, tip: this.tip }
    const step = guardStep(place.state, input, context)
    place.state = step.state
    for (const send of step.stream ?? []) this.#leave(node, send)
    place.store.apply(step.write)
    if (!commit) return step
    place.store.commit()
    for (const send of step.send) this.#leave(node, send)
    return step
  }

  lead(node: NodeId, epoch: number, syncSet: NodeId[], version = epoch * 10): GuardStep {
    const nonce = `${node}/${epoch}`
    const required = { token: token(epoch), syncSet, version: version as Version, pending: [] }
    return this.step(node, { kind: 'lead', required, nonce })
  }

  follow(node: NodeId, epoch: number, master: NodeId | null, across = false): GuardStep {
    return this.step(node, { kind: 'follow', token: token(epoch), master, across })
  }

  /** Appends `count` small entries. */
  append(node: NodeId, count = 1, commit = true): void {
    for (let n = 0; n < count; n++) this.step(node, { kind: 'append', entryKind: 'vote', body: this.#vote() }, commit)
  }

  registry(node: NodeId, epoch: number, version: number, syncSet: NodeId[]): GuardStep {
    return this.step(node, { kind: 'registry', token: token(epoch), version: version as Version, syncSet })
  }

  /** The process dies, loses what it has not committed, and starts again. */
  crash(node: NodeId, epoch: number): void {
    const place = this.place(node)
    place.store.close()
    place.store = new MemoryStore(place.disk)
    place.state = openGuard(place.state.policy, place.disk, token(epoch))
    for (let at = this.wire.length - 1; at >= 0; at--) {
      const { from, send } = this.wire[at]!
      if (from === node || send.to === node) this.wire.splice(at, 1)
    }
    for (const peer of this.#places.keys()) {
      if (peer !== node) this.step(peer, { kind: 'linkDown', peer: node })
    }
  }

  /** RG2: continues as master with what is on its disk. */
  resume(node: NodeId): GuardStep {
    const place = this.place(node)
    place.lives += 1
    return this.step(node, { kind: 'lead', required: place.disk.required!, nonce: `${node} again ${place.lives}` })
  }

  link(a: NodeId, b: NodeId): void {
    this.step(a, { kind: 'linkUp', peer: b })
    this.step(b, { kind: 'linkUp', peer: a })
  }

  unlink(a: NodeId, b: NodeId): void {
    this.step(a, { kind: 'linkDown', peer: b })
    this.step(b, { kind: 'linkDown', peer: a })
  }

  /** Delivers all messages, and those that they cause. Fails when this does not end. */
  pump(): void {
    for (let messages = 0; this.wire.length > 0; messages++) {
      if (messages > 10_000) throw new Error('messages without end')
      this.deliver()
    }
  }

  deliver(): void {
    const { from, send } = this.wire.shift()!
    if (this.passes(from, send.to, send.message)) this.step(send.to, { kind: 'message', from, message: send.message })
  }

  wait(ms: number): void {
    this.now = (this.now + ms) as Instant
  }

  /** Indexes and hashes of a node's log on disk. */
  log(node: NodeId): readonly { readonly index: LogIndex; readonly hash: Hash }[] {
    return this.place(node).disk.entries.map(({ index, hash }) => ({ index, hash }))
  }

  entry(node: NodeId, index: number): LogEntry | undefined {
    return this.place(node).disk.entries.find((entry) => entry.index === index)
  }

  /** What a node has requested or released since the last call. */
  take<S extends GuardSend['kind']>(node: NodeId, s: S): readonly Extract<GuardSend, { kind: S }>[] {
    const all = this.said.get(node) ?? []
    this.said.set(
      node,
      all.filter((send) => send.kind !== s),
    )
    return all.filter((send) => send.kind === s) as never
  }

  #leave(from: NodeId, send: GuardSend): void {
    if (send.kind === 'peer') this.wire.push({ from, send })
    else this.said.set(from, [...(this.said.get(from) ?? []), send])
  }

  #votes = 0
  #vote(): Uint8Array {
    this.#votes += 1
    const round = this.#votes as Round
    return encodeContent({ kind: 'vote', height: 1 as Height, round, type: 'prevote', block: null })
  }
}

/** A leads at epoch 1 with B as standby. All followers are attached. */
export function led(bench = new GuardBench(), syncSet: NodeId[] = [A, B], followers: NodeId[] = [B, C]): GuardBench {
  bench.lead(A, 1, syncSet)
  for (const node of followers) bench.follow(node, 1, A)
  bench.pump()
  return bench
}
