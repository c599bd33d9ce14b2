/** Checks whether a proposed block may be prevoted, and whether a decided block continues the chain. */

import { assert } from '../../../base/assert.ts'
import { ZERO_HASH } from '../../../base/codec/hash-bytes.ts'
import type { HashFunction } from '../../../base/step.ts'
import type { Mastership } from '../../../formats/statements/types.ts'
import type { ChainState } from '../chain.ts'
import type { ChainReader } from '../store.ts'
import type { Block, SignedTransaction } from '../types.ts'
import { checkCertificate, type MastershipLookup } from './check-certificate.ts'
import { earliestDate, misfitIn } from './fits-chain.ts'
import { type BlockRefusal, refuse } from './judgement.ts'
import { applyMasterships, type TokenTable } from './tokens.ts'

/** A block with everything that the driver has verified about it. */
export interface VerifiedBlock {
  /** The block as `decodeBlock` returned it. */
  readonly block: Block
  /** `block.transactions` as `openTransactions` returned them, with verified signatures. */
  readonly transactions: readonly SignedTransaction[]
  /** The masterships of `block.credentials`, in the same order, verified against genesis (NW1). */
  readonly masterships: readonly Mastership[]
  /** Whether all signatures that `checkCertificate` returned for `block.lastCommit` are valid. True when there is no certificate. */
  readonly certificateVerified: boolean
  /** The lookup that was passed to `checkCertificate`. */
  readonly mastershipOf: MastershipLookup
}

export interface JudgeContext {
  readonly hash: HashFunction
  readonly reader: Pick<ChainReader, 'transaction'>
}

export type BlockJudgement = { readonly ok: true; readonly tokens: TokenTable } | BlockRefusal

/** Checks a proposed block completely. Never throws because of a proposer's input. */
export function validateBlock(chain: ChainState, verified: VerifiedBlock, context: JudgeContext): BlockJudgement {
  const continued = continuesChain(chain, verified.block, verified.masterships, context.hash)
  if (!continued.ok) return continued
  return judgeCommit(chain, verified) ?? judgeTransactions(chain, verified, context.reader) ?? continued
}

/**
 * Checks whether the header and the token table of a block follow from the tip. Followers need only this part before they execute a decided block.
 * Returns the token table after the block, with which the block's own certificate is checked.
 */
export function continuesChain(
  chain: ChainState,
  block: Block,
  masterships: readonly Mastership[],
  hash: HashFunction,
): BlockJudgement {
  const { header } = block
  const { tip } = chain
  if (header.network !== chain.network) return refuse('network', `the block is of network ${header.network}`)
  if (header.height !== tip.height + 1) {
    return refuse('height', `block ${header.height} does not follow height ${tip.height}`, 'PEER_UNEXPECTED')
  }
  if (header.previous !== tip.hash) {
    return refuse('previous', `block ${header.height} follows another block than this node's tip`, 'PEER_UNEXPECTED')
  }
  if (header.result !== tip.result) {
    return refuse('result', `after height ${tip.height} this node has another result`, 'PEER_UNEXPECTED')
  }
  if (header.time < earliestDate(chain)) return refuse('time', `time ${header.time} is before ${tip.time}`)
  if (!chain.nextTokens.entries.some(({ cluster }) => cluster === header.proposer)) {
    return refuse('proposer', `${header.proposer} is not a voter at this height`)
  }
  if (!carriesExactly(block, masterships)) return refuse('tokens', 'not every credential is verified')
  const tokens = applyMasterships(hash, chain.nextTokens, masterships)
  if (!tokens.ok) return refuse('tokens', tokens.why, tokens.code)
  if (header.tokens !== tokens.value.hash) return refuse('tokens', 'the token table does not match the header')
  return { ok: true, tokens: tokens.value }
}

function carriesExactly(block: Block, masterships: readonly Mastership[]): boolean {
  return (
    masterships.length === block.credentials.length &&
    block.credentials.every(({ grant, certificate }, i) => {
      const credential = masterships[i]?.credential
      return credential?.grant === grant && credential.certificate === certificate
    })
  )
}

function judgeCommit(chain: ChainState, verified: VerifiedBlock): BlockRefusal | null {
  const { tip } = chain
  const commit = verified.block.lastCommit
  if (tip.height === 0) {
    const none = commit === null && verified.block.header.lastCommit === ZERO_HASH
    return none ? null : refuse('commit', 'the first block must not have a certificate of a previous block')
  }
  if (commit === null) return refuse('commit', 'the certificate of the previous block is missing')
  if (commit.height !== tip.height || commit.block !== tip.hash) {
    return refuse('commit', 'lastCommit is not a certificate of the previous block')
  }
  const check = checkCertificate(commit, chain.tokens, verified.mastershipOf)
  if (!check.ok) return refuse('commit', check.why, check.code)
  return verified.certificateVerified ? null : refuse('commit', 'lastCommit has an invalid signature', 'PEER_SIGNATURE')
}

function judgeTransactions(
  chain: ChainState,
  verified: VerifiedBlock,
  reader: Pick<ChainReader, 'transaction'>,
): BlockRefusal | null {
  assert(
    verified.transactions.length === verified.block.transactions.length,
    'a block is checked with all its transactions',
  )
  const seen = new Set<string>()
  for (const signed of verified.transactions) {
    const { id } = signed
    const misfit = misfitIn(chain, verified.block.header.height, signed)
    if (misfit !== null) return refuse('transactions', `${id}: ${misfit.why}`)
    if (seen.has(id)) return refuse('transactions', `${id} is in the block twice`)
    if (reader.transaction(id) !== null) return refuse('transactions', `${id} was executed before`)
    seen.add(id)
  }
  return null
}
