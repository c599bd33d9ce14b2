/** Stores the network's owner-signed notices and proven changes of the members, from any sender, and sends them to every authority until each has confirmed them (ID8, MB42). */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { ClusterId, Jws, UnixMs } from '@baton/shared/base/ids'
import { isoDate } from '@baton/shared/base/iso-date'
import { LIMITS } from '@baton/shared/base/limits'
import { type Failure, failure, type Result, success } from '@baton/shared/base/result'
import { continuationsHash, lastChangeOf } from '@baton/shared/core/membership/history'
import { type Continuation, whyNotGranted } from '@baton/shared/formats/members/continuation'
import type { MasterTable } from '@baton/shared/formats/statements/types'
import { STATEMENT_TYPES } from '@baton/shared/formats/statements/types'
import type { BookTrust } from '@baton/shared/trust/notice-book'
import { isOfOwner } from '@baton/shared/trust/notice-book'
import { openWindow, recordingProblem } from '@baton/shared/trust/owner-keys'
import { peekStatement, signStatement, typeOf } from '@baton/shared/trust/statements'
import { EventLog } from '../../adapters/event-log.ts'
import type { Sql } from '../../adapters/sql.ts'
import type { Config } from '../../env.ts'
import type { AuthorityApi } from '../authority-api.ts'
import { NoticeStore } from '../notice-store.ts'
import type { MasterList } from './master-list.ts'

export class NoticeBoard {
  readonly #sql: Sql
  readonly #store: NoticeStore
  readonly #authority: Config['authority']
  readonly #masters: Pick<MasterList, 'of'>

  constructor(sql: Sql, config: Config, masters: Pick<MasterList, 'of'>) {
    this.#masters = masters
    this.#sql = sql
    this.#store = new NoticeStore(sql, new EventLog(sql, () => {}), config)
    this.#authority = config.authority
  }

  all(): readonly Jws[] {
    return this.#store.all()
  }

  get count(): number {
    return this.#store.kept
  }

  /** The members, and the keys to verify statements with: configured ones, and owner keys recorded here (ID1). A live view. */
  get trust(): BookTrust {
    return this.#store.book.trust
  }

  /** What the master table says about the proofs that are here. */
  get history(): Pick<MasterTable, 'changes' | 'lastChange' | 'continued'> {
    const lastChange = lastChangeOf(this.#store.book.known.proven)
    const continued = continuationsHash(sha256, this.trust.continuations ?? [])
    return { changes: lastChange?.number, lastChange, continued }
  }

  /**
   * Returns whether the notice was new; repeats succeed. Rotations of owner keys are recorded here, one for each number (ID1).
   * @param isPassedOn the notice has entered the network at a node, so it is too late to refuse it for a conflict (PO1)
   */
  async take(statement: Jws, at: UnixMs, isPassedOn = false): Promise<Result<{ readonly added: boolean }>> {
    if (typeOf(statement) === STATEMENT_TYPES.ownerRotation) return this.#record(statement, at)
    if (this.#store.has(statement)) return success({ added: false })
    const { verified, refused } = await this.#store.book.verifyAll([statement], at)
    if (refused[0] !== undefined) return refused[0].refusal
    const [one] = verified
    const foreign = one?.notice.kind === 'continuation' ? this.#refusalOf(one.notice.payload) : null
    if (foreign !== null) return foreign
    const isNew = one !== undefined && !isPassedOn && !this.#store.has(statement)
    const conflict = isNew ? this.#store.book.conflictOf(one.notice) : null
    if (conflict !== null) return conflict
    const added = one !== undefined && this.#store.add(one, at)
    if (added || one === undefined || !isOfOwner(one.notice) || this.#store.has(statement)) return success({ added })
    if (this.#store.places.isObsolete(one.notice)) return success({ added })
    return failure(
      'BAD_REQUEST',
      `${one.notice.payload.cluster} has no place left among the ${LIMITS.notices} notices of the network: see \`baton policy change --free-places\``,
    )
  }

  /** RC5. If a grant has only not arrived here yet, the nodes send the continuation again. */
  #refusalOf(continuation: Continuation): Failure | null {
    const why = whyNotGranted(continuation, (cluster) => this.#masters.of(cluster))
    return why === null
      ? null
      : failure('STATEMENT_INVALID', `the continuation may be of a copy of this network: ${why}`)
  }

  async #record(rotation: Jws, at: UnixMs): Promise<Result<{ readonly added: boolean }>> {
    if (this.#recorded().includes(rotation)) return success({ added: false })
    const read = peekStatement('ownerRotation', rotation)
    if (!read.ok) return read
    const { network, cluster, until } = read.payload
    if (until <= at)
      return failure('STATEMENT_INVALID', 'the window of the rotation has ended: ask the owner to sign a new one')
    const problem = recordingProblem(this.trust, read.payload)
    if (problem !== null) return failure('STATEMENT_INVALID', problem)
    const open = openWindow(this.trust, cluster, at)
    if (open !== null) {
      const end = isoDate(open.at)
      return failure(
        'STATEMENT_INVALID',
        `a rotation of the owner key of ${cluster} is in progress until ${end}: submit the next one after that`,
      )
    }
    const payload = { network, cluster, rotation }
    // Verified in the same form as all others will: with the countersignature, which is published only if the rotation is stored.
    return this.take(await signStatement('recordedRotation', payload, this.#authority.privateKey), at)
  }

  #recorded(): readonly Jws[] {
    return this.#store.all().flatMap((statement) => {
      const read =
        typeOf(statement) === STATEMENT_TYPES.recordedRotation ? peekStatement('recordedRotation', statement) : null
      return read?.ok ? [read.payload.rotation] : []
    })
  }

  /** Clusters whose authority has not confirmed all notices. */
  missing(clusters: readonly ClusterId[]): readonly ClusterId[] {
    const { count } = this.#store
    if (count === 0) return []
    const rows = this.#sql.all<{ cluster: string }>('SELECT cluster FROM noticed WHERE count >= ?', count)
    const confirmed = new Set(rows.map(({ cluster }) => cluster))
    return clusters.filter((cluster) => !confirmed.has(cluster))
  }

  /** Never rejects. Unconfirmed clusters stay `missing`. */
  async push(clusters: readonly ClusterId[], authorityOf: (cluster: ClusterId) => AuthorityApi): Promise<void> {
    const [statements, { count }] = [this.#store.all(), this.#store]
    await Promise.all(
      this.missing(clusters).map(async (cluster) => {
        try {
          const answer = await authorityOf(cluster).notices(cluster, statements)
          if (answer.ok) this.#confirmed(cluster, count)
        } catch (error) {
          console.warn('an authority could not be reached', cluster, error)
        }
      }),
    )
  }

  #confirmed(cluster: ClusterId, count: number): void {
    this.#sql.run(
      `INSERT INTO noticed (cluster, count) VALUES (?, ?)
       ON CONFLICT (cluster) DO UPDATE SET count = max(count, excluded.count)`,
      cluster,
      count,
    )
  }
}
