/** AR9: the blocks that a node lacks, from the archive that it is given. Whatever reads them through the node needs to know no archive. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError, messageOf } from '@baton/shared/base/errors'
import type { Hash, Height, Jws } from '@baton/shared/base/ids'
import { storedChangeProofs } from '@baton/shared/core/chain/proofs/change-proof'
import type { ArchivedBlock } from '@baton/shared/core/chain/retention/archive-page'
import { firstBlock, notHere } from '@baton/shared/core/chain/state/first-block'
import type { ChainReader } from '@baton/shared/core/chain/store'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import { changeNotice } from '@baton/shared/trust/change-notice'
import type { BookTrust } from '@baton/shared/trust/notice-book'
import { type ArchivedTransaction, ArchiveFolder, transactionIn } from './archive-folder.ts'
import { archiveTrust } from './archiver.ts'
import { isDamagedFile, isMissing } from './format.ts'
import { inTurn } from './in-turn.ts'

export interface EarlierBlocksPorts {
  readonly folder: string
  readonly genesis: Genesis
  readonly reader: Pick<ChainReader, 'stateValue'>
  readonly notices: () => readonly Jws[]
  /** Gets why the archive has not given a block. Clients do not learn its path. */
  readonly failed: (why: string) => void
}

/** Less than a client gives one attempt. */
const ANSWER_MS = 3_000
/** Searches for an id that are under way, or whose result is kept. */
const SEARCHES_MAX = 64
/** So long a listing of the folder, and a search without a result, are used. */
const FRESH_MS = 10_000

interface Search {
  readonly height: Promise<Height | null>
  endedAt: number | null
}

export class EarlierBlocks {
  readonly #ports: EarlierBlocksPorts
  #trust: { readonly of: string; readonly trust: BookTrust } | null = null
  #listed: { readonly at: number; readonly first: Height; readonly folder: ArchiveFolder } | null = null
  /** Readers mostly go on in the page that they have read last. */
  #page: readonly ArchivedBlock[] = []
  readonly #searches = new Map<Hash, Search>()

  constructor(ports: EarlierBlocksPorts) {
    this.#ports = ports
  }

  /** Verified, from this height to the end of its page, and all before the first block of the node. @throws BatonError NOT_HERE */
  async blocksFrom(height: Height, withinMs = ANSWER_MS): Promise<readonly ArchivedBlock[]> {
    const first = firstBlock(this.#ports.reader)
    const wanted = () => this.#page.filter(({ block: { header } }) => header.height >= height && header.height < first)
    if (wanted()[0]?.block.header.height === height) return wanted()
    try {
      this.#page = await inTurn(
        this.#ports.folder,
        async () => (await this.#folder()).blocksFrom(height, await this.#trusted()),
        withinMs,
      )
    } catch (error) {
      this.#ports.failed(messageOf(error))
      throw notHere(first, `show block ${height}, which its archive does not give either`)
    }
    if (height >= first) throw notHere(first, `show block ${height}`)
    return wanted()
  }

  /**
   * Null: the archive does not show it.
   * @param height if the state still knows it. Otherwise the index of each file is asked, which goes on after the call
   * @throws BatonError BUSY while that lasts
   */
  async transaction(id: Hash, height?: Height): Promise<ArchivedTransaction | null> {
    const at = height ?? (await this.#heightOf(id))
    return at === null ? null : transactionIn(await this.blocksFrom(at).catch(() => []), id)
  }

  async #heightOf(id: Hash): Promise<Height | null> {
    const search = this.#searchFor(id)
    if (search === null) return null
    const late = Promise.withResolvers<never>()
    const timer = setTimeout(() => late.reject(new BatonError('BUSY', 'this node is searching its archive')), ANSWER_MS)
    return await Promise.race([search.height, late.promise]).finally(() => clearTimeout(timer))
  }

  /** Null: too many are under way. */
  #searchFor(id: Hash): Search | null {
    for (const [other, { endedAt }] of this.#searches) {
      const mustGo = other !== id && this.#searches.size >= SEARCHES_MAX
      if (endedAt !== null && (mustGo || performance.now() - endedAt > FRESH_MS)) this.#searches.delete(other)
    }
    if (this.#searches.has(id) || this.#searches.size >= SEARCHES_MAX) return this.#searches.get(id) ?? null
    const height = this.#search(id).catch((error: unknown) => {
      this.#ports.failed(messageOf(error))
      return null
    })
    const search: Search = { height, endedAt: null }
    void height.then(() => Object.assign(search, { endedAt: performance.now() }))
    this.#searches.set(id, search)
    return search
  }

  /** Each file has a turn of its own, so other readers get in between. */
  async #search(id: Hash): Promise<Height | null> {
    const [folder, trust] = await inTurn(
      this.#ports.folder,
      async () => [await this.#folder(), await this.#trusted()] as const,
      ANSWER_MS,
    )
    for (const listed of folder.files.toReversed()) {
      const found = await inTurn(this.#ports.folder, () => folder.find(listed, id, trust)).catch((error: unknown) => {
        if (!isDamagedFile(error) && !isMissing(error)) throw error
        this.#ports.failed(messageOf(error))
        return null
      })
      if (found !== null) return found.height
    }
    return null
  }

  /** A listing from before a drop may lack the file of the dropped blocks. */
  async #folder(): Promise<ArchiveFolder> {
    const { folder: path, genesis, reader } = this.#ports
    const first = firstBlock(reader)
    if (this.#listed?.first === first && performance.now() - this.#listed.at < FRESH_MS) return this.#listed.folder
    const folder = await ArchiveFolder.list(path, genesisHash(sha256, genesis))
    this.#listed = { at: performance.now(), first, folder }
    return folder
  }

  /** RC5: what the node knows judges the files, so none of a given-up history is served. */
  async #trusted(): Promise<BookTrust> {
    const { genesis, reader, notices } = this.#ports
    const known = [...notices(), ...[...storedChangeProofs(reader, 0)].map(changeNotice)]
    const of = known.join()
    if (this.#trust?.of !== of) this.#trust = { of, trust: (await archiveTrust(genesis, [], known)).trust }
    return this.#trust.trust
  }
}
