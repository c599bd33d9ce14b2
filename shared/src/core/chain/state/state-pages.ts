/** The state of a chain at one height as pages, which a node takes from a peer instead of executing all blocks (LE20). */

import { encodeCanonical } from '../../../base/codec/cbor.ts'
import { decodeFields } from '../../../base/codec/decode-fields.ts'
import { hashToBytes } from '../../../base/codec/hash-bytes.ts'
import type { ClusterId, Hash, Height } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { faultsTolerated } from '../../../base/quorum.ts'
import { failure, type Result, success } from '../../../base/result.ts'
import type { HashFunction } from '../../../base/step.ts'
import { type MemberList, votersAt } from '../../../formats/members/member-list.ts'
import { writeTokenHistory } from '../blocks/token-history.ts'
import type { TokenTable } from '../blocks/tokens.ts'
import { type ResultParts, resultHash } from '../chain.ts'
import { decodeBlock } from '../codec/block.ts'
import { encodeCertificate } from '../codec/certificate.ts'
import { CREATOR_PREFIX, endOf, JOINED_KEY } from '../execution/earlier-records.ts'
import { IDS_PREFIX, idsIn, NO_RECEIPT } from '../execution/executed-ids.ts'
import { VOTES_KEY } from '../execution/rules-votes.ts'
import {
  type DecidedHeader,
  decidedHeader,
  type OpenedHeader,
  readDecidedHeader,
  writeDecidedHeader,
} from '../proofs/decided-header.ts'
import type { ChainReader, LedgerWrite } from '../store.ts'
import type { Block } from '../types.ts'
import { readResultParts, writeRoots, writeTokens } from './stored-chain.ts'
import { MEMBERS_PREFIX } from './stored-members.ts'

/** Where a page goes on, and where the range ends. Keys of the chain that are not in the state tree are left out. */
export const STATE_RANGES: readonly (readonly [after: string, end: string])[] = [
  ['', 'sys/'],
  [CREATOR_PREFIX, endOf(CREATOR_PREFIX)],
  [IDS_PREFIX, endOf(IDS_PREFIX)],
  // A range without its first key: the names below it are free.
  [`${JOINED_KEY.slice(0, -1)}c`, `${JOINED_KEY}!`],
  [MEMBERS_PREFIX, endOf(MEMBERS_PREFIX)],
  [`${VOTES_KEY.slice(0, -1)}r`, `${VOTES_KEY}!`],
  ['sys/\u{10ffff}', '\u{10ffff}\u{10ffff}'],
]

/** What the other pages are checked against, and the two blocks without which a chain cannot go on. */
export interface StateHead {
  /** The encoded blocks of this height and of the one before. */
  readonly block: Uint8Array
  readonly before: Uint8Array
  readonly state: Hash
  readonly receipts: Hash
  readonly proof: DecidedHeader
  /** Proves the result. Null while there is no next block. */
  readonly next: DecidedHeader | null
}

/** Null when the store has no such height, or not the one before. */
export function stateHead(
  hash: HashFunction,
  reader: ChainReader,
  genesisResult: Hash,
  height: Height,
): StateHead | null {
  const [block, before] = [reader.block(height), reader.block((height - 1) as Height)]
  const proof = decidedHeader(hash, reader, height)
  if (block === null || before === null || proof === null) return null
  const { state, receipts } = readResultParts(reader, genesisResult, height)
  const next = decidedHeader(hash, reader, (height + 1) as Height)
  return { block: block.bytes, before: before.bytes, state, receipts, proof, next }
}

export function encodeStateHead({ block, before, state, receipts, proof, next }: StateHead): Uint8Array {
  const headers = [proof, next].map((said) => said && writeDecidedHeader(said))
  return encodeCanonical([block, before, hashToBytes(state), hashToBytes(receipts), ...headers])
}

export function decodeStateHead(page: Uint8Array): Result<StateHead> {
  return decodeFields(page, (fields) => ({
    block: fields.bytes(LIMITS.blockBytes),
    before: fields.bytes(LIMITS.blockBytes),
    state: fields.hash(),
    receipts: fields.hash(),
    proof: fields.array(readDecidedHeader),
    next: fields.nullable(() => fields.array(readDecidedHeader)),
  }))
}

/** A height whose result the network has certified, or enough masters have said (RT8), with its two blocks. */
export interface CertifiedState {
  readonly block: Block
  readonly before: Block
  /** The encoded certificates of both. */
  readonly certificates: readonly [Uint8Array, Uint8Array]
  readonly parts: ResultParts
  readonly result: Hash
}

/** RT8: what a node has at a height. */
export interface SaidResult {
  readonly block: Hash
  readonly result: Hash
}

export function encodeSaidResult({ block, result }: SaidResult): Uint8Array {
  return encodeCanonical([hashToBytes(block), hashToBytes(result)])
}

export function decodeSaidResult(page: Uint8Array): Result<SaidResult> {
  return decodeFields(page, (fields) => ({ block: fields.hash(), result: fields.hash() }))
}

/**
 * Checks that a head belongs together. Never throws, because heads come from outside.
 * @param proof `head.proof`, and `next` `head.next`, both opened and with verified signatures
 */
export function checkStateHead(
  hash: HashFunction,
  head: StateHead,
  proof: OpenedHeader,
  next: OpenedHeader,
): Result<CertifiedState> {
  if (next.header.previous !== proof.hash) return failure('PEER_MALFORMED', 'the blocks do not follow each other')
  const claimed = claimOf(hash, head, proof)
  if (!claimed.ok || claimed.value.result === next.header.result) return claimed
  return failure('PEER_MALFORMED', 'the network has certified another result')
}

/**
 * RT8: the same while no next block certifies the result. Of more than f voters of that block, at least one is correct.
 * @param said by the master of each cluster itself
 */
export function checkLastStateHead(
  hash: HashFunction,
  head: StateHead,
  proof: OpenedHeader,
  members: MemberList,
  said: ReadonlyMap<ClusterId, SaidResult>,
): Result<CertifiedState> {
  const claimed = claimOf(hash, head, proof)
  if (!claimed.ok) return claimed
  const { height } = proof.header
  const voters = votersAt(members, height)
  const agree = (one?: SaidResult) => one?.block === proof.hash && one.result === claimed.value.result
  const [agreeing, needed] = [voters.filter((voter) => agree(said.get(voter))), faultsTolerated(voters.length) + 1]
  // LE55: a correct master is among those too, so the application is not deterministic, and neither result is the network's.
  const differing = voters.filter((voter) => said.get(voter)?.block === proof.hash && !agreeing.includes(voter))
  if (agreeing.length >= needed && differing.length >= needed)
    return failure('PEER_UNEXPECTED', `the masters have different results of block ${height}`)
  if (agreeing.length >= needed) return claimed
  const why = `no block follows block ${height}, and ${agreeing.length} of ${needed} needed masters say the same result`
  return failure('PEER_UNEXPECTED', why)
}

/** The blocks are proven. The result is only what the head says. */
function claimOf(hash: HashFunction, head: StateHead, proof: OpenedHeader): Result<CertifiedState> {
  const [block, before] = [decodeBlock(hash, head.block), decodeBlock(hash, head.before)]
  if (!block.ok) return block
  if (!before.ok) return before
  const { header, lastCommit } = block.value
  const isOne = block.value.hash === proof.hash && header.previous === before.value.hash && lastCommit !== null
  if (!isOne) return failure('PEER_MALFORMED', 'the blocks do not follow each other')
  const parts = { previous: header.result, state: head.state, receipts: head.receipts, height: header.height }
  const result = resultHash(hash, parts)
  const certificates = [head.proof.certificate, encodeCertificate(lastCommit)] as const
  return success({ block: block.value, before: before.value, certificates, parts, result })
}

/** What a node stores besides the entries of the state tree, so that the chain goes on from here. */
export function writesFrom(
  { block, before, certificates, parts, result }: CertifiedState,
  tokens: TokenTable,
): readonly LedgerWrite[] {
  const { height } = parts
  const [certificate, earlier] = certificates
  const nothing = { stateValue: () => null }
  return [
    {
      kind: 'block',
      height: (height - 1) as Height,
      hash: before.hash,
      bytes: before.bytes,
      certificate: earlier,
      result: parts.previous,
    },
    { kind: 'block', height, hash: block.hash, bytes: block.bytes, certificate, result },
    writeRoots(parts),
    writeTokens(tokens),
    ...writeTokenHistory(tokens, height, nothing),
  ]
}

/** The transactions that an entry of the state names, if it names any. Their results are unknown to a node that has not executed them. */
export function executedIn(key: string, value: Uint8Array): readonly LedgerWrite[] {
  if (!key.startsWith(IDS_PREFIX)) return []
  const height = Number(key.slice(IDS_PREFIX.length)) as Height
  return idsIn(value).map((id, index) => ({ kind: 'transaction', id, height, index, receipt: NO_RECEIPT }))
}
