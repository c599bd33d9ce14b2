/** The masters and node addresses that a client knows (NW1). */

import type { Credential } from '@baton/shared/base/ids'
import {
  type ClusterId,
  compareTokens,
  type Epoch,
  type Generation,
  type Jws,
  type NodeId,
  type UnixMs,
} from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { memberIn, newestSet } from '@baton/shared/formats/members/member-list'
import { peekContinuationNotice } from '@baton/shared/trust/continuation-notice'
import { verifyCredential } from '@baton/shared/trust/credential'
import type { BookTrust } from '@baton/shared/trust/notice-book'
import { isOfOwner, NoticeBook } from '@baton/shared/trust/notice-book'
import { NoticePlaces } from '@baton/shared/trust/notice-room'
import { LastHeader } from './last-header.ts'
import { normalizeUrl } from './node-url.ts'

/** A known master. `url` is null while its address is unknown. */
export interface KnownMaster {
  readonly cluster: ClusterId
  readonly generation: Generation
  readonly epoch: Epoch
  readonly node: NodeId
  readonly url: string | null
}

/** A master as reported by a node or the control plane, not verified yet. */
export interface SaidMaster {
  readonly cluster: ClusterId
  readonly generation: Generation
  readonly epoch: Epoch
  readonly node: NodeId
  readonly apiAddress: string | null
  /** Null when missing: then the report counts only for a client without genesis. */
  readonly credential: Credential | null
}

const NODES_MAX = LIMITS.clusters * LIMITS.nodesPerCluster

export class KnownNetwork {
  /** Genesis and later notices of owners. Null without genesis: then reports are trusted without verification. */
  readonly #book: NoticeBook | null
  /** @internal */
  lastHeader = new LastHeader()
  readonly #places = new NoticePlaces()
  readonly #notices = this.#places.held
  readonly #masters = new Map<ClusterId, KnownMaster>()
  /** What each of them was verified with. */
  readonly #reports = new Map<ClusterId, SaidMaster>()
  readonly #urls = new Set<string>()
  readonly #urlsMax: number
  /** The given addresses. A proxy may serve several nodes under one host and port. */
  readonly #given = new Set<string>()
  readonly #givenAt = new Map<string, string>()
  /** Of addresses that nodes report, which name no scheme. */
  readonly #scheme: 'http' | 'https'

  /**
   * @param genesis used to verify masters; null: reports are trusted without verification
   * @param tls whether addresses without a scheme use TLS. Reported ones also do if one of the given addresses is https://
   * @param usesReported false: `urls` stays as it was given
   */
  constructor(genesis: Genesis | null, urls: readonly string[], tls = false, usesReported = true) {
    this.#urlsMax = usesReported ? NODES_MAX : 0
    this.#book = genesis === null ? null : new NoticeBook(genesis)
    for (const text of urls) {
      const url = normalizeUrl(text, tls ? 'https' : 'http')
      this.#given.add(url)
      this.#givenAt.set(new URL(url).host, url)
      this.#urls.add(url)
    }
    this.#scheme = tls || [...this.#urls].some((url) => url.startsWith('https:')) ? 'https' : 'http'
  }

  /** Whether the address was given, and not only reported by a node. */
  isGiven(url: string): boolean {
    return this.#given.has(url)
  }

  /** Sorted by cluster, without those of former members. */
  get masters(): readonly KnownMaster[] {
    const set = this.#book && newestSet(this.#book.members)
    const isPresent = ({ cluster }: KnownMaster) => set === null || memberIn(set, cluster)?.standing !== 'former'
    return [...this.#masters.values()].filter(isPresent).sort((a, b) => (a.cluster < b.cluster ? -1 : 1))
  }

  /** All given and reported addresses, in this order. */
  get urls(): readonly string[] {
    return [...this.#urls]
  }

  /** The current keys that statements are verified with; null when nothing is verified. */
  get trust(): BookTrust | null {
    return this.#book?.trust ?? null
  }

  /** The notices of owners and of the chain that `trust` follows from. Only a continuation makes the client forget one that proofs need (RC5). */
  get notices(): readonly Jws[] {
    return [...this.#notices.keys(), ...(this.#book?.changes() ?? []), ...(this.#book?.continuations() ?? [])]
  }

  /** How many changes of the members are proven. */
  get changes(): number {
    return this.#book?.provenChanges ?? 0
  }

  /** How many proofs of changes need not be fetched from a node with these continuations. A new one may give up any of them. */
  changesBeside(continuations: readonly Jws[]): number {
    const book = this.#book
    if (book === null) return Number.POSITIVE_INFINITY
    const isNew = continuations
      .map((line) => peekContinuationNotice(line))
      .some((read) => read.ok && book.lacks(read.value))
    return isNew ? 0 : this.changes
  }

  /** Whether one of them is not stored. */
  lacksAny(notices: readonly Jws[]): boolean {
    return this.#book !== null && notices.some((notice) => !this.#notices.has(notice))
  }

  /** Stores the notices that verify, from any source (ID1). Returns true if one was new. */
  async learnNotices(notices: readonly Jws[]): Promise<boolean> {
    const unknown = notices.filter((notice) => !this.#notices.has(notice))
    if (this.#book === null || unknown.length === 0) return false
    const { verified } = await this.#book.verifyAll(unknown, Date.now() as UnixMs)
    for (const { statement, notice } of verified) {
      if (!isOfOwner(notice)) {
        this.#book.add(notice)
        continue
      }
      if (!this.#places.wants(statement, notice, this.#book.trust.clusters.length)) continue
      this.#places.add(statement, notice)
      this.#book.add(notice)
    }
    if (verified.length > 0) this.lastHeader = new LastHeader()
    if (verified.some(({ notice }) => notice.kind === 'authorityKeys')) await this.#forgetFalseMasters()
    return verified.length > 0
  }

  /** API26: a node may have hidden that a key was retired, and shown a master that this key has granted since. */
  async #forgetFalseMasters(): Promise<void> {
    for (const [cluster, said] of [...this.#reports]) {
      if ((await this.#isGenuine(said)) || this.#reports.get(cluster) !== said) continue
      this.#reports.delete(cluster)
      this.#masters.delete(cluster)
    }
  }

  /** Replaces a known master only by one with a higher token, and ignores reports that do not verify (NW1). */
  async learn(masters: readonly SaidMaster[], addresses: readonly string[] = []): Promise<void> {
    for (const address of addresses) this.#learnUrl(this.#urlOf(address))
    for (const said of masters.slice(0, LIMITS.clusters)) {
      const known = this.#masters.get(said.cluster)
      const order = known === undefined ? 1 : compareTokens(said, known)
      if (order < 0 || (order === 0 && said.node !== known?.node) || !(await this.#isGenuine(said))) continue
      const { cluster, generation, epoch, node } = said
      const url = this.#urlOf(said.apiAddress) ?? (order === 0 ? (known?.url ?? null) : null)
      this.#learnUrl(url)
      // Another report may have arrived during the verification.
      const latest = this.#masters.get(cluster)
      if (latest !== undefined && compareTokens(said, latest) < 0) continue
      this.#masters.set(cluster, { cluster, generation, epoch, node, url })
      this.#reports.set(cluster, said)
    }
  }

  #urlOf(address: string | null): string | null {
    if (address === null) return null
    try {
      const url = normalizeUrl(address, this.#scheme)
      return this.#givenAt.get(new URL(url).host) ?? url
    } catch {
      return null
    }
  }

  #learnUrl(url: string | null): void {
    if (url !== null && this.#urls.size < this.#urlsMax) this.#urls.add(url)
  }

  async #isGenuine({ cluster, generation, epoch, node, credential }: SaidMaster): Promise<boolean> {
    if (this.#book === null) return true
    if (credential === null) return false
    const mastership = await verifyCredential(this.#book.trust, credential)
    if (!mastership.ok) return false
    const { value } = mastership
    return value.cluster === cluster && value.node === node && compareTokens(value, { generation, epoch }) === 0
  }
}
