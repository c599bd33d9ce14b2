/**
 * LE35: counts the work of one transaction by its reads and writes of the state. The prices decide results, so they never change.
 * `LIMITS.transactionWork` has room for the most that `baton submit` sends: 1,000 payments whose references each remove two expired ones.
 */
import { countValues } from '../../../base/codec/cbor-head.ts'
import { copyBytes } from '../../../base/codec/small-bytes.ts'
import type { ClusterId, PublicKey } from '../../../base/ids.ts'
import { keepShape, UNUSED } from '../../../base/keep-shape.ts'
import { applicationFailure, type ChangedMembers, type StateView, type StateWrite } from '../application.ts'

export const PRICES = {
  transaction: 400,
  action: 20,
  /** Of an action about members. */
  change: 30_000,
  /** Each read or write, each CBOR value in it after the free ones, and the bytes that cost one unit. */
  access: 20,
  value: 32,
  freeValues: 16,
  bytes: 10,
  /** In addition: the first read of an entry, and each event, and each entry that the transaction leaves changed, with the bytes that cost one unit there. */
  firstRead: 80,
  store: 200,
  storedBytes: 3,
} as const

export const TOO_MUCH_WORK = applicationFailure(
  'TOO_MUCH_WORK',
  'the transaction reads and writes more of the state than one transaction may: split it',
)

/** Thrown through the application. If that catches it, the transaction fails all the same. */
export class OutOfWork extends Error {
  override readonly name = 'OutOfWork'
}

/** A transaction shares no bytes with another. An application that changes them would otherwise change the outcomes that a trial keeps (LE36). */
export function copyOf(value: Uint8Array | null): Uint8Array | null {
  return value === null ? null : copyBytes(value)
}

/** The state as one transaction sees it. */
export class Work implements StateView {
  spent: number = PRICES.transaction
  readonly #state: StateView
  readonly #limit: number
  readonly #read = new Set<string>()

  static {
    keepShape(new Work(UNUSED, 0))
  }

  constructor(state: StateView, limit: number) {
    this.#state = state
    this.#limit = limit
  }

  get isExhausted(): boolean {
    return this.spent > this.#limit
  }

  get(key: string): Uint8Array | null {
    this.#noteRead(key)
    const value = this.#state.get(key)
    this.count(value)
    return copyOf(value)
  }

  creator(record: string): PublicKey | null {
    this.spend(PRICES.access + PRICES.firstRead)
    return this.#state.creator?.(record) ?? null
  }

  mintsFor(key: PublicKey): ClusterId | null {
    return this.#state.mintsFor?.(key) ?? null
  }

  changedMembers(): ChangedMembers | null {
    return this.#state.changedMembers?.() ?? null
  }

  count(value: Uint8Array | null): void {
    const length = value?.length ?? 0
    // A CBOR value has at least one byte.
    const values = length <= PRICES.freeValues ? 0 : Math.max(0, countValues(value!) - PRICES.freeValues)
    this.spend(PRICES.access + PRICES.value * values + Math.floor(length / PRICES.bytes))
  }

  store(writes: readonly StateWrite[]): void {
    for (const { key, value } of writes) {
      this.spend(PRICES.store + Math.floor((key.length + (value?.length ?? 0)) / PRICES.storedBytes))
      this.count(value)
    }
  }

  spend(units: number): void {
    this.spent += units
    if (this.isExhausted) throw new OutOfWork('the transaction has used up its work')
  }

  #noteRead(key: string): void {
    if (this.#read.has(key)) return
    this.#read.add(key)
    this.spend(PRICES.firstRead)
  }
}
