/** BK3: checks every stored block from genesis on, with its certificate, its receipts and its link to the block before. */
import { setImmediate as nextIteration } from 'node:timers/promises'
import { sameBytes } from '@baton/shared/base/codec/same-bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { SignedMessage } from '@baton/shared/base/crypto/signing'
import type { Hash, Height } from '@baton/shared/base/ids'
import { finish } from '@baton/shared/base/long-work'
import { checkCertificate, lookupIn } from '@baton/shared/core/chain/blocks/check-certificate'
import { credentialsChangedAt, tokenHistoryRow } from '@baton/shared/core/chain/blocks/token-history'
import type { TokenTable } from '@baton/shared/core/chain/blocks/tokens'
import { resultHash } from '@baton/shared/core/chain/chain'
import { decodeBlock } from '@baton/shared/core/chain/codec/block'
import { decodeCertificate, encodeCertificate } from '@baton/shared/core/chain/codec/certificate'
import { readHistoryPlace } from '@baton/shared/core/chain/state/first-block'
import { type CheckedHeader, checkStoredBlock, checkStoredHeader } from '@baton/shared/core/chain/state/stored-block'
import { readRoots } from '@baton/shared/core/chain/state/stored-chain'
import type { ChainReader } from '@baton/shared/core/chain/store'
import type { Block } from '@baton/shared/core/chain/types'
import { describeContinuation, givenUpBy } from '@baton/shared/formats/members/continuation'
import { voteSignBytes } from '@baton/shared/formats/votes/codec'
import type { BookTrust } from '@baton/shared/trust/notice-book'
import { accepted } from '../../daemon/chain/snapshots/accepted.ts'
import { type TokenVerifier, tokensAfter } from '../../daemon/chain/snapshots/certified-tokens.ts'
import { Credentials } from '../../daemon/chain/verification/credentials.ts'
import { ed25519Verifier } from '../../daemon/chain/verifier/verifier.ts'
import { asDamage, damage } from './damage.ts'

/** The pool verifies the signatures of one batch while this thread reads the next. */
const BATCH_BLOCKS = 128

export interface CheckedBlocks {
  readonly blocks: number
  readonly transactions: number
  /** Null when the store has no block. */
  readonly tokens: TokenTable | null
  /** The heights that have a row in the history of token tables, rising. */
  readonly tokenRows: readonly Height[]
  /** The heights whose receipts a node that began from a snapshot lacks. It has only the last two of these blocks. */
  readonly lacks: { readonly from: Height; readonly to: Height } | null
}

/** @throws BatonError STORAGE_DAMAGED with the first bad height */
export async function checkBlocks(
  chain: ChainReader,
  trust: BookTrust,
  genesis: Hash,
  progress: (height: number) => void,
): Promise<CheckedBlocks> {
  const walk = new Walk(chain, trust, genesis)
  const signatures = new Signatures()
  let blocks = 0
  for (const height of walk.heights()) {
    try {
      signatures.add(height, await walk.check(height))
    } catch (error) {
      // A wrong signature at a lower height comes first.
      await signatures.end()
      throw asDamage(error, height)
    }
    if (++blocks % BATCH_BLOCKS === 0) await signatures.send()
    progress(height)
  }
  await signatures.end()
  const { transactions, tokens, tokenRows, lacks } = walk
  // RC5: the last block says of which chain all are. A later continuation may keep blocks that an earlier one gave up.
  const by = givenUpBy(trust.continuations ?? [], { height: chain.tip(), tokens: tokens?.entries ?? [] })
  if (by !== null) throw damage(`its last blocks are rolled back: ${describeContinuation(by)}`, by.height + 1)
  return { blocks, transactions, tokens, tokenRows, lacks }
}

class Walk {
  transactions = 0
  tokens: TokenTable | null = null
  readonly tokenRows: Height[] = []
  readonly lacks: CheckedBlocks['lacks']
  readonly #chain: ChainReader
  readonly #verifier: TokenVerifier
  /** Only the result of genesis is unknown here: it depends on the application, and the certificate of block 1 covers it. */
  #before: { readonly height: number; readonly hash: Hash; readonly result: Hash | null }

  constructor(chain: ChainReader, trust: BookTrust, genesis: Hash) {
    this.#chain = chain
    this.#verifier = { notices: { trust }, credentials: new Credentials(trust) }
    this.#before = { height: 0, hash: genesis, result: null }
    const place = readHistoryPlace(chain)
    this.lacks = place === null ? null : { from: place.next, to: (place.end - 1) as Height }
  }

  *heights(): Iterable<Height> {
    const { lacks } = this
    const tip = Math.max(this.#chain.tip(), lacks?.to ?? 0)
    for (let height = 1; height <= tip; height++) {
      if (height === lacks?.from) height = Math.max(height, lacks.to - 1)
      yield height as Height
    }
  }

  /** Returns the signatures that must be valid. */
  async check(height: Height): Promise<readonly SignedMessage[]> {
    const hasReceipts = this.lacks === null || height < this.lacks.from || height > this.lacks.to
    const checked = hasReceipts ? this.#withReceipts(height) : this.#withoutReceipts(height)
    const { block, result } = checked
    const before = this.#before
    this.#before = { height, hash: block.hash, result }
    if (before.height === height - 1) {
      if (block.header.previous !== before.hash) throw new Error('the block does not follow the one before')
      if (before.result !== null && block.header.result !== before.result) {
        throw damage('the network has certified another result than this node has computed', before.height)
      }
    }
    // The store lacks the token table of the first block of a snapshot. The next block vouches for that one.
    if (!hasReceipts && height !== this.lacks?.to) return this.#requireInNextBlock(checked)
    return this.#signaturesOf(checked, await this.#tokensAfter(block))
  }

  #withReceipts(height: Height): CheckedHeader {
    const checked = finish(checkStoredBlock(sha256, this.#chain, height))
    this.transactions += checked.receipts.length
    return checked
  }

  #withoutReceipts(height: Height): CheckedHeader {
    const checked = checkStoredHeader(sha256, this.#chain, height)
    const { header } = accepted(decodeBlock(sha256, checked.block.bytes))
    if (height !== this.lacks?.to) return checked
    const roots = readRoots(this.#chain, height)
    if (roots === null || resultHash(sha256, { previous: header.result, ...roots, height }) !== checked.result) {
      throw new Error('its result is not the hash of its parts')
    }
    return checked
  }

  async #tokensAfter({ header, credentials }: Block): Promise<TokenTable> {
    const { height } = header
    const isSnapshot = height === this.lacks?.to
    this.tokens = isSnapshot
      ? await tokensAfter(this.#verifier, null, height, credentialsChangedAt(this.#chain, height))
      : await tokensAfter(this.#verifier, this.tokens, height, credentials)
    if (this.tokens.hash !== header.tokens) throw new Error('the token table is not the one that the block names')
    const row = tokenHistoryRow(this.tokens, height, (isSnapshot ? 0 : (this.tokenRows.at(-1) ?? 0)) as Height)
    const stored = this.#chain.stateValue(row.key)
    if (stored === null) return this.tokens
    if (!sameBytes(stored, row.value)) throw new Error(`the entry ${row.key} is not the token table of the block`)
    this.tokenRows.push(height)
    return this.tokens
  }

  async #signaturesOf(checked: CheckedHeader, tokens: TokenTable): Promise<readonly SignedMessage[]> {
    const certificate = accepted(decodeCertificate(checked.certificate))
    const late = await Promise.all(certificate.credentials.map((one) => this.#verifier.credentials.verifyAll([one])))
    const masterships = late.flatMap((one) => (one.ok ? one.value[0]!.mastership : []))
    const check = checkCertificate(certificate, tokens, lookupIn(masterships))
    if (!check.ok) throw new Error(`its certificate is not valid: ${check.why}`)
    // No signature covers a void vote or a credential that is not valid, so a changed byte could hide there. A correct master makes neither.
    if (check.checks.length < certificate.votes.length || masterships.length < late.length) {
      this.#requireInNextBlock(checked)
    }
    const { members } = this.#verifier.notices.trust
    return check.checks.map(({ key, vote }) => ({
      key,
      message: voteSignBytes(members, vote),
      signature: vote.signature,
    }))
  }

  #requireInNextBlock({ block, certificate }: CheckedHeader): readonly SignedMessage[] {
    const height = (block.header.height + 1) as Height
    const stored = this.#chain.block(height)
    const next = stored === null ? null : decodeBlock(sha256, stored.bytes)
    if (next?.ok === false) throw damage(`the stored block ${height} is damaged: ${next.why}`, height)
    const named = next?.value.lastCommit ?? null
    if (named !== null && sameBytes(encodeCertificate(named), certificate)) return []
    throw new Error('its certificate has a part that neither a signature nor the next block vouches for')
  }
}

class Signatures {
  readonly #verifier = ed25519Verifier()
  #gathered: { readonly height: Height; readonly signed: SignedMessage }[] = []
  /** The first height with a wrong signature in the batch that the pool has. */
  #wrong: Promise<Height | undefined> = Promise.resolve(undefined)

  add(height: Height, all: readonly SignedMessage[]): void {
    for (const signed of all) this.#gathered.push({ height, signed })
  }

  /** Waits for the batch before. @throws BatonError STORAGE_DAMAGED */
  async send(): Promise<void> {
    const wrong = await this.#wrong
    if (wrong !== undefined) throw damage('a signature of its certificate is wrong', wrong)
    const batch = this.#gathered
    this.#gathered = []
    const verifying = this.#verifier.verifyAll(batch.map(({ signed }) => signed))
    this.#wrong = verifying.then((valid) => batch[valid.indexOf(false)]?.height)
    // The verifier hands a batch to its pool in the next iteration.
    await nextIteration()
  }

  async end(): Promise<void> {
    await this.send()
    await this.send()
  }
}
