/**
 * FL1: how many bytes one link may have on their way. TCP fills every queue on its path, and the socket's buffer too, and a heartbeat waits behind
 * all of that. This window grows only while receipts come back about as fast as on an empty link, and shrinks when they are later. The time
 * that a receipt may have waited for one of the two hosts says nothing about the link.
 */

/** `first`: on a link that has carried little lately. Several links may share a narrow wire, and begin at the same moment. */
const WINDOW_BYTES = { first: 8 * 1024, most: 8 * 1024 * 1024 } as const

export interface WindowPolicy {
  readonly leastBytes: number
  /** A receipt is late when it takes longer than so many shortest round trips, and this much more. */
  readonly late: { readonly roundTrips: number; readonly ms: number }
}

/** A process also answers late for moments too short to measure. So the window keeps what the link has lately carried in this time. */
const KEPT_MS = 10
/** A measurement counts for one to two such periods. */
const PERIOD_MS = 10_000

export interface Receipt {
  /** The bytes that this receipt adds to the earlier ones. */
  readonly bytes: number
  /** The bytes that were on their way when the last of them left. */
  readonly inFlight: number
  readonly roundTripMs: number
  /** How much of the round trip the two hosts may have caused. */
  readonly hostsMs: number
}

/** The best measurements of one period. */
interface Best {
  /** Only of receipts that came while this link had little on its way. */
  roundTripMs: number
  bytesPerMs: number
  inFlight: number
}

const nothingMeasured = (): Best => ({ roundTripMs: Number.POSITIVE_INFINITY, bytesPerMs: 0, inFlight: 0 })

export class FlowWindow {
  readonly #policy: WindowPolicy
  #bytes: number = WINDOW_BYTES.first
  #lastUsed: number = WINDOW_BYTES.first
  #shortestMs = Number.POSITIVE_INFINITY
  #period = 0
  #current = nothingMeasured()
  #previous = nothingMeasured()

  constructor(policy: WindowPolicy) {
    this.#policy = policy
  }

  bytes(now: number): number {
    this.#age(now)
    return this.#bytes
  }

  /** FL4: the window as it was when it was last at least half full, however long ago. */
  get lastUsed(): number {
    return this.#lastUsed
  }

  measure(receipt: Receipt, now: number): void {
    const isUsed = 2 * receipt.inFlight >= this.bytes(now)
    this.#resize(receipt)
    if (isUsed) this.#lastUsed = this.#bytes
  }

  #resize({ bytes, inFlight, roundTripMs, hostsMs }: Receipt): void {
    const { leastBytes, late } = this.#policy
    const [current, previous] = [this.#current, this.#previous]
    const bytesPerMs = inFlight / Math.max(roundTripMs, 0.1)
    this.#shortestMs = Math.min(this.#shortestMs, roundTripMs)
    if (inFlight <= WINDOW_BYTES.first) current.roundTripMs = Math.min(current.roundTripMs, roundTripMs)
    current.bytesPerMs = Math.max(current.bytesPerMs, bytesPerMs)
    current.inFlight = Math.max(current.inFlight, inFlight)
    const allowedMs = this.#shortestMs * late.roundTrips + late.ms + hostsMs
    if (roundTripMs <= allowedMs) {
      this.#bytes = Math.max(this.#bytes, Math.min(bytesPerMs * allowedMs, 2 * inFlight, WINDOW_BYTES.most))
      return
    }
    const least = Math.max(leastBytes, Math.max(current.bytesPerMs, previous.bytesPerMs) * KEPT_MS)
    // The receipts of a whole window shrink it to what would have been in time.
    this.#bytes = Math.max(Math.min(this.#bytes, least), this.#bytes - bytes * (1 - allowedMs / roundTripMs))
  }

  /** A window that was not used proves nothing about the link as it is now. */
  #age(now: number): void {
    const period = Math.floor(now / PERIOD_MS)
    if (period === this.#period) return
    // The path may have become longer. A queue that this link has made itself must not be taken for that.
    if (Number.isFinite(this.#current.roundTripMs)) this.#shortestMs = this.#current.roundTripMs
    this.#previous = period === this.#period + 1 ? this.#current : nothingMeasured()
    this.#current = nothingMeasured()
    this.#period = period
    this.#bytes = Math.min(this.#bytes, Math.max(WINDOW_BYTES.first, 2 * this.#previous.inFlight))
  }
}
