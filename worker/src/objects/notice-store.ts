/**
 * Stores owner-signed notices and proven changes of the members in order of arrival, and knows the members and keys that follow. Nothing is ever
 * changed, and only what an owner has made obsolete is deleted (ID8, MB42).
 */

import type { Jws, UnixMs } from '@baton/shared/base/ids'
import { isOfOwner, NoticeBook, peekAnyNotice, type VerifiedNotice } from '@baton/shared/trust/notice-book'
import { NoticePlaces } from '@baton/shared/trust/notice-room'
import type { EventLog } from '../adapters/event-log.ts'
import type { Sql } from '../adapters/sql.ts'
import type { Config } from '../env.ts'
import { noticeEvent } from './notice-event.ts'

const NOTICES_STAY = `CREATE TRIGGER notices_stay BEFORE DELETE ON notices BEGIN SELECT RAISE(ABORT, 'ID8: never deleted'); END`

export const NOTICE_TABLE = [
  'CREATE TABLE notices (seq INTEGER PRIMARY KEY, statement TEXT NOT NULL UNIQUE, at INTEGER NOT NULL)',
  NOTICES_STAY,
  `CREATE TRIGGER notices_are_final BEFORE UPDATE ON notices BEGIN SELECT RAISE(ABORT, 'ID8: never changed'); END`,
]

export class NoticeStore {
  readonly book: NoticeBook
  readonly places = new NoticePlaces()
  readonly #sql: Sql
  readonly #events: EventLog

  constructor(sql: Sql, events: EventLog, config: Pick<Config, 'genesis' | 'notices' | 'trust'>) {
    this.#sql = sql
    this.#events = events
    this.book = new NoticeBook(config.genesis, config.notices)
    this.book.follow(config.trust.members)
    for (const statement of this.#stored()) {
      const read = peekAnyNotice(statement)
      if (read.ok) this.#learn({ statement, notice: read.value })
    }
  }

  /** Without those that are given up (RC5). */
  all(): readonly Jws[] {
    const kept = new Set([...this.book.changes(), ...this.book.continuations()])
    return this.#stored().filter((line) => kept.has(line) || this.places.held.has(line))
  }

  /** Differs between two stores if only one of them has taken further notices. */
  get kept(): number {
    return this.places.tally + this.book.provenChanges + this.book.known.continued.length
  }

  #stored(): readonly Jws[] {
    return this.#sql
      .all<{ statement: string }>('SELECT statement FROM notices ORDER BY seq')
      .map(({ statement }) => statement as Jws)
  }

  has(statement: Jws): boolean {
    return this.#sql.all('SELECT seq FROM notices WHERE statement = ?', statement).length > 0
  }

  /** How many were ever stored, so it rises with each one. */
  get count(): number {
    return this.#sql.all<{ count: number }>('SELECT max(seq) AS count FROM notices')[0]?.count ?? 0
  }

  /** Stores a verified notice and its event. Returns false when the notice or its change is known or obsolete, or when its cluster has no place left. */
  add({ statement, notice }: VerifiedNotice, at: UnixMs): boolean {
    const isWanted =
      !this.has(statement) &&
      (isOfOwner(notice)
        ? this.places.wants(statement, notice, this.book.trust.clusters.length)
        : this.book.takes([notice]).length > 0)
    if (!isWanted) return false
    this.#sql.transaction(() => {
      this.#sql.run('INSERT INTO notices (statement, at) VALUES (?, ?)', statement, at)
      this.#events.append(at, noticeEvent(notice))
      if (isOfOwner(notice)) this.#delete(this.places.freedBy(notice))
    })
    this.#learn({ statement, notice })
    return true
  }

  /** The table keeps its trigger and its version, so an earlier version still opens it. */
  #delete(statements: readonly Jws[]): void {
    if (statements.length === 0) return
    this.#sql.run('DROP TRIGGER notices_stay')
    for (const statement of statements) this.#sql.run('DELETE FROM notices WHERE statement = ?', statement)
    this.#sql.run(NOTICES_STAY)
  }

  /** Changes of the authority's own keys come from its configuration. Here such notices are only stored and passed on. */
  #learn({ statement, notice }: VerifiedNotice): void {
    if (isOfOwner(notice)) this.places.add(statement, notice)
    if (notice.kind !== 'authorityKeys') this.book.add(notice)
  }
}
