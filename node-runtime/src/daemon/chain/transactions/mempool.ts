/** Verified transactions that wait for a block, oldest first. Only a master keeps them. */

import type { Hash, Height, Instant } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { type Demands, PLAIN_DEMANDS } from '@baton/shared/core/chain/transactions/demands'
import { isBundle, type SignedTransaction } from '@baton/shared/core/chain/types'
import { DEFAULT_LIMITS, weightOf } from '../../../platform/memory-budget.ts'
import { type Place, Shares } from './shares.ts'

interface Waiting {
  readonly place: Place
  readonly since: Instant
}

export class Mempool {
  readonly #waiting = new Map<Hash, Waiting>()
  readonly #shares: Shares
  readonly #weightMax: number
  #bytes = 0
  /** The transactions of the last two proposals. */
  #proposed: readonly ReadonlySet<Hash>[] = []

  constructor(demands: Demands = PLAIN_DEMANDS, weightMax = DEFAULT_LIMITS.mempoolWeight) {
    this.#weightMax = weightMax
    this.#shares = new Shares(demands)
  }

  get size(): number {
    return this.#waiting.size
  }

  /** Size of all waiting transactions. */
  get bytes(): number {
    return this.#bytes
  }

  get(id: Hash): SignedTransaction | undefined {
    return this.#waiting.get(id)?.place.signed
  }

  /** In actions; 0 if it does not wait here. */
  workOf(id: Hash): number {
    return this.#waiting.get(id)?.place.work ?? 0
  }

  /** In the order in which the shares take turns. */
  *inTurn(): Iterable<SignedTransaction> {
    for (const { signed } of this.#shares.inTurn()) yield signed
  }

  /** When the oldest waiting transaction arrived (`performance.now()`); null: none waits. */
  get oldestSince(): Instant | null {
    for (const { since } of this.#waiting.values()) return since
    return null
  }

  add(signed: SignedTransaction): 'added' | 'known' | 'full' {
    if (this.#waiting.has(signed.id)) return 'known'
    if (!this.hasRoomFor(signed)) return 'full'
    this.#waiting.set(signed.id, { place: this.#shares.add(signed), since: performance.now() as Instant })
    this.#bytes += signed.bytes.length
    return 'added'
  }

  hasRoomFor({ transaction }: SignedTransaction): boolean {
    const isFull = this.size >= LIMITS.mempoolTransactions || weightOf(this.#bytes, this.size) >= this.#weightMax
    return !isFull || this.#shares.hasRoom(transaction.sender)
  }

  /** In order of arrival. `remove` takes out the transactions of a block. */
  *transactions(): Iterable<SignedTransaction> {
    for (const { place } of this.#waiting.values()) yield place.signed
  }

  /**
   * The transactions for the next block. An action counts like a transaction, because it takes about as long. Transactions whose last height is over
   * are removed. If not all fit, the shares take turns, and the result is in that order: the trial may end the block early (LE36). Otherwise it is in
   * order of arrival. It counts as `proposed`.
   */
  next(height: Height, bytesMost: number = LIMITS.proposedBytes): readonly SignedTransaction[] {
    const chosen: Place[] = []
    let [bytes, actions] = [0, 0]
    for (const place of this.#shares.inTurn()) {
      const { signed, work } = place
      if (isBundle(signed.transaction) && signed.transaction.until < height) {
        this.remove([signed.id])
        continue
      }
      // FL4: a first transaction that is larger than a block leaves the block to the others.
      if (chosen.length > 0 || signed.bytes.length <= bytesMost) bytes += signed.bytes.length
      actions += work
      if (chosen.length > 0 && (actions > LIMITS.proposedTransactions || bytes > bytesMost)) {
        this.#shares.keepTurn(place)
        break
      }
      chosen.push(place)
    }
    if (chosen.length === this.size) chosen.sort((a, b) => a.arrival - b.arrival)
    const next = chosen.map(({ signed }) => signed)
    this.proposed(next)
    return next
  }

  /** A block with these transactions is proposed, so they need no gossip for now. This does not say that they are verified. */
  proposed(transactions: readonly SignedTransaction[]): void {
    this.#proposed = [new Set(transactions.map(({ id }) => id)), ...this.#proposed.slice(0, 1)]
  }

  /** What still waits was in a failed proposal, or the block was closed before it (EL11). It needs gossip again. */
  heightEnded(): void {
    this.#proposed = []
  }

  isProposed(id: Hash): boolean {
    return this.#proposed.some((ids) => ids.has(id))
  }

  remove(ids: Iterable<Hash>): void {
    for (const id of ids) {
      const waiting = this.#waiting.get(id)
      if (waiting === undefined) continue
      this.#waiting.delete(id)
      this.#shares.remove(waiting.place)
      this.#bytes -= waiting.place.signed.bytes.length
    }
  }

  clear(): void {
    this.#waiting.clear()
    this.#shares.clear()
    this.#bytes = 0
    this.#proposed = []
  }
}
