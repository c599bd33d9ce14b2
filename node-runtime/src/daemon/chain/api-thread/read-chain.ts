/** Reads blocks and single transactions as clients see them: decoded, with receipts, proofs and the nodes that signed. */

import type { Credential, Height, Jws } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { finish, type LongWork } from '@baton/shared/base/long-work'
import type { HashFunction } from '@baton/shared/base/step'
import { clusterVotes, type TokenHolder } from '@baton/shared/core/chain/blocks/cluster-votes'
import { credentialsAt } from '@baton/shared/core/chain/blocks/token-history'
import { resultHash } from '@baton/shared/core/chain/chain'
import { decodeCertificate } from '@baton/shared/core/chain/codec/certificate'
import { decodeReceipt } from '@baton/shared/core/chain/codec/receipt'
import { decodeSigned } from '@baton/shared/core/chain/codec/transaction'
import { evidenceOf } from '@baton/shared/core/chain/proofs/decided-header'
import { firstBlock } from '@baton/shared/core/chain/state/first-block'
import type { CheckedBlock } from '@baton/shared/core/chain/state/stored-block'
import { readRoots } from '@baton/shared/core/chain/state/stored-chain'
import { damaged } from '@baton/shared/core/chain/state/stored-field'
import type { ChainReader } from '@baton/shared/core/chain/store'
import { type MemberList, votersAt } from '@baton/shared/formats/members/member-list'
import { peekGrant } from '@baton/shared/trust/credential'
import type {
  BlockSummary,
  DecidedBlock,
  ExecutedTransaction,
  FoundTransaction,
  Place,
} from '../../../api/node-service.ts'
import type { StoredBlocks } from './stored-blocks.ts'

export class ChainReadings {
  readonly #hash: HashFunction
  readonly #reader: ChainReader
  readonly #blocks: StoredBlocks
  readonly #members: () => MemberList
  /** Consecutive blocks name the same masters. */
  readonly #holders = new Map<Jws, TokenHolder | null>()

  constructor(hash: HashFunction, reader: ChainReader, blocks: StoredBlocks, members: () => MemberList) {
    this.#hash = hash
    this.#reader = reader
    this.#blocks = blocks
    this.#members = members
  }

  /** Null above the tip. @throws BatonError NOT_HERE, STORAGE_DAMAGED */
  *block(height: Height): LongWork<DecidedBlock | null> {
    const checked = yield* this.#blocks.whole(height)
    if (checked === null) return null
    const header = evidenceOf(this.#reader, checked)
    return yield* this.decided(
      checked,
      header && { block: header, next: this.#blocks.evidence((height + 1) as Height) },
    )
  }

  /** Also for a block from an archive. */
  *decided(checked: CheckedBlock, evidence: DecidedBlock['evidence']): LongWork<DecidedBlock> {
    const { block, certificate, result, parts } = checked
    const executed: ExecutedTransaction[] = []
    for (const index of block.transactions.keys()) {
      executed.push(this.#executed(checked, index))
      yield
    }
    const votes = this.#votes(block.header.height, certificate, evidence?.block.credentials ?? [])
    return { block, certificate, result, executed, votes, parts, evidence }
  }

  /** As `block`, but its transactions are neither checked nor decoded. */
  bare(height: Height): DecidedBlock | null {
    const checked = height < firstBlock(this.#reader) ? null : this.#blocks.header(height)
    const roots = checked && readRoots(this.#reader, height)
    if (checked === null || roots === null) return null
    const parts = { previous: checked.block.header.result, ...roots, height }
    // The whole check says what is damaged.
    if (resultHash(this.#hash, parts) !== checked.result) return null
    const header = evidenceOf(this.#reader, checked)
    const evidence = header && { block: header, next: this.#blocks.evidence((height + 1) as Height) }
    return finish(
      this.decided({ ...checked, block: { ...checked.block, transactions: [] }, receipts: [], parts }, evidence),
    )
  }

  /** As `block`. */
  summary(height: Height): BlockSummary | null {
    const checked = this.#blocks.header(height)
    if (checked === null) return null
    const { hash, header, transactions } = checked.block
    const votes = this.#votes(height, checked.certificate, credentialsAt(this.#reader, height) ?? [])
    return { height, hash, time: header.time, proposer: header.proposer, transactions: transactions.length, votes }
  }

  /** The transactions at the first of these places, as many as fit into a page. @throws BatonError STORAGE_DAMAGED */
  *transactions(places: readonly Place[]): LongWork<readonly FoundTransaction[]> {
    const found: FoundTransaction[] = []
    let checked = null as CheckedBlock | null
    let [bytes, read] = [0, 0]
    for (const { height, index } of places) {
      if (checked?.parts.height !== height) {
        if (read >= LIMITS.checkedTransactions) break
        checked = yield* this.#blocks.whole(height)
        if (checked === null) throw damaged(`the index names block ${height}`)
        read += checked.receipts.length
      }
      const { id, transaction, receipt, receiptBytes } = this.#executed(checked, index)
      found.push({ id, height, index, time: checked.block.header.time, transaction, receipt })
      bytes += checked.block.transactions[index]!.length + receiptBytes.length
      if (bytes >= LIMITS.pageBytes) break
      yield
    }
    return found
  }

  #executed({ block, receipts }: CheckedBlock, index: number): ExecutedTransaction {
    const [bytes, receiptBytes] = [block.transactions[index], receipts[index]]
    const receipt = receiptBytes && decodeReceipt(receiptBytes)
    const signed = bytes && receipt?.ok ? decodeSigned(this.#hash, bytes, receipt.value.id) : null
    if (!receiptBytes || !receipt?.ok || !signed?.ok)
      throw damaged(`transaction ${index} of block ${block.header.height}`)
    const { id, transaction } = signed.value
    return { id, transaction, receipt: receipt.value, receiptBytes }
  }

  #votes(height: Height, bytes: Uint8Array, table: readonly Credential[]): DecidedBlock['votes'] {
    const certificate = decodeCertificate(bytes)
    if (!certificate.ok) throw damaged(`the certificate of block ${height}`)
    const { credentials } = certificate.value
    const voters = votersAt(this.#members(), certificate.value.height)
    return clusterVotes(voters, certificate.value, this.#holdersOf(table), this.#holdersOf(credentials))
  }

  /** Stored credentials were verified before. */
  #holdersOf(credentials: readonly Credential[]): readonly TokenHolder[] {
    return credentials.flatMap(({ grant }) => {
      let holder = this.#holders.get(grant)
      if (holder === undefined) {
        const read = peekGrant(grant)
        holder = read.ok ? read.value : null
        if (this.#holders.size >= 2 * LIMITS.clusters) this.#holders.clear()
        this.#holders.set(grant, holder)
      }
      return holder ?? []
    })
  }
}
