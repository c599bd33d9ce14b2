/** Verifies and stores owner-signed notices and changes of the members at a cluster's authority (ID8, MB42). */

import type { Clock } from '@baton/shared/base/clock'
import type { Jws, UnixMs } from '@baton/shared/base/ids'
import type { RegistryInput } from '@baton/shared/core/mastership/registry/messages'
import type { Registry } from '@baton/shared/core/mastership/registry/types'
import type { BookTrust, NoticeBook, RefusedNotice } from '@baton/shared/trust/notice-book'
import type { Revocations } from '@baton/shared/trust/notices'
import { policyInputs } from '@baton/shared/trust/policy-changes'
import { revokedInputs } from '@baton/shared/trust/revoked-nodes'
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

  constructor(sql: Sql, clock: Clock, config: Config, events: EventLog) {
    this.#clock = clock
    this.#store = new NoticeStore(sql, events, config)
    this.#book = this.#store.book
  }

  get revocations(): Revocations {
    return this.#book.revocations
  }

  /** The present keys to verify statements with; a live view (ID1). */
  get trust(): BookTrust {
    return this.#book.trust
  }

  /** The same as plain data, to verify operator tokens with (ID1, ID7). */
  owners(): OwnerKeys {
    const { network, clusters, authorityKeys, ownerKeyEnds = [], members } = this.trust
    return { network, clusters, authorityKeys, ownerKeyEnds, members }
  }

  /**
   * Verifies and stores the new notices among `statements`. Repeats, any order and any sender are fine.
   * @param now as for `verifyNotice`; null when the directory has checked the owner key's end
   */
  async take(statements: readonly Jws[], now: UnixMs | null): Promise<TakenNotices> {
    const unknown = statements.filter((statement) => !this.#store.has(statement))
    const { verified, refused } = await this.#book.verifyAll(unknown, now)
    const taken = verified.flatMap((one) => (this.#store.add(one, this.#clock.wallNow()) ? [one.statement] : []))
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
    return this.#store.kept
  }
}
