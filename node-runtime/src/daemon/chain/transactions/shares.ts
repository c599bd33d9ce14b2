/**
 * LE32: divides the transactions of a mempool into shares, and serves them by start-time fair queuing. A transaction starts where the work of the earlier
 * ones of its share ends, and a new share starts with the transaction that is next. So a long queue delays only its own share.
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
  readonly start: number
  /** Rises with each transaction. */
  readonly arrival: number
}

interface Share {
  readonly name: string
  readonly places: Set<Place>
  bytes: number
  /** Where the next transaction starts. */
  end: number
}

export class Shares {
  readonly #demands: Demands
  readonly #shares = new Map<string, Share>()
  /** A key stays in its share while transactions of it wait, so that they keep their order. */
  readonly #senders = new Map<PublicKey, { readonly share: Share; waiting: number }>()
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
    const sender = this.#senders.get(key) ?? { share: this.#shareOf(key), waiting: 0 }
    const { share } = sender
    const place = { signed, work: this.#demands.workOf(signed), start: share.end, arrival: this.#arrivals++ }
    share.places.add(place)
    share.bytes += signed.bytes.length
    share.end += Math.max(place.work, signed.bytes.length / BYTES_PER_ACTION)
    sender.waiting++
    this.#senders.set(key, sender)
    this.#shares.set(share.name, share)
    return place
  }

  remove(place: Place): void {
    const key = place.signed.transaction.sender
    const sender = this.#senders.get(key)!
    const { share } = sender
    share.places.delete(place)
    share.bytes -= place.signed.bytes.length
    if (share.places.size === 0) this.#shares.delete(share.name)
    if (--sender.waiting === 0) this.#senders.delete(key)
  }

  /** All places, the earliest start first. The caller may remove the one that it has just got. */
  *inTurn(): Iterable<Place> {
    const queues = [...this.#shares.values()].map(({ places }) => {
      const rest = places.values()
      return { rest, head: rest.next().value }
    })
    for (;;) {
      let first: (typeof queues)[number] | undefined
      for (const queue of queues) {
        if (queue.head !== undefined && (first === undefined || queue.head.start < first.head!.start)) first = queue
      }
      if (first === undefined) return
      yield first.head!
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
    const [next] = this.inTurn()
    return { name, places: new Set(), bytes: 0, end: next?.start ?? 0 }
  }
}
