/** The state of the chain at the tip, on which the next block is validated and executed. */

import { encodeCanonical } from '../../base/codec/cbor.ts'
import { hashToBytes } from '../../base/codec/hash-bytes.ts'
import { HASH_PATTERN, type Hash, type Height, type NetworkId } from '../../base/ids.ts'
import type { HashFunction } from '../../base/step.ts'
import type { MemberList } from '../../formats/members/member-list.ts'
import type { Application } from './application.ts'
import { emptyTokens, type TokenTable } from './blocks/tokens.ts'
import { genesisVotes, type RulesVersion, type RulesVotes } from './execution/rules-votes.ts'
import { createStateTree, DEFAULT_BUCKETS, type StateTree, stateRoot } from './state/state-tree.ts'

/** The parts that are hashed to the result hash of a height, so that each of them can be proven against it. */
export interface ResultParts {
  /** Result hash of the previous height. */
  readonly previous: Hash
  readonly state: Hash
  readonly receipts: Hash
  readonly height: Height
}

export interface ChainTip {
  readonly height: Height
  /** Hash of the block; the genesis hash at height 0. */
  readonly hash: Hash
  readonly time: number
  readonly result: Hash
  readonly parts: ResultParts
}

/**
 * `executeBlock` changes `tree` in place, because copying its 2 MB would cost more than executing the block. So a chain state cannot be used after it
 * was executed on; only the returned one can. `treeVersion` detects a violation.
 */
export interface ChainState {
  readonly network: NetworkId
  /** Hash of the genesis document. */
  readonly genesis: Hash
  /** Result hash before the first block. */
  readonly genesisResult: Hash
  readonly tip: ChainTip
  /** With the changes that were executed up to the tip. They say who decides the next two heights. */
  readonly members: MemberList
  /** The table after the tip, with which the certificate of the tip is checked. */
  readonly tokens: TokenTable
  /** The table to which the next block adds its credentials. It has the voters of that height. */
  readonly nextTokens: TokenTable
  readonly tree: StateTree
  readonly treeVersion: number
  /** The members' votes on changes of the rules, counted up to the tip. */
  readonly votes: RulesVotes
}

export interface ChainOrigin {
  /** Before any change. Block 1 names its hash of genesis as the previous block. */
  readonly members: MemberList
  readonly application: Application
  /** The version of the rules with which the network begins. Default: 1. */
  readonly rules?: RulesVersion | undefined
  /** Number of buckets of the state tree: a power of 16, and the same on all nodes of a network. */
  readonly buckets?: number
  /** The most leaves of a bucket (LE50). The same on all nodes of a network. */
  readonly splitAbove?: number
}

/** The chain before its first block. */
export function genesisChain(hash: HashFunction, origin: ChainOrigin): ChainState {
  const { members } = origin
  const { network, genesis } = members
  const tree = createStateTree(hash, origin.buckets ?? DEFAULT_BUCKETS, [], origin.splitAbove)
  const layout = encodeCanonical(['baton-state/1', origin.application.snapshot, tree.buckets])
  const parts: ResultParts = {
    previous: genesis,
    state: stateRoot(tree),
    receipts: hash(layout),
    height: 0 as Height,
  }
  const genesisResult = resultHash(hash, parts)
  const tip = { height: parts.height, hash: genesis, time: 0, result: genesisResult, parts }
  const tokens = emptyTokens(hash, members, 1)
  const votes = genesisVotes(members, origin.rules ?? 1)
  return {
    network,
    genesis,
    genesisResult,
    tip,
    members,
    tokens,
    nextTokens: tokens,
    tree,
    treeVersion: tree.version,
    votes,
  }
}

/** Hash over `previous result ‖ state root ‖ receipts root ‖ height`, with its own domain. */
export function resultHash(hash: HashFunction, parts: ResultParts): Hash {
  const { previous, state, receipts, height } = parts
  return hash(
    encodeCanonical(['baton-result/1', hashToBytes(previous), hashToBytes(state), hashToBytes(receipts), height]),
  )
}

/** Checks parts that came from outside: `resultHash` accepts only well-formed ones. */
export function areResultParts({ previous, state, receipts, height }: ResultParts): boolean {
  return [previous, state, receipts].every((part) => HASH_PATTERN.test(part)) && Number.isSafeInteger(height)
}
