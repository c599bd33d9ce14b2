/** Reads blocks and single transactions as clients see them: decoded, with receipts, proofs and the nodes that signed. */

import { decodeStoredBlock } from '@baton/shared/codec/block'
import { decodeCertificate } from '@baton/shared/codec/certificate'
import { decodeReceipt } from '@baton/shared/codec/receipt'
import { decodeSigned } from '@baton/shared/codec/transaction'
import { clusterVotes, type TokenHolder } from '@baton/shared/core/ledger/blocks/cluster-votes'
import { credentialsAt } from '@baton/shared/core/ledger/blocks/token-history'
import { type DecidedHeader, decidedHeader } from '@baton/shared/core/ledger/proofs/decided-header'
import { readResultParts } from '@baton/shared/core/ledger/state/stored-chain'
import { damaged } from '@baton/shared/core/ledger/state/stored-field'
import type { Block } from '@baton/shared/core/ledger/types'
import type { LongWork } from '@baton/shared/core/long-work'
import type { HashFunction } from '@baton/shared/core/step'
import { peekGrant } from '@baton/shared/crypto/credential'
import type { Credential } from '@baton/shared/crypto/statement-types'
import type { ClusterId, Hash, Height, Jws } from '@baton/shared/ids'
import { LIMITS } from '@baton/shared/limits'
import type { ChainReader } from '@baton/shared/ports/node-store'
import type {
  BlockSummary,
  DecidedBlock,
  ExecutedTransaction,
  FoundTransaction,
  Place,
} from '../../api/node-service.ts'

export class ChainReadings {
  readonly #hash: HashFunction
  readonly #reader: ChainReader
  readonly #genesisResult: Hash
  readonly #clusters: readonly ClusterId[]
  /** Consecutive blocks name the same masters. */
  readonly #holders = new Map<Jws, TokenHolder | null>()
  /** The header above the block that was read last: whoever reads a range needs it next. */
  #above: { readonly height: Height; readonly header: DecidedHeader | null } | null = null

  constructor(hash: HashFunction, reader: ChainReader, genesisResult: Hash, clusters: readonly ClusterId[]) {
    this.#hash = hash
    this.#reader = reader
    this.#genesisResult = genesisResult
    this.#clusters = clusters
  }

  /** Null when this node does not have it. Throws `STORAGE_DAMAGED`. */
  *block(height: Height): LongWork<DecidedBlock | null> {
    const stored = this.#reader.block(height)
    if (stored === null) return null
    const { certificate, result } = stored
    const block = this.#decoded(height, stored.bytes)
    yield
    const executed: ExecutedTransaction[] = []
    for (const bytes of block.transactions) {
      const one = this.#executed(bytes)
      // This node has taken the state after this block, and never executed it.
      if (one === null) return null
      executed.push(one)
      yield
    }
    const known = this.#above?.height === height ? this.#above.header : null
    const header = known ?? decidedHeader(this.#hash, this.#reader, height)
    yield
    const next = (height + 1) as Height
    const above = decidedHeader(this.#hash, this.#reader, next)
    this.#above = { height: next, header: above }
    const evidence = header && { block: header, next: above }
    const parts = readResultParts(this.#reader, this.#genesisResult, height)
    const votes = this.#votes(height, certificate, header?.credentials ?? [])
    return { block, certificate, result, executed, votes, parts, evidence }
  }

  /** Null when this node does not have it. Throws `STORAGE_DAMAGED`. */
  summary(height: Height): BlockSummary | null {
    const stored = this.#reader.block(height)
    if (stored === null) return null
    const { hash, header, transactions } = this.#decoded(height, stored.bytes)
    const votes = this.#votes(height, stored.certificate, credentialsAt(this.#reader, height) ?? [])
    return { height, hash, time: header.time, proposer: header.proposer, transactions: transactions.length, votes }
  }

  /** The transactions at these places, in their order. Throws `STORAGE_DAMAGED`. */
  *transactions(places: readonly Place[]): LongWork<readonly FoundTransaction[]> {
    const found: FoundTransaction[] = []
    let block: Block | null = null
    for (const { height, index } of places) {
      if (block?.header.height !== height) {
        const stored = this.#reader.block(height)
        if (stored === null) throw damaged(`block ${height}`)
        block = this.#decoded(height, stored.bytes)
      }
      const bytes = block.transactions[index]
      if (bytes === undefined) throw damaged(`transaction ${index} of block ${height}`)
      const executed = this.#executed(bytes)
      if (executed === null) continue
      const { id, transaction, receipt } = executed
      found.push({ id, height, index, time: block.header.time, transaction, receipt })
      yield
    }
    return found
  }

  #decoded(height: Height, bytes: Uint8Array): Block {
    const decoded = decodeStoredBlock(this.#hash, bytes)
    if (decoded.ok) return decoded.value
    throw damaged(`block ${height}`)
  }

  /** Null when this node does not have the receipt. */
  #executed(bytes: Uint8Array): ExecutedTransaction | null {
    const signed = decodeSigned(this.#hash, bytes)
    if (!signed.ok) throw damaged(`a transaction: ${signed.why}`)
    const { id, transaction } = signed.value
    const receiptBytes = this.#reader.transaction(id)?.receipt
    if (receiptBytes?.length === 0) return null
    const receipt = receiptBytes === undefined ? null : decodeReceipt(receiptBytes)
    if (receiptBytes === undefined || receipt?.ok !== true) throw damaged(`the receipt of ${id}`)
    return { id, transaction, receipt: receipt.value, receiptBytes }
  }

  #votes(height: Height, bytes: Uint8Array, table: readonly Credential[]): DecidedBlock['votes'] {
    const certificate = decodeCertificate(bytes)
    if (!certificate.ok) throw damaged(`the certificate of block ${height}`)
    const { credentials } = certificate.value
    return clusterVotes(this.#clusters, certificate.value, this.#holdersOf(table), this.#holdersOf(credentials))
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
