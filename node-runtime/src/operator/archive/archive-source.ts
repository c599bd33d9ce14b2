/** AR4: an archive as a source of proofs. Its answers are those of a node, so the same code verifies, saves and exports them. */

import { BatonError } from '@baton/shared/base/errors'
import type { Hash, Height } from '@baton/shared/base/ids'
import type { ArchivedBlock } from '@baton/shared/core/chain/retention/archive-page'
import { stringify } from '../../api/answer.ts'
import { renderTransaction } from '../../api/render.ts'
import type { BlockPage } from '../../client/block-range.ts'
import type { ProofSource } from '../../client/proof-source.ts'
import { type ProvenBlock, verifyBlock } from '../../client/proven-block.ts'
import { gapsIn } from '../../daemon/chain/archive/archive-folder.ts'
import { isDamagedFile } from '../../daemon/chain/archive/format.ts'
import { type OpenArchive, reading } from './open-archive.ts'

/** Its methods throw BatonError NOT_HERE, STORAGE_DAMAGED, CONFIG_UNREADABLE. */
export class ArchiveSource implements Pick<ProofSource, 'transaction' | 'block'> {
  /** The last height. */
  readonly to: Height
  readonly #archive: OpenArchive
  /** Where the last transaction was. A reader mostly asks for an earlier one next. */
  #near = Number.POSITIVE_INFINITY

  constructor(archive: OpenArchive) {
    this.#archive = archive
    this.to = archive.folder.last
  }

  async block(height: Height): Promise<unknown> {
    return blockAnswer((await this.#blocksFrom(height))[0]!)
  }

  /** One page. */
  async blocks(from: Height, to: number): Promise<BlockPage<ProvenBlock>> {
    const blocks: ProvenBlock[] = []
    for (const one of (await this.#blocksFrom(from)).slice(0, to - from + 1)) {
      blocks.push(await verifyBlock(this.#archive.trust, one.block.header.height, blockAnswer(one)))
    }
    const next = (from + blocks.length) as Height
    return { blocks, next: next > to ? null : next }
  }

  async transaction(id: Hash): Promise<unknown> {
    const { folder, trust } = this.#archive
    const newestFirst = folder.files.toReversed()
    let damage: BatonError | null = null
    for (const listed of newestFirst.toSorted((a, b) => Number(a.from > this.#near) - Number(b.from > this.#near))) {
      try {
        const found = await reading(listed.path, () => folder.find(listed, id, trust))
        if (found === null) continue
        this.#near = listed.to
        return JSON.parse(stringify(renderTransaction(found)))
      } catch (error) {
        if (!isDamagedFile(error)) throw error
        damage ??= error
      }
    }
    const lacks = gapsIn(folder.files).map(({ from, to }) => `${from} to ${to}, `)
    throw (
      damage ??
      new BatonError('NOT_HERE', `the archive in ${folder.path} does not have transaction ${id}`, {
        why: `it may be in a block that the archive lacks: ${lacks.slice(0, 5).join('')}after ${this.to}`,
        remedy: 'ask a node, without --archive',
      })
    )
  }

  #blocksFrom(height: Height): Promise<readonly ArchivedBlock[]> {
    const { folder, trust } = this.#archive
    return reading(folder.path, () => folder.blocksFrom(height, trust))
  }
}

function blockAnswer({ block: { transactions }, receipts, parts, evidence, next }: ArchivedBlock): unknown {
  return JSON.parse(stringify({ transactions, receipts, parts, evidence: { block: evidence, next } }))
}
