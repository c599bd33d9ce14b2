/** Builds a proposer's block from the transactions that fit and that validators accept. */

import { assert } from '../../../base/assert.ts'
import type { ClusterId, Height } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import type { LongWork } from '../../../base/long-work.ts'
import type { HashFunction } from '../../../base/step.ts'
import type { Mastership } from '../../../formats/statements/types.ts'
import type { ChainState } from '../chain.ts'
import { type BlockFields, buildBlock } from '../codec/block.ts'
import { encodeCertificate } from '../codec/certificate.ts'
import type { ChainReader } from '../store.ts'
import { type Block, type CommitCertificate, memberActionOf, type SignedTransaction } from '../types.ts'
import { earliestDate, misfitIn } from './fits-chain.ts'
import { applyMasterships, newMasterships } from './tokens.ts'

/** Upper bound for the header and the lengths of the fields. */
const HEAD_BYTES = 1_024
/** Bytes for the length of one transaction. */
const LENGTH_BYTES = 5

export interface ProposalInput {
  readonly proposer: ClusterId
  /** In ms. Raised to `earliestDate` if it is lower. */
  readonly time: number
  /** Verified transactions in the order of the mempool. The block takes them until one does not fit. */
  readonly transactions: Iterable<SignedTransaction>
  /** Asked for each transaction that fits, in the order of the block. Default: all are taken. */
  readonly takes?: ((signed: SignedTransaction) => boolean) | undefined
  /** All verified masterships that the proposer knows. The block takes those with higher tokens than the table (NW3, ID8). */
  readonly masterships: Iterable<Mastership>
  /** A certificate of the tip that passes `checkCertificate`; null at height 0. */
  readonly lastCommit: CommitCertificate | null
}

/** The block with its decoded transactions and masterships, which validation and execution need. */
export interface BlockProposal {
  readonly block: Block
  readonly transactions: readonly SignedTransaction[]
  readonly masterships: readonly Mastership[]
}

export function* buildingProposal(
  chain: ChainState,
  input: ProposalInput,
  context: { readonly hash: HashFunction; readonly reader: Pick<ChainReader, 'transaction'> },
): LongWork<BlockProposal> {
  const { tip } = chain
  assert((input.lastCommit === null) === (tip.height === 0), 'a block has the certificate of the previous one')
  const masterships = newMasterships(chain.nextTokens, input.masterships)
  const tokens = applyMasterships(context.hash, chain.nextTokens, masterships)
  assert(tokens.ok, 'new masterships raise the table')
  const credentials = masterships.map(({ credential }) => credential)
  const { proposer, lastCommit } = input
  const transactions = yield* select(chain, input, context.reader, room(credentials, lastCommit))
  const header: BlockFields['header'] = {
    network: chain.network,
    height: (tip.height + 1) as Height,
    previous: tip.hash,
    time: Math.max(input.time, earliestDate(chain)),
    proposer,
    tokens: tokens.value.hash,
    result: tip.result,
  }
  const bodies = transactions.map(({ bytes }) => bytes)
  const block = buildBlock(context.hash, { header, transactions: bodies, credentials, lastCommit })
  return { block, transactions, masterships }
}

/** The bytes that are left for transactions. */
function room(credentials: BlockFields['credentials'], lastCommit: CommitCertificate | null): number {
  const statements = credentials.reduce(
    (sum, { grant, certificate }) => sum + grant.length + certificate.length + 16,
    0,
  )
  const commit = lastCommit === null ? 0 : encodeCertificate(lastCommit).length
  return LIMITS.blockBytes - HEAD_BYTES - statements - commit
}

function* select(
  chain: ChainState,
  input: ProposalInput,
  reader: Pick<ChainReader, 'transaction'>,
  bytes: number,
): LongWork<readonly SignedTransaction[]> {
  const chosen = new Map<string, SignedTransaction>()
  const height = (chain.tip.height + 1) as Height
  let left = bytes
  for (const signed of input.transactions) {
    if (chosen.size === LIMITS.blockTransactions) break
    const size = signed.bytes.length + LENGTH_BYTES
    if (size > left) break
    const fits = misfitIn(chain, height, signed) === null && !chosen.has(signed.id)
    // MB2: it waits for the next block, when the change before it is in force.
    if (chain.nextTokens.announces !== null && memberActionOf(signed.transaction) !== null) continue
    if (!fits || reader.transaction(signed.id) !== null) continue
    yield
    if (input.takes?.(signed) === false) continue
    chosen.set(signed.id, signed)
    left -= size
  }
  return [...chosen.values()]
}
