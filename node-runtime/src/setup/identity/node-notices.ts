/**
 * Owner notices and proven changes of the members at a node (ID8, MB42): stored in a file of the data folder, one per line, and synced before they count. They come from the authority and
 * from peers, and each is accepted only when it verifies.
 */

import { closeSync, fsyncSync, openSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Jws, UnixMs } from '@baton/shared/base/ids'
import { linesAfter } from '@baton/shared/core/membership/exchange'
import type { KnownMembers } from '@baton/shared/core/membership/known-members'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import type { MemberList } from '@baton/shared/formats/members/member-list'
import { STATEMENT_TYPES } from '@baton/shared/formats/statements/types'
import { isChainNotice } from '@baton/shared/trust/continuation-notice'
import {
  type AnyNotice,
  type BookTrust,
  isOfOwner,
  NoticeBook,
  peekAnyNotice,
  type RefusedNotice,
  type VerifiedNotice,
} from '@baton/shared/trust/notice-book'
import { NoticePlaces } from '@baton/shared/trust/notice-room'
import type { Revocations } from '@baton/shared/trust/notices'
import { typeOf } from '@baton/shared/trust/statements'
import { makeFolder } from '../../platform/files/make-folder.ts'
import { withReserve } from '../../platform/files/reserve.ts'
import { NOTICES_FILE, storedNotices, unusableNotices } from '../config/stored-notices.ts'
import { replaceFile } from './durable-file.ts'

const NOT_ABOUT_KEYS: ReadonlySet<string | null> = new Set([STATEMENT_TYPES.revocation, STATEMENT_TYPES.policy])

export interface NodeNoticesPorts {
  readonly genesis: Genesis
  readonly dataFolder: string
  /** Called when a notice is stored and counts. */
  readonly onTaken: (notice: AnyNotice) => void
  /** For a command, which may run as another user: the node could not read a file that replaces its own. */
  readonly onlyAppends?: boolean
}

export interface TakenNotices {
  /** Notices of owners that were not known before. */
  readonly fresh: readonly Jws[]
  /** How many changes of the members and continuations have got their proof. */
  readonly changes: number
  /** Some verify, are needed, and have no place. */
  readonly isFull?: boolean
  /** Notices that do not verify to their owner. */
  readonly refused: readonly RefusedNotice[]
}

export class NodeNotices {
  readonly #ports: NodeNoticesPorts
  readonly #file: string
  readonly #places = new NoticePlaces()
  readonly #known = this.#places.held
  #lines: Jws[] = []
  readonly #book: NoticeBook

  /** @throws BatonError STORAGE_FAILED */
  constructor(ports: NodeNoticesPorts) {
    this.#ports = ports
    this.#book = new NoticeBook(ports.genesis)
    this.#file = join(ports.dataFolder, NOTICES_FILE)
    for (const line of storedNotices(ports.dataFolder)) {
      const read = peekAnyNotice(line)
      // The end of a write that a crash has cut off. The sender will send this notice again.
      if (read.ok) this.#add({ statement: line, notice: read.value })
    }
  }

  get revocations(): Revocations {
    return this.#book.revocations
  }

  /** The keys that statements are checked against, always up to date (ID1). */
  get trust(): BookTrust {
    return this.#book.trust
  }

  /** Takes the list of this node's own chain. True when it has more changes than were known. */
  follow(members: MemberList): boolean {
    return this.#book.follow(members)
  }

  /** The proofs of the changes of the members, by number. */
  changes(): readonly Jws[] {
    return this.#book.changes()
  }

  /** The proofs of the continuations, by height. */
  continuations(): readonly Jws[] {
    return this.#book.continuations()
  }

  get known(): KnownMembers {
    return this.#book.known
  }

  /** The notices about keys: a client needs them to verify masters. */
  aboutKeys(): readonly Jws[] {
    return this.all().filter((statement) => !NOT_ABOUT_KEYS.has(typeOf(statement)))
  }

  /** What a process lacks that has `known` changes of the members. */
  after(known: number): readonly Jws[] {
    return linesAfter(this, known)
  }

  /** Notices and proofs in the order of their arrival, in which each verifies after those before it. Without continuations, which identify no node. */
  inOrder(): readonly Jws[] {
    const proofs = new Set(this.changes())
    return this.#lines.filter((line) => !isChainNotice(line) || proofs.has(line))
  }

  /** The notices of owners. */
  all(): readonly Jws[] {
    return [...this.#known.keys()]
  }

  /**
   * @throws BatonError STORAGE_FAILED
   * @param now rejects notices signed with an owner key that is no longer valid at this time; null: the notices come from the authority, which checks
   *   that
   * @param isHandedIn the notice enters the network here, and is refused if another one came first (PO1)
   */
  async take(statements: readonly Jws[], now: UnixMs | null = null, isHandedIn = false): Promise<TakenNotices> {
    const unknown = statements.filter((statement) => !this.#known.has(statement))
    if (unknown.length === 0) return { fresh: [], changes: 0, refused: [] }
    const { verified, refused } = await this.#book.verifyAll(unknown, now)
    for (const { statement, notice } of isHandedIn ? verified : []) {
      const refusal = this.#known.has(statement) ? null : this.#book.conflictOf(notice)
      if (refusal !== null) return { fresh: [], changes: 0, refused: [{ statement, refusal }] }
    }
    const places = new NoticePlaces(this.#known)
    const taken = this.#lacking(verified, places)
    // Stored first: a notice that counts as known is not taken a second time.
    if (taken.length > 0) this.#append(taken.map(({ statement }) => statement))
    const lines = this.#lines.length + taken.length
    for (const one of taken) this.#add(one)
    if (this.#lines.length < lines && this.#ports.onlyAppends !== true) this.#compact()
    for (const { notice } of taken) this.#ports.onTaken(notice)
    const fresh = taken.flatMap(({ statement }) => (places.held.has(statement) ? [statement] : []))
    const changes = taken.filter(({ notice }) => !isOfOwner(notice)).length
    const isFull = verified.some(
      ({ statement, notice }) => isOfOwner(notice) && !places.held.has(statement) && !places.isObsolete(notice),
    )
    return { fresh, changes, refused, ...(isFull && { isFull }) }
  }

  /** Another caller may have taken the same notices while these were verified. @param places gets those that are returned */
  #lacking(verified: readonly VerifiedNotice[], places: NoticePlaces): readonly VerifiedNotice[] {
    let clusters = this.trust.clusters.length
    const ofChain = this.#book.takes(verified.flatMap(({ notice }) => (isOfOwner(notice) ? [] : notice)))
    return verified.filter(({ statement, notice }) => {
      if (notice.kind === 'continuation') return ofChain.includes(notice)
      if (notice.kind === 'change') {
        const { number, what } = notice.payload.change
        if (what.kind === 'admit' && number > this.trust.members.changes.length) clusters += 1
        return ofChain.includes(notice)
      }
      if (!places.wants(statement, notice, clusters)) return false
      places.add(statement, notice)
      return true
    })
  }

  #add({ statement, notice }: VerifiedNotice): void {
    this.#book.add(notice)
    this.#lines.push(statement)
    if (!isOfOwner(notice)) return
    this.#places.add(statement, notice)
    this.#lines = this.#lines.filter((line) => this.#known.has(line) || isChainNotice(line))
  }

  /** Takes obsolete notices out of the file. If that fails, they are passed over when it is read. */
  #compact(): void {
    try {
      replaceFile(this.#file, `${this.#lines.join('\n')}\n`, true)
    } catch {}
  }

  #append(statements: readonly Jws[]): void {
    try {
      makeFolder(this.#ports.dataFolder, 0o700)
      const file = openSync(this.#file, 'a', 0o600)
      try {
        // The newline comes first, so that a line that a crash has cut off does not spoil the next one.
        withReserve(this.#ports.dataFolder, () => writeFileSync(file, `\n${statements.join('\n')}\n`))
        fsyncSync(file)
      } finally {
        closeSync(file)
      }
    } catch (error) {
      throw unusableNotices(this.#file, error)
    }
  }
}
