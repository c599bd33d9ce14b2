/** Executes a decided block, and returns its receipts, its result hash and everything that must be stored. */

import { assert } from '../../../base/assert.ts'
import type { Hash } from '../../../base/ids.ts'
import { finish, type LongWork } from '../../../base/long-work.ts'
import { merkleRoot } from '../../../base/merkle/merkle.ts'
import type { HashFunction } from '../../../base/step.ts'
import type { ExecutedChange } from '../../../formats/members/change.ts'
import { announcedAt } from '../../../formats/members/member-list.ts'
import type { Mastership } from '../../../formats/statements/types.ts'
import { writeTokenHistory } from '../blocks/token-history.ts'
import { applyMasterships, credentialsOf, type TokenTable, tokensBefore } from '../blocks/tokens.ts'
import { type ChainState, type ResultParts, resultHash } from '../chain.ts'
import { encodeHeader } from '../codec/block-header.ts'
import { decodeReceipt, encodeReceipt } from '../codec/receipt.ts'
import { chainInvariants } from '../invariants.ts'
import { encodeChangeProof, writeChangeProof } from '../proofs/change-proof.ts'
import type { RowReader } from '../state/branch.ts'
import { checkedRows, checkInTree } from '../state/checked-state.ts'
import { changingState, openedAt, stateRoot } from '../state/state-tree.ts'
import { writeRoots, writeTokens } from '../state/stored-chain.ts'
import { damaged } from '../state/stored-field.ts'
import type { ChainReader, LedgerWrite } from '../store.ts'
import { type Block, memberActionOf, type Receipt, type SignedTransaction } from '../types.ts'
import { BlockState } from './block-state.ts'
import { earlierRecords } from './earlier-records.ts'
import { checkedExecution, type Execution, executeTransaction, type Run } from './execute-transaction.ts'
import { expiredRows, idChanges, repeatedReceipt } from './executed-ids.ts'
import { MemberChanges } from './member-actions.ts'
import { BOUND, type MaybeBounded } from './module-bound.ts'
import { beginOf, countVotes, rulesAt, voteChanges, votesAfterChange, writeVotes } from './rules-votes.ts'

const READS_IN_A_STEP = 64

/** A decided block that continues the chain (`continuesChain`). */
export interface DecidedBlock {
  readonly block: Block
  /** The transactions as `openTransactions` returned them. */
  readonly transactions: readonly SignedTransaction[]
  /** The verified masterships of `block.credentials`, one for each. */
  readonly masterships: readonly Mastership[]
  /** The encoded certificate that decided it. */
  readonly certificate: Uint8Array
  /** From `Trial.runsOf`. */
  readonly tried?: readonly (Run | null)[]
  /** What that trial has read of the stored state. */
  readonly triedReads?: Entries | undefined
}

export interface ExecuteContext {
  readonly hash: HashFunction
  /** Must see the writes of all earlier blocks. */
  readonly reader: ChainReader
  /** That of this height (`nextApplication`). */
  readonly application: MaybeBounded
}

export interface ExecutedBlock {
  /** The chain state after the block. The one that was passed in must not be used again. */
  readonly chain: ChainState
  /** Must be stored together, before the next block is executed. */
  readonly writes: readonly LedgerWrite[]
  /** In the order of the transactions. */
  readonly receipts: readonly Receipt[]
  readonly result: Hash
  /** Only with a module. */
  readonly trace?: BlockTrace | undefined
}

/** LE55: what is needed if the nodes turn out to have different results. */
export interface BlockTrace {
  /** The values that the block has overwritten in the state tree. */
  readonly before: readonly (readonly [key: string, value: Uint8Array | null])[]
  readonly runs: readonly (Execution & Partial<Pick<Run, 'writes'>>)[]
}

interface Executions {
  readonly runs: BlockTrace['runs']
  readonly receipts: readonly Receipt[]
  readonly encoded: readonly Uint8Array[]
  readonly writes: readonly LedgerWrite[]
  /** The transactions without the repeated ones. */
  readonly executed: readonly SignedTransaction[]
}

/** `executingBlock` without a pause. */
export function executeBlock(chain: ChainState, decided: DecidedBlock, context: ExecuteContext): ExecutedBlock {
  return finish(executingBlock(chain, decided, context))
}

/**
 * Deterministic. Throws only when this node fails: because of its store (`STORAGE_*`) or a programming error. `chain` stays as it is until after the last
 * pause.
 */
export function* executingBlock(
  chain: ChainState,
  decided: DecidedBlock,
  context: ExecuteContext,
): LongWork<ExecutedBlock> {
  const { block, certificate } = decided
  const { header } = block
  const { hash, reader } = context
  assert(chain.treeVersion === chain.tree.version, 'a block was already executed on this chain state')
  assert(header.height === chain.tip.height + 1 && header.previous === chain.tip.hash, 'the block continues the chain')
  assert(decided.transactions.length === block.transactions.length, 'a block is executed with its transactions')
  const tokens = applyMasterships(hash, chain.nextTokens, decided.masterships)
  assert(tokens.ok && tokens.value.hash === header.tokens, 'the masterships of a decided block match its header')

  const rules = rulesAt(chain.votes, header.height)
  const earlier = earlierRecords(chain, hash, reader)
  const state = new BlockState(reader, chain, earlier.found)
  const changing = new MemberChanges(hash, chain, reader, rules >= 4)
  const executions = yield* executeAll(decided, rules, { state, changing }, context)
  const { members, modules } = changing
  const counted = countVotes(
    modules === null ? chain.votes : { ...chain.votes, modules },
    tokens.value.entries.length,
    header.height,
    decided.transactions,
    (index) => executions.receipts[index]!,
  )
  const announced = announcedAt(members, header.height)
  const votes = announced === null ? counted : votesAfterChange(counted, members, header.height)
  const changes = new Map([...earlier.joining, ...state.changes(), ...changing.entries()])
  if (rules >= 2) {
    const own = [
      ...idChanges(header.height, executions.executed, reader),
      ...voteChanges(chain.votes, votes, header.height),
    ]
    for (const [key, value] of own) changes.set(key, value)
  }
  const trace = context.application[BOUND] && {
    before: yield* valuesBefore(changes.keys(), earlier.joining, reader),
    runs: executions.runs,
  }
  const receiptsRoot = merkleRoot(hash, executions.encoded)
  const opened = openedAt(chain.tree, beginOf(chain.votes, 4), header.height)
  const rows = checkedRows(hash, reader)
  const reads = decided.triedReads === undefined ? state.reads() : new Map([...decided.triedReads, ...state.reads()])
  yield* checkReads(hash, chain, reads, changes, rows)
  const buckets = yield* changingState(hash, chain.tree, changes, rows, opened, reads)
  const parts: ResultParts = {
    previous: chain.tip.result,
    state: stateRoot(chain.tree),
    receipts: receiptsRoot,
    height: header.height,
  }
  const result = resultHash(hash, parts)
  const writes: LedgerWrite[] = [...executions.writes, ...expiredRows(header.height, reader)]
  for (const [key, value] of earlier.found) writes.push({ kind: 'state', key, value })
  for (const [key, value] of changes) {
    if (value !== earlier.joining.get(key)) writes.push({ kind: 'state', key, value })
  }
  for (const bucket of buckets) writes.push(bucket)
  writes.push(writeRoots(parts))
  if (tokens.value.masterships !== chain.tokens.masterships) {
    writes.push(writeTokens(tokens.value), ...writeTokenHistory(tokens.value, header.height, reader))
  }
  if (announced !== null) writes.push(proofWrite(announced, decided, tokens.value))
  writes.push({ kind: 'block', height: header.height, hash: block.hash, bytes: block.bytes, certificate, result })
  writes.push(...writeVotes(chain.votes, votes, header.height))

  const tip = { height: header.height, hash: block.hash, time: header.time, result, parts }
  const nextTokens = tokensBefore(hash, tokens.value, members, header.height + 1)
  const next = { ...chain, tip, members, tokens: tokens.value, nextTokens, treeVersion: chain.tree.version, votes }
  const broken = chainInvariants(chain, next)
  assert(broken.length === 0, `after block ${header.height}: ${broken.join(', ')}`)
  return { chain: next, writes, receipts: executions.receipts, result, trace }
}

/** HI3: checks the entries that a block has read and not changed, also those that it has found absent. `changeLeaves` checks the others. */
function* checkReads(
  hash: HashFunction,
  { tree }: ChainState,
  reads: Entries,
  changes: Entries,
  rows: RowReader,
): LongWork<void> {
  for (const [key, value] of reads) {
    if (changes.has(key)) continue
    checkInTree(hash, tree, rows, key, value)
    yield
  }
}

type Entries = ReadonlyMap<string, Uint8Array | null>

/** @param joining entries that were stored, and not yet in the tree */
function* valuesBefore(
  keys: Iterable<string>,
  joining: ReadonlyMap<string, unknown>,
  reader: ChainReader,
): LongWork<BlockTrace['before']> {
  const before: [string, Uint8Array | null][] = []
  for (const key of keys) {
    if (before.push([key, joining.has(key) ? null : reader.stateValue(key)]) % READS_IN_A_STEP === 0) yield
  }
  return before
}

function proofWrite(executed: ExecutedChange, { block, certificate }: DecidedBlock, tokens: TokenTable): LedgerWrite {
  const announcement = { header: encodeHeader(block.header), certificate, credentials: credentialsOf(tokens) }
  return writeChangeProof(executed.change.number, encodeChangeProof({ executed, announcement }))
}

function* executeAll(
  decided: DecidedBlock,
  rules: number,
  { state, changing }: { readonly state: BlockState; readonly changing: MemberChanges },
  context: ExecuteContext,
): LongWork<Executions> {
  const { height, time } = decided.block.header
  const receipts: Receipt[] = []
  const encoded: Uint8Array[] = []
  const writes: LedgerWrite[] = []
  const executed: SignedTransaction[] = []
  const runs: Execution[] = []
  const first = new Map<Hash, number>()
  let { tried = [] } = decided
  for (const [index, signed] of decided.transactions.entries()) {
    const { id } = signed
    const before = first.get(id)
    const stored = before === undefined ? context.reader.transaction(id)?.receipt : encoded[before]
    if (stored !== undefined) {
      // A transaction executes only once. A repeat changes nothing, which a trial does not know.
      tried = []
      const again = repeatedReceipt(id, height, index)
      const firstReceipt = () => (before === undefined ? storedReceipt(stored) : receipts[before]!)
      receipts.push(rules >= 2 ? again : firstReceipt())
      encoded.push(rules >= 2 ? encodeReceipt(again) : stored)
      continue
    }
    const place = { id, height, index, time, rules }
    const action = memberActionOf(signed.transaction)
    const execution =
      action === null
        ? executeTransaction(signed, place, state, context.application, tried[index])
        : checkedExecution(changing.execute(signed.transaction.sender, action, place), place)
    first.set(id, index)
    executed.push(signed)
    runs.push(execution)
    receipts.push(execution.receipt)
    encoded.push(execution.encoded)
    writes.push({ kind: 'transaction', id, height, index, receipt: execution.encoded })
    yield
  }
  return { receipts, encoded, writes, executed, runs }
}

function storedReceipt(bytes: Uint8Array): Receipt {
  const receipt = decodeReceipt(bytes)
  if (!receipt.ok) throw damaged(`a receipt: ${receipt.why}`)
  return receipt.value
}
