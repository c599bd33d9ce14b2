/**
 * SH3: a dishonest master could sign one vote with one holder, and a conflicting vote with another holder. So before a
 * holder releases its partial signature, it broadcasts the entry to the other holders (an echo), and waits for the
 * replies of those that are reachable.
 */

import type { Instant, NodeId } from '../../../../base/ids.ts'
import type { ShareMessageOf, Vouched } from '../../../../formats/share-messages.ts'
import { LINKS_OPEN_MS } from './heights.ts'
import type { SharePorts } from './ports.ts'
import { rulesOut, type ShareRecord } from './record.ts'

/**
 * How long a holder waits for the reply to an echo. `always` and `reserve` are multiples of the cluster's `patience`
 * timeout. Each peer gets `always` for every reply, and extra time from its `reserve`, which refills in `refillMs`. So
 * an honest peer may stall now and then, but a dishonest one cannot delay every signature for long.
 */
const WAIT = { always: 0.2, reserve: 2, refillMs: 60_000 } as const

/** One broadcast of an echo, and the holders that have not replied yet. It is unrelated to a round of consensus. */
interface Round {
  readonly id: number
  readonly vouched: Vouched
  readonly at: Instant
  readonly unanswered: Set<NodeId>
  done: ((objection: string | null) => void) | null
}

export class Echoes {
  readonly #ports: SharePorts
  readonly #record: ShareRecord
  readonly #startedAt: Instant
  /** For each holder, the time at which its reserve of extra waiting time is full again. */
  readonly #fullAt = new Map<NodeId, number>()
  #round: Round | null = null

  constructor(ports: SharePorts, record: ShareRecord) {
    this.#ports = ports
    this.#record = record
    this.#startedAt = ports.now()
  }

  /**
   * Sends an entry to the other holders, and calls `done` with a conflict that one of them reports, or with null. The
   * `done` of an earlier broadcast that is still open is never called.
   */
  broadcast(others: readonly NodeId[], vouched: Vouched, done: (objection: string | null) => void): void {
    const id = (this.#round?.id ?? 0) + 1
    this.#round = { id, vouched, at: this.#ports.now(), unanswered: new Set(others), done }
    for (const node of others) this.#ports.send(node, { k: 'echo', id, vouched })
    this.checkReplies()
  }

  linkOpened(node: NodeId): void {
    const round = this.#round
    if (round?.done && round.unanswered.has(node))
      this.#ports.send(node, { k: 'echo', id: round.id, vouched: round.vouched })
  }

  onEcho(from: NodeId, { id, vouched }: ShareMessageOf<'echo'>): void {
    this.#record.storeRelayed(from, vouched)
    this.#ports.send(from, { k: 'echoed', id, last: this.#record.last(vouched.entry.chain) })
  }

  onEchoed(from: NodeId, { id, last }: ShareMessageOf<'echoed'>): void {
    const round = this.#round
    if (round?.id !== id || !round.unanswered.delete(from)) return
    if (round.done !== null) this.#charge(from, round.at)
    if (last !== null && rulesOut(last.entry, round.vouched.entry) && this.#record.isVouchedByOther(from, last)) {
      this.#record.storeRelayed(from, last)
      this.#end(round, `${from} has agreed to something else at height ${last.entry.height}`)
    }
    this.checkReplies()
  }

  /**
   * Ends the open broadcast once no holder is worth waiting for, and blames the reachable holders that did not reply.
   * Call it often.
   */
  checkReplies(): void {
    const { hears, blame } = this.#ports
    const round = this.#round
    if (!round?.done) return
    if (this.waitsFor([...round.unanswered], round.at)) return
    for (const node of [...round.unanswered].filter(hears)) {
      this.#charge(node, round.at)
      blame(node, 'it runs, and does not say in time what it has agreed to')
    }
    this.#end(round, null)
  }

  /** Whether any of these holders still has time left to reply to a message that was sent at `since`. */
  waitsFor(nodes: readonly NodeId[], since: Instant): boolean {
    const { hears, now } = this.#ports
    if (now() - this.#startedAt < LINKS_OPEN_MS) return nodes.length > 0
    return nodes.some((node) => hears(node) && this.#reserveUsed(since) < this.#reserveLeft(node))
  }

  /**
   * The fraction of a full reserve that the wait since `since` has used. Negative while the wait is within
   * `WAIT.always`.
   */
  #reserveUsed(since: Instant): number {
    const { now, patienceMs } = this.#ports
    return ((now() - since) / patienceMs() - WAIT.always) / WAIT.reserve
  }

  /** The fraction of this holder's reserve of waiting time that is left, from 0 to 1. */
  #reserveLeft(node: NodeId): number {
    return 1 - Math.max(0, (this.#fullAt.get(node) ?? 0) - this.#ports.now()) / WAIT.refillMs
  }

  #charge(node: NodeId, since: Instant): void {
    const left = Math.max(0, this.#reserveLeft(node) - Math.max(0, this.#reserveUsed(since)))
    this.#fullAt.set(node, this.#ports.now() + (1 - left) * WAIT.refillMs)
  }

  #end(round: Round, objection: string | null): void {
    const { done } = round
    round.done = null
    done?.(objection)
  }
}
