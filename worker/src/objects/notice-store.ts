/**
 * Stores owner-signed notices and proven changes of the members in order of arrival, and knows the members and keys that follow. Nothing is ever
 * changed or deleted (ID8, MB42).
 */

import type { ClusterId, Jws, UnixMs } from '@baton/shared/base/ids'
import { isChainNotice } from '@baton/shared/trust/continuation-notice'
import {
  type AnyNotice,
  isOfOwner,
  NoticeBook,
  peekAnyNotice,
  type VerifiedNotice,
} from '@baton/shared/trust/notice-book'
import { hasRoomForNotice } from '@baton/shared/trust/notice-room'
import type { EventLog } from '../adapters/event-log.ts'
import type { Sql } from '../adapters/sql.ts'
import type { Config } from '../env.ts'
import { noticeEvent } from './notice-event.ts'

export const NOTICE_TABLE = [
  'CREATE TABLE notices (seq INTEGER PRIMARY KEY, statement TEXT NOT NULL UNIQUE, at INTEGER NOT NULL)',
  `CREATE TRIGGER notices_stay BEFORE DELETE ON notices BEGIN SELECT RAISE(ABORT, 'ID8: never deleted'); END`,
  `CREATE TRIGGER notices_are_final BEFORE UPDATE ON notices BEGIN SELECT RAISE(ABORT, 'ID8: never changed'); END`,
]

export class NoticeStore {
  readonly book: NoticeBook
  readonly #sql: Sql
  readonly #events: EventLog
  /** The cluster of each notice of an owner. */
  readonly #held: ClusterId[] = []
  /** How many notices of the chain are stored, also given-up ones. */
  #ofChain = 0

  constructor(sql: Sql, events: EventLog, config: Pick<Config, 'genesis' | 'notices' | 'trust'>) {
    this.#sql = sql
    this.#events = events
    this.book = new NoticeBook(config.genesis, config.notices)
    this.book.follow(config.trust.members)
    for (const read of this.#stored().map(peekAnyNotice)) if (read.ok) this.#learn(read.value)
  }

  /** Without those that are given up (RC5). */
  all(): readonly Jws[] {
    const kept = new Set([...this.book.changes(), ...this.book.continuations()])
    return this.#stored().filter((line) => !isChainNotice(line) || kept.has(line))
  }

  /** The length of `all`. */
  get kept(): number {
    return this.count - this.#ofChain + this.book.provenChanges + this.book.known.continued.length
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
    return this.#sql.all<{ count: number }>('SELECT count(*) AS count FROM notices')[0]?.count ?? 0
  }

  /** Stores a verified notice and its event. Returns false when the notice or its change is known, or when its cluster has no place left. */
  add({ statement, notice }: VerifiedNotice, at: UnixMs): boolean {
    const isWanted =
      !this.has(statement) &&
      (isOfOwner(notice)
        ? hasRoomForNotice(this.#held, notice.payload.cluster, this.book.trust.clusters.length)
        : this.book.takes([notice]).length > 0)
    if (!isWanted) return false
    this.#sql.transaction(() => {
      this.#sql.run('INSERT INTO notices (statement, at) VALUES (?, ?)', statement, at)
      this.#events.append(at, noticeEvent(notice))
    })
    this.#learn(notice)
    return true
  }

  /** Changes of the authority's own keys come from its configuration. Here such notices are only stored and passed on. */
  #learn(notice: AnyNotice): void {
    if (isOfOwner(notice)) this.#held.push(notice.payload.cluster)
    else this.#ofChain += 1
    if (notice.kind !== 'authorityKeys') this.book.add(notice)
  }
}
