/**
 * Owner notices at a node (ID8): stored in a file of the data folder, one per line, and synced before they count. They come from the authority and
 * from peers, and each is accepted only when it verifies to its owner.
 */
import { closeSync, existsSync, fsyncSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Trust } from '@baton/shared/crypto/authority-keys'
import { NoticeBook, type RefusedNotice } from '@baton/shared/crypto/notice-book'
import { hasRoomForNotice } from '@baton/shared/crypto/notice-room'
import { type Notice, peekNotice, type Revocations } from '@baton/shared/crypto/notices'
import { STATEMENT_TYPES } from '@baton/shared/crypto/statement-types'
import { typeOf } from '@baton/shared/crypto/statements'
import { BatonError } from '@baton/shared/errors'
import type { Genesis } from '@baton/shared/genesis'
import type { ClusterId, Jws, UnixMs } from '@baton/shared/ids'
import { reasonOf } from '../config/file-error.ts'

export const NOTICES_FILE = 'notices.jws'

const NOT_ABOUT_KEYS: ReadonlySet<string | null> = new Set([STATEMENT_TYPES.revocation, STATEMENT_TYPES.policy])

export interface NodeNoticesPorts {
  readonly genesis: Genesis
  readonly dataFolder: string
  /** Called when a notice is stored and counts. */
  readonly onTaken: (notice: Notice) => void
}

export interface TakenNotices {
  /** Notices that were not known before. */
  readonly fresh: readonly Jws[]
  /** Notices that do not verify to their owner. */
  readonly refused: readonly RefusedNotice[]
}

export class NodeNotices {
  readonly #ports: NodeNoticesPorts
  readonly #file: string
  readonly #known = new Map<Jws, ClusterId>()
  readonly #book: NoticeBook

  /** @throws BatonError STORAGE_FAILED */
  constructor(ports: NodeNoticesPorts) {
    this.#ports = ports
    this.#book = new NoticeBook(ports.genesis)
    this.#file = join(ports.dataFolder, NOTICES_FILE)
    for (const line of this.#stored()) {
      const read = peekNotice(line)
      // The end of a write that a crash has cut off. The sender will send this notice again.
      if (!read.ok) continue
      this.#known.set(line as Jws, read.value.payload.cluster)
      this.#book.add(read.value)
    }
  }

  get revocations(): Revocations {
    return this.#book.revocations
  }

  /** The keys that statements are checked against, always up to date (ID1). */
  get trust(): Trust {
    return this.#book.trust
  }

  /** The notices about keys: a client needs them to verify masters. */
  aboutKeys(): readonly Jws[] {
    return this.all().filter((statement) => !NOT_ABOUT_KEYS.has(typeOf(statement)))
  }

  all(): readonly Jws[] {
    return [...this.#known.keys()]
  }

  /**
   * @throws BatonError STORAGE_FAILED
   * @param now rejects notices signed with an owner key that is no longer valid at this time; null: the notices come from the authority, which checks
   *   that
   */
  async take(statements: readonly Jws[], now: UnixMs | null = null): Promise<TakenNotices> {
    const unknown = statements.filter((statement) => !this.#known.has(statement))
    if (unknown.length === 0) return { fresh: [], refused: [] }
    const { verified, refused } = await this.#book.verifyAll(unknown, now)
    // Another caller may have taken the same notices while these were verified.
    const held = [...this.#known.values()]
    const fresh: (typeof verified)[number][] = []
    for (const one of verified) {
      const { cluster } = one.notice.payload
      if (this.#known.has(one.statement) || !hasRoomForNotice(held, cluster, this.trust.clusters.length)) continue
      held.push(cluster)
      fresh.push(one)
    }
    if (fresh.length === 0) return { fresh: [], refused }
    // Stored first: a notice that counts as known is not taken a second time.
    this.#append(fresh.map(({ statement }) => statement))
    for (const { statement, notice } of fresh) this.#known.set(statement, notice.payload.cluster)
    for (const { notice } of fresh) this.#book.add(notice)
    for (const { notice } of fresh) this.#ports.onTaken(notice)
    return { fresh: fresh.map(({ statement }) => statement), refused }
  }

  #stored(): readonly string[] {
    if (!existsSync(this.#file)) return []
    try {
      return readFileSync(this.#file, 'utf8').split('\n')
    } catch (error) {
      throw this.#failed(error)
    }
  }

  #append(statements: readonly Jws[]): void {
    try {
      const file = openSync(this.#file, 'a', 0o600)
      try {
        // The newline comes first, so that a line that a crash has cut off does not spoil the next one.
        writeFileSync(file, `\n${statements.join('\n')}\n`)
        fsyncSync(file)
      } finally {
        closeSync(file)
      }
    } catch (error) {
      throw this.#failed(error)
    }
  }

  #failed(error: unknown): BatonError {
    return new BatonError('STORAGE_FAILED', `${this.#file} cannot be used: ${reasonOf(error)}`, { cause: error })
  }
}
