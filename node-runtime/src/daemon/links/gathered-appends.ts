/**
 * A master writes four to six entries for each block. An ordinary node gets several in one message and one commit, because nothing waits
 * for its disk.
 */

import { type NodeId, sameToken } from '@baton/shared/base/ids'
import { requiredOthers } from '@baton/shared/core/mastership/guard/held'
import type { GuardState } from '@baton/shared/core/mastership/guard/state'
import type { Append } from '@baton/shared/formats/log/types'

/** Fewer than a node may lag behind when it is added to the sync set. */
const ENTRIES_MAX = 12
const BYTES_MAX = 64 * 1024
const WAIT_MS = 100

export class GatheredAppends {
  readonly #guard: () => GuardState
  readonly #send: (to: NodeId, message: Append) => void
  readonly #waiting = new Map<NodeId, { readonly message: Append; readonly timer: NodeJS.Timeout }>()

  constructor(guard: () => GuardState, send: (to: NodeId, message: Append) => void) {
    this.#guard = guard
    this.#send = send
  }

  /** False if the message must leave now, after `flush`. */
  keep(to: NodeId, next: Append): boolean {
    if (next.entries.length === 0 || !isOrdinary(this.#guard(), to)) return false
    const before = this.#waiting.get(to)
    if (before !== undefined && !continues(before.message, next)) return false
    const entries = [...(before?.message.entries ?? []), ...next.entries]
    if (entries.length > ENTRIES_MAX || entries.reduce((sum, { body }) => sum + body.length, 0) > BYTES_MAX)
      return false
    const timer = before?.timer ?? setTimeout(() => this.flush(to), WAIT_MS).unref()
    this.#waiting.set(to, { message: { ...next, after: before?.message.after ?? next.after, entries }, timer })
    return true
  }

  /** Call it before any other message to this node: the order on a link stays as it is. */
  flush(to: NodeId): void {
    const waiting = this.#waiting.get(to)
    if (waiting === undefined) return
    this.drop(to)
    this.#send(to, waiting.message)
  }

  drop(to: NodeId): void {
    clearTimeout(this.#waiting.get(to)?.timer)
    this.#waiting.delete(to)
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
