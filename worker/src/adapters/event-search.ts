/** A search in an event log, and its answer. */
import type { ChainedEvent } from '@baton/shared/core/mastership/registry/event-chain'

/** Numbers are exclusive bounds, times inclusive ones. */
export interface EventSearch {
  readonly after: number
  readonly before?: number | undefined
  readonly kind?: readonly string[] | undefined
  readonly since?: number | undefined
  readonly until?: number | undefined
  readonly limit: number
}

export interface FoundEvents {
  /** Newest first. */
  readonly events: readonly ChainedEvent[]
  /** `before` of the next page; null at the end. A page may be short or empty before the end. */
  readonly previous: number | null
}
