/**
 * Holds back the messages that nothing waits for. For the drivers.
 *
 * A master writes four to six entries for each block. An ordinary node gets several in one message and one commit, because nothing waits for its disk.
 * The master's newest result leaves with its next message, a heartbeat at the latest, and so wakes nobody.
 */
import { type NodeId, sameToken } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import type { Append } from '../../../formats/log/types.ts'
import type { PeerMessage } from '../../../formats/peer-messages.ts'
import { requiredOthers } from '../../mastership/guard/held.ts'
import type { GuardState } from '../../mastership/guard/state.ts'

/** Fewer than a node may lag behind when it is added to the sync set. */
const ENTRIES_MAX = 12
const BYTES_MAX = 64 * 1024
const WAIT_MS = 100

export interface OutgoingPorts {
  readonly guard: () => GuardState
  /** False if the link does not take the message. */
  readonly sendNow: (to: NodeId, message: PeerMessage) => boolean
  /** Returns a function that cancels the timer. */
  readonly after: (ms: number, run: () => void) => () => void
}

export class Outgoing {
  readonly #ports: OutgoingPorts
  readonly #appends = new Map<NodeId, { readonly message: Append; readonly cancel: () => void }>()
  readonly #results = new Map<NodeId, PeerMessage>()

  constructor(ports: OutgoingPorts) {
    this.#ports = ports
  }

  /** Call it only while the link is open. What was held back leaves before any other message of the machine. */
  send(to: NodeId, message: PeerMessage): boolean {
    if (message.t === 'append' && this.#gather(to, message)) return true
    if (message.t === 'shares') return this.#ports.sendNow(to, message)
    if (message.t === 'executed') {
      this.#results.set(to, message)
      return true
    }
    const result = this.#results.get(to)
    this.#results.delete(to)
    this.#flush(to)
    if (result !== undefined) this.#ports.sendNow(to, result)
    return this.#ports.sendNow(to, message)
  }

  /** What was meant for one link must not leave on the next. */
  linkClosed(to: NodeId): void {
    this.#takeGathered(to)
    this.#results.delete(to)
  }

  /** False if the message must leave now. */
  #gather(to: NodeId, next: Append): boolean {
    if (next.entries.length === 0 || !isOrdinary(this.#ports.guard(), to)) return false
    const before = this.#appends.get(to)
    if (before !== undefined && !continues(before.message, next)) return false
    const entries = [...(before?.message.entries ?? []), ...next.entries]
    const bytes = entries.reduce((sum, { body }) => sum + body.length, 0)
    if (entries.length > Math.min(ENTRIES_MAX, LIMITS.appendEntries) || bytes > BYTES_MAX) return false
    const cancel = before?.cancel ?? this.#ports.after(WAIT_MS, () => this.#flush(to))
    this.#appends.set(to, { message: { ...next, after: before?.message.after ?? next.after, entries }, cancel })
    return true
  }

  #flush(to: NodeId): void {
    const gathered = this.#takeGathered(to)
    if (gathered !== undefined) this.#ports.sendNow(to, gathered)
  }

  #takeGathered(to: NodeId): Append | undefined {
    const gathered = this.#appends.get(to)
    gathered?.cancel()
    this.#appends.delete(to)
    return gathered?.message
  }
}

/** The sync set is complete without this node, and the master prefers others for it. */
function isOrdinary({ role, policy }: GuardState, node: NodeId): boolean {
  if (role.kind !== 'leading' || role.reshaping !== null || role.candidates[0] === node) return false
  const required = requiredOthers(policy, role)
  return required.length >= Math.max(1, policy.syncReplicas) && !required.includes(node)
}

function continues(before: Append, next: Append): boolean {
  return sameToken(before.token, next.token) && before.entries.at(-1)?.hash === next.after.hash
}
