/** Parts of answers that several routes share. */

import type { ChainedEvent } from '@baton/shared/core/mastership/registry/event-chain'
import type { z } from '@hono/zod-openapi'
import { isFullPage } from '../adapters/event-log.ts'
import type { eventsSchema } from './schemas.ts'

/** An OpenAPI response with a JSON body. */
export function json<Schema extends z.ZodType>(description: string, schema: Schema) {
  return { description, content: { 'application/json': { schema } } }
}

export function pageOf(events: readonly ChainedEvent[], limit: number): z.infer<typeof eventsSchema> {
  const next = isFullPage(events, limit) ? (events.at(-1)?.seq ?? null) : null
  return { events: [...events], next }
}

/** A page that ends before a given event. */
export function pageBefore(events: readonly ChainedEvent[]): z.infer<typeof eventsSchema> {
  const first = events[0]?.seq ?? 1
  return { events: [...events], next: events.at(-1)?.seq ?? null, previous: first > 1 ? first : null }
}
