/**
 * LE32: divides the transactions of a mempool into shares, and serves them by start-time fair queuing. A transaction starts where the work of the earlier
 * ones of its share ends, and a new share starts with the transaction that is next. So a long queue delays only its own share. The keys of one share
 * take turns in the same way, so a burst delays only its own key.
 */

import type { PublicKey } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { Demands } from '@baton/shared/core/chain/transactions/demands'
import type { SignedTransaction } from '@baton/shared/core/chain/types'

/** So many bytes fill as much of a block as one action. */
const BYTES_PER_ACTION = LIMITS.proposedBytes / LIMITS.proposedTransactions

export interface Place {
  readonly signed: SignedTransaction
  /** In actions. */
  readonly work: number
  /** What it fills of a block, in actions. */
  readonly cost: number
  /** Among the transactions of its share. */
  readonly start: number
  /** Rises with each transaction. */
  readonly arrival: number
}

interface Share {
  readonly name: string
  readonly places: Set<Place>
  /** The places by their start; null after a change. */
  sorted: readonly Place[] | null
  bytes: number
  /** Among the shares: where its first transaction starts, and where its last one ends. */
  start: number
  end: number
  /** Where a key without waiting transactions starts. */
  newcomers: number
  /** How many keys have transactions here. */
  keys: number
}

interface Sender {
  readonly share: Share
  /** By their start. */
  readonly places: Set<Place>
  /** Where its next transaction starts. */
  end: number
}

export class Shares {
  readonly #demands: Demands
  readonly #shares = new Map<string, Share>()
  /** A key stays in its share while transactions of it wait, so that they keep their order. */
  readonly #senders = new Map<PublicKey, Sender>()
  #arrivals = 0

  constructor(demands: Demands) {
    this.#demands = demands
  }

  /** Whether the share of the key has less than what is kept for it. */
  hasRoom(key: PublicKey): boolean {
    const { places, bytes } = this.#shareOf(key)
    return places.size < LIMITS.shareTransactions && bytes < LIMITS.shareBytes
  }

  add(signed: SignedTransaction): Place {
    const key = signed.transaction.sender
    const sender = this.#senders.get(key) ?? { share: this.#shareOf(key), places: new Set(), end: 0 }
    const { share } = sender
    const work = this.#demands.workOf(signed)
    const cost = Math.max(work, signed.bytes.length / BYTES_PER_ACTION)
    const place = { signed, work, cost, start: Math.max(sender.end, share.newcomers), arrival: this.#arrivals++ }
    share.places.add(place)
    share.sorted = null
    share.bytes += signed.bytes.length
    share.end += cost
    sender.end = place.start + cost
    if (sender.places.add(place).size === 1) share.keys++
    this.#senders.set(key, sender)
    this.#shares.set(share.name, share)
    return place
  }

  remove(place: Place): void {
    const key = place.signed.transaction.sender
    const sender = this.#senders.get(key)!
    const { share } = sender
    share.places.delete(place)
    share.sorted = null
    share.start += place.cost
    // Another proposer may have taken the end of a burst. The turn must not jump there, or other keys would wait behind all the rest.
    this.keepTurn(sender.places.values().next().value!)
    sender.places.delete(place)
    share.bytes -= place.signed.bytes.length
    if (share.places.size === 0) this.#shares.delete(share.name)
    if (sender.places.size > 0) return
    this.#senders.delete(key)
    // Otherwise keys that come and go would all start at the same point, before every second transaction of a key.
    share.newcomers += place.cost / share.keys--
  }

  /** Nothing that comes later passes this place. So small transactions of ever new keys cannot keep a large one waiting. */
  keepTurn({ signed, start }: Place): void {
    const { share } = this.#senders.get(signed.transaction.sender)!
    share.newcomers = Math.max(share.newcomers, start)
  }

  /** All places, the earliest start first. The caller may remove the one that it has just got. */
  *inTurn(): Iterable<Place> {
    const queues = [...this.#shares.values()].map((share) => {
      share.sorted ??= [...share.places].sort((a, b) => a.start - b.start)
      const rest = share.sorted.values()
      return { rest, head: rest.next().value, start: share.start }
    })
    for (;;) {
      let first: (typeof queues)[number] | undefined
      for (const queue of queues) {
        if (queue.head !== undefined && (first === undefined || queue.start < first.start)) first = queue
      }
      if (first === undefined) return
      yield first.head!
      first.start += first.head!.cost
      first.head = first.rest.next().value
    }
  }

  clear(): void {
    this.#shares.clear()
    this.#senders.clear()
  }

  /** Of several shares, the one with the least work: any member can admit a key, and then fill its own share. */
  #shareOf(key: PublicKey): Share {
    const present = this.#senders.get(key)?.share
    if (present !== undefined) return present
    const shares = this.#demands.sharesOf(key).map((name) => this.#shares.get(name) ?? this.#newShare(name))
    return shares.reduce((least, share) => (share.end < least.end ? share : least))
  }

  #newShare(name: string): Share {
    const start = this.#shares.size === 0 ? 0 : Math.min(...[...this.#shares.values()].map((share) => share.start))
    return { name, places: new Set(), sorted: null, bytes: 0, start, end: start, newcomers: 0, keys: 0 }
  }
}
