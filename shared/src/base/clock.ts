import type { Instant, UnixMs } from './ids.ts'

export interface Clock {
  /** Monotonic; for all decisions. Measure a timeout from when the request was *sent*. */
  now(): Instant
  /** Wall-clock time; for the expiry of certificates and for people, never for mastership. */
  wallNow(): UnixMs
}
