/** The hash-chained event log in SQLite (RG11). */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Hash, UnixMs } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { CHAIN_START, type ChainedEvent, chainEvent } from '@baton/shared/core/mastership/registry/event-chain'
import type { EventSearch, FoundEvents } from './event-search.ts'
import type { Sql } from './sql.ts'

const EVENTS_STAY = `CREATE TRIGGER events_stay BEFORE DELETE ON events BEGIN SELECT RAISE(ABORT, 'events are never deleted'); END`

export const EVENT_TABLE = [
  `CREATE TABLE events (
    seq INTEGER PRIMARY KEY, at INTEGER NOT NULL, event TEXT NOT NULL, previous TEXT NOT NULL, hash TEXT NOT NULL
  )`,
  EVENTS_STAY,
  `CREATE TRIGGER events_are_final BEFORE UPDATE ON events BEGIN SELECT RAISE(ABORT, 'events are final'); END`,
]

/** The event log of one object. Reports when it has grown. */
export class EventLog {
  readonly #sql: Sql
  readonly #grown: () => void
  #telling = false

  /** @param grown called once for all events that one iteration of the event loop appends, after their transaction */
  constructor(sql: Sql, grown: () => void) {
    this.#sql = sql
    this.#grown = grown
  }

  /** Must be called in the transaction that the event describes. Returns the number of the event. */
  append(at: UnixMs, event: unknown): number {
    if (!this.#telling) {
      this.#telling = true
      // Transactions are synchronous, so this runs after the commit or rollback. After a rollback there is simply nothing new.
      queueMicrotask(() => {
        this.#telling = false
        this.#grown()
      })
    }
    return appendEvent(this.#sql, at, event)
  }
}

/** Must be called in the transaction that the event describes. Returns the number of the event. */
export function appendEvent(sql: Sql, at: UnixMs, event: unknown): number {
  const last = sql.all<{ seq: number; hash: string }>('SELECT seq, hash FROM events ORDER BY seq DESC LIMIT 1')[0]
  const text = JSON.stringify(event)
  const before = { seq: last?.seq ?? 0, hash: (last?.hash ?? CHAIN_START) as Hash }
  const chained = chainEvent(sha256, before, at, JSON.parse(text))
  const { seq, previous, hash } = chained
  sql.run('INSERT INTO events (seq, at, event, previous, hash) VALUES (?, ?, ?, ?, ?)', seq, at, text, previous, hash)
  return seq
}

/** Puts events that continue this log at some point into their place, and appends the later ones of the log again. Must be called in a transaction. */
export function insertEvents(sql: Sql, events: readonly ChainedEvent[]): void {
  const moved = sql.all<Row>('SELECT * FROM events WHERE seq >= ? ORDER BY seq', events[0]!.seq)
  sql.run('DROP TRIGGER events_stay')
  sql.run('DELETE FROM events WHERE seq >= ?', events[0]!.seq)
  sql.run(EVENTS_STAY)
  for (const { at, event } of events) appendEvent(sql, at, event)
  for (const { at, event } of moved) appendEvent(sql, at as UnixMs, JSON.parse(event))
}

type Row = { seq: number; at: number; event: string; previous: string; hash: string }

/** Events with `seq > after`, oldest first. */
export function readEvents(sql: Sql, after: number, limit: number, characters?: number): readonly ChainedEvent[] {
  return chained(sql.all<Row>('SELECT * FROM events WHERE seq > ? ORDER BY seq LIMIT ?', after, limit), characters)
}

/** The last events with `seq < before`, oldest first. */
export function readEventsBefore(sql: Sql, before: number, limit: number): readonly ChainedEvent[] {
  return chained(sql.all<Row>('SELECT * FROM events WHERE seq < ? ORDER BY seq DESC LIMIT ?', before, limit)).reverse()
}

/** 0 for an empty log. */
export function lastEvent(sql: Sql): number {
  return sql.all<{ seq: number | null }>('SELECT max(seq) AS seq FROM events')[0]?.seq ?? 0
}

/** Looks through a limited part of the log: an index would be a second billed row for every event. */
export function searchEvents(sql: Sql, search: EventSearch): FoundEvents {
  const { after, kind = [], since = 0, until = Number.MAX_SAFE_INTEGER, limit } = search
  const before = Math.min(search.before ?? Infinity, lastEvent(sql) + 1)
  const first = Math.max(after + 1, before - LIMITS.eventsSearched)
  const ofKind = kind.length === 0 ? '' : `AND event ->> '$.event' IN (${kind.map(() => '?').join()})`
  const query = `SELECT * FROM events WHERE seq >= ? AND seq < ? AND at BETWEEN ? AND ? ${ofKind} ORDER BY seq DESC LIMIT ?`
  const events = chained(sql.all<Row>(query, first, before, since, until, ...kind, limit))
  const reached = isFullPage(events, limit) ? events.at(-1)!.seq : first
  return { events, previous: reached > after + 1 ? reached : null }
}

/** Whether more events may follow these. */
export function isFullPage(events: readonly ChainedEvent[], limit: number): boolean {
  const characters = events.reduce((sum, { event }) => sum + JSON.stringify(event).length, 0)
  return events.length >= limit || characters >= LIMITS.eventPageCharacters
}

/** The first rows, as many as fit into a page (HI5). */
function chained(rows: readonly Row[], charactersMax: number = LIMITS.eventPageCharacters): ChainedEvent[] {
  let characters = 0
  const last = rows.findIndex(({ event }) => {
    characters += event.length
    return characters >= charactersMax
  })
  return (last === -1 ? rows : rows.slice(0, last + 1)).map(({ seq, at, event, previous, hash }) => ({
    seq,
    at: at as UnixMs,
    event: JSON.parse(event),
    previous: previous as Hash,
    hash: hash as Hash,
  }))
}
