/** Verifies and stores owner-signed notices at a cluster's authority (ID8). */

import type { RegistryInput } from '@baton/shared/core/registry/messages'
import type { Registry } from '@baton/shared/core/registry/types'
import type { Trust } from '@baton/shared/crypto/authority-keys'
import { NoticeBook, type RefusedNotice } from '@baton/shared/crypto/notice-book'
import { type Notice, peekNotice, type Revocations } from '@baton/shared/crypto/notices'
import { policyInputs } from '@baton/shared/crypto/policy-changes'
import { revokedInputs } from '@baton/shared/crypto/revoked-nodes'
import type { Jws, UnixMs } from '@baton/shared/ids'
import type { Clock } from '@baton/shared/ports/clock'
import type { EventLog } from '../../../adapters/event-log.ts'
import type { Sql } from '../../../adapters/sql.ts'
import type { Config } from '../../../env.ts'
import type { OwnerKeys } from '../../authority-api.ts'
import { NoticeStore } from '../../notice-store.ts'

export interface TakenNotices {
  /** The new ones. */
  readonly taken: readonly Jws[]
  /** Those that cannot be verified up to their owner. */
  readonly refused: readonly RefusedNotice[]
}

export class Notices {
  readonly #clock: Clock
  readonly #store: NoticeStore
  readonly #book: NoticeBook

  constructor(sql: Sql, clock: Clock, { genesis, notices }: Pick<Config, 'genesis' | 'notices'>, events: EventLog) {
    this.#book = new NoticeBook(genesis, notices)
    this.#clock = clock
    this.#store = new NoticeStore(sql, events)
    for (const statement of this.#store.all()) {
      const read = peekNotice(statement)
      if (read.ok) this.#learn(read.value)
    }
  }

  get revocations(): Revocations {
    return this.#book.revocations
  }

  /** The present keys to verify statements with; a live view (ID1). */
  get trust(): Trust {
    return this.#book.trust
  }

  /** The same as plain data, to verify operator tokens with (ID1, ID7). */
  owners(): OwnerKeys {
    const { network, clusters, authorityKeys, ownerKeyEnds = [] } = this.trust
    return { network, clusters, authorityKeys, ownerKeyEnds }
  }

  /**
   * Verifies and stores the new notices among `statements`. Repeats, any order and any sender are fine.
   * @param now as for `verifyNotice`; null when the directory has checked the owner key's end
   */
  async take(statements: readonly Jws[], now: UnixMs | null): Promise<TakenNotices> {
    const unknown = statements.filter((statement) => !this.#store.has(statement))
    const taken: Jws[] = []
    const { verified, refused } = await this.#book.verifyAll(unknown, now)
    for (const { statement, notice } of verified) {
      if (!this.#store.add(statement, notice, this.#clock.wallNow(), this.trust.clusters.length)) continue
      this.#learn(notice)
      taken.push(statement)
    }
    return { taken, refused }
  }

  /** Registry inputs for all known revocations, and for the newest policy. They are applied again at every start, so a crash in between loses nothing. */
  inputsFor(registry: Registry): readonly RegistryInput[] {
    return [...revokedInputs(registry, this.revocations), ...policyInputs(registry, this.trust)]
  }

  all(): readonly Jws[] {
    return this.#store.all()
  }

  get count(): number {
    return this.#store.count
  }

  /** Changes of the authority's own keys come from its configuration. Here such notices are only stored and passed on. */
  #learn(notice: Notice): void {
    if (notice.kind !== 'authorityKeys') this.#book.add(notice)
  }
}
