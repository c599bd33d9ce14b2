/** Transactions whose clients wait for an answer. Everything that is kept for a transaction is removed with it. */

import { sameBytes } from '@baton/shared/base/codec/same-bytes'
import type { BatonError } from '@baton/shared/base/errors'
import type { Hash, Height, NodeId, PublicKey } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { Receipt, SignedTransaction } from '@baton/shared/core/chain/types'
import type { Submitted } from '../../../api/node-service.ts'

export type Outcome =
  { readonly ok: true; readonly submitted: Submitted } | { readonly ok: false; readonly error: BatonError }

export interface Client {
  /** Its own copy: another client may have sent the same transaction with another signature. */
  readonly signed: SignedTransaction
  readonly settle: (outcome: Outcome) => void
}

/** One transaction, with all clients that wait for it. */
export interface Waiting {
  readonly id: Hash
  /** When the first client came (`performance.now()`). */
  readonly since: number
  clients: Client[]
  /** Where a copy was sent. Only that node may answer, because any other could invent receipts. */
  asked: { readonly request: number; readonly to: NodeId; readonly signed: SignedTransaction } | null
  /** Executed here at that height, which is not final yet. */
  executedAt: Height | null
  /** On its way into the mempool of this master. */
  isTakenIn: boolean
  /** It may be in the mempools of other masters, so a refusal now does not say that it is never executed. */
  mayBeSpread: boolean
  /** The answer of the master, while this node has not executed its block. */
  ofMaster: Receipt | null
  /** How often an observer has repeated its gossip, or a sweep has found `ofMaster`. */
  repeats: number
  /** FL9: for which height it last went around the master. */
  detouredAt: number
}

/** LE32: a key that has more than this forwarded and unanswered sends a burst. */
const BURST_BYTES = 16 * 1024

export class WaitingSubmissions {
  readonly #all = new Map<Hash, Waiting>()
  readonly #requests = new Map<number, Waiting>()
  readonly #unheld = new Map<Height, Set<Waiting>>()
  /** By key. A burst lasts until all is answered, so that the key's transactions keep their order. */
  readonly #forwarded = new Map<PublicKey, { readonly bytes: number; readonly isBurst: boolean }>()
  #nextRequest = 1

  /** Copies that were sent to a node and are not answered yet. */
  get asked(): number {
    return this.#requests.size
  }

  all(): Iterable<Waiting> {
    return this.#all.values()
  }

  get(id: Hash): Waiting | undefined {
    return this.#all.get(id)
  }

  add(client: Client): Waiting {
    const { id } = client.signed
    const known = this.#all.get(id)
    if (known !== undefined) {
      known.clients.push(client)
      return known
    }
    const since = performance.now()
    const waiting: Waiting = {
      id,
      since,
      clients: [client],
      asked: null,
      executedAt: null,
      isTakenIn: false,
      mayBeSpread: false,
      ofMaster: null,
      repeats: 0,
      detouredAt: 0,
    }
    this.#all.set(id, waiting)
    return waiting
  }

  /** Answers all clients that wait for it, or only those whose copy has the same signature as `copy`. */
  settle(waiting: Waiting, outcome: Outcome, copy?: SignedTransaction): void {
    const { clients } = waiting
    const isMeant = ({ signed }: Client) => copy === undefined || sameBytes(signed.signature, copy.signature)
    waiting.clients = clients.filter((client) => !isMeant(client))
    if (waiting.clients.length === 0) this.#forget(waiting)
    for (const client of clients) if (isMeant(client)) client.settle(outcome)
  }

  /** Registers a request to `to` about this transaction, and returns its number. */
  ask(waiting: Waiting, to: NodeId, signed: SignedTransaction): number {
    this.unask(waiting)
    const request = this.#nextRequest++
    waiting.asked = { request, to, signed }
    this.#requests.set(request, waiting)
    this.#count(signed, signed.bytes.length)
    return request
  }

  isInBurst({ transaction }: SignedTransaction): boolean {
    return this.#forwarded.get(transaction.sender)?.isBurst === true
  }

  /** The request was answered, or will never be. */
  unask(waiting: Waiting): void {
    if (waiting.asked === null) return
    this.#requests.delete(waiting.asked.request)
    this.#count(waiting.asked.signed, -waiting.asked.signed.bytes.length)
    waiting.asked = null
  }

  #count({ transaction: { sender } }: SignedTransaction, change: number): void {
    const before = this.#forwarded.get(sender)
    const bytes = (before?.bytes ?? 0) + change
    if (bytes === 0) this.#forwarded.delete(sender)
    else this.#forwarded.set(sender, { bytes, isBurst: before?.isBurst === true || bytes > BURST_BYTES })
  }

  /** FL9: the transactions that have not gone around the master for this height, as many as one message takes. */
  takeForDetour(height: number): Uint8Array[] {
    const taken: Uint8Array[] = []
    let room: number = LIMITS.offeredBytes
    for (const waiting of this.#all.values()) {
      if (waiting.detouredAt === height || waiting.executedAt !== null || waiting.ofMaster !== null) continue
      const { bytes } = waiting.clients[0]!.signed
      waiting.detouredAt = height
      waiting.mayBeSpread = true
      room -= bytes.length
      if (taken.push(bytes) === LIMITS.blockTransactions || room <= 0) break
    }
    return taken
  }

  askedIn(request: number): Waiting | undefined {
    return this.#requests.get(request)
  }

  executed(waiting: Waiting, height: Height): void {
    if (waiting.executedAt !== null || this.#all.get(waiting.id) !== waiting) return
    waiting.executedAt = height
    const others = this.#unheld.get(height)
    if (others === undefined) this.#unheld.set(height, new Set([waiting]))
    else others.add(waiting)
  }

  /** Takes out what was executed up to `height`. */
  takeHeld(height: Height): readonly Waiting[] {
    const held: Waiting[] = []
    for (const [executed, all] of this.#unheld) {
      if (executed > height) continue
      this.#unheld.delete(executed)
      for (const waiting of all) {
        waiting.executedAt = null
        held.push(waiting)
      }
    }
    return held
  }

  #forget(waiting: Waiting): void {
    // It may have been removed already, and others may wait for the same transaction.
    if (this.#all.get(waiting.id) === waiting) this.#all.delete(waiting.id)
    this.unask(waiting)
    if (waiting.executedAt === null) return
    const others = this.#unheld.get(waiting.executedAt)
    others?.delete(waiting)
    if (others?.size === 0) this.#unheld.delete(waiting.executedAt)
    waiting.executedAt = null
  }
}
