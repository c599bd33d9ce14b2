/** The chain's own entries in a node's store, and how a starting node loads the chain from them. */

import { encodeCanonical } from '../../../base/codec/cbor.ts'
import type { FieldReader } from '../../../base/codec/field-reader.ts'
import { hashToBytes } from '../../../base/codec/hash-bytes.ts'
import type { Epoch, Generation, Hash, Height, PublicKey } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import type { HashFunction } from '../../../base/step.ts'
import type { Mastership } from '../../../formats/statements/types.ts'
import { applyMasterships, byName, emptyTokens, type TokenTable, tokensBefore } from '../blocks/tokens.ts'
import { type ChainOrigin, type ChainState, genesisChain, type ResultParts, resultHash } from '../chain.ts'
import { decodeStoredBlock } from '../codec/block.ts'
import { loadVotes } from '../execution/rules-votes.ts'
import type { ChainReader, LedgerWrite } from '../store.ts'
import { SYSTEM_PREFIX } from '../types.ts'
import { createStateTree, stateRoot } from './state-tree.ts'
import { damaged, storedField } from './stored-field.ts'
import { storedMembers } from './stored-members.ts'

export const TOKENS_KEY = `${SYSTEM_PREFIX}tokens`
const PUBLIC_KEY_CHARACTERS = 43

/**
 * Loads the chain from the node's disk. Recomputes the state root from the stored buckets and compares it with the stored result. Throws
 * `STORAGE_DAMAGED` (a `BatonError`) when they differ.
 */
export function loadChain(hash: HashFunction, origin: ChainOrigin, reader: ChainReader): ChainState {
  const start = genesisChain(hash, origin)
  const height = reader.tip()
  if (height === 0) return start
  const stored = reader.block(height)
  if (stored === null) throw damaged(`no block at the tip, height ${height}`)
  const block = decodeStoredBlock(hash, stored.bytes)
  if (!block.ok) throw damaged(`block ${height}: ${block.why}`)
  const tree = createStateTree(hash, start.tree.buckets, reader.bucketHashes(), start.tree.splitAbove)
  const parts = readResultParts(reader, start.genesisResult, height)
  if (parts.state !== stateRoot(tree)) throw damaged(`the state at height ${height} is not the one that was executed`)
  if (resultHash(hash, parts) !== stored.result) throw damaged(`the result of height ${height} is not its parts' hash`)
  const members = storedMembers(hash, start.members, reader)
  const tokens = readTokens(hash, emptyTokens(hash, members, height), reader)
  if (tokens.hash !== block.value.header.tokens) throw damaged(`the token table is not the one of block ${height}`)
  const tip = { height, hash: stored.hash, time: block.value.header.time, result: stored.result, parts }
  const votes = loadVotes(hash, start.votes, members, reader)
  const nextTokens = tokensBefore(hash, tokens, members, height + 1)
  return { ...start, tip, members, tokens, nextTokens, tree, treeVersion: tree.version, votes }
}

/** The parts of the result hash of an executed height above 0. Throws `STORAGE_DAMAGED`. */
export function readResultParts(
  reader: Pick<ChainReader, 'stateValue' | 'block'>,
  genesisResult: Hash,
  height: Height,
): ResultParts {
  const parts = storedResultParts(reader, genesisResult, height)
  if (parts === null) throw damaged(`the result of height ${height} is incomplete`)
  return parts
}

/** Null for a height that this node has not executed, because it took a later state. */
export function storedResultParts(
  reader: Pick<ChainReader, 'stateValue' | 'block'>,
  genesisResult: Hash,
  height: Height,
): ResultParts | null {
  const roots = readRoots(reader, height)
  const previous = height === 1 ? genesisResult : reader.block((height - 1) as Height)?.result
  return roots === null || previous === undefined ? null : { previous, ...roots, height }
}

export function readRoots(
  reader: Pick<ChainReader, 'stateValue'>,
  height: Height,
): Pick<ResultParts, 'state' | 'receipts'> | null {
  return storedField(reader.stateValue(rootsKey(height)), (fields) => ({
    state: fields.hash(),
    receipts: fields.hash(),
  }))
}

export function writeRoots(parts: ResultParts): LedgerWrite {
  const value = encodeCanonical([hashToBytes(parts.state), hashToBytes(parts.receipts)])
  return { kind: 'state', key: rootsKey(parts.height), value }
}

export function writeTokens(table: TokenTable) {
  const rows = [...table.masterships.values()]
    .sort((a, b) => byName(a.cluster, b.cluster))
    .map(({ cluster, generation, epoch, node, key, recovering, credential }) => {
      return [cluster, generation, epoch, node, key, recovering, credential.grant, credential.certificate]
    })
  return { kind: 'state', key: TOKENS_KEY, value: encodeCanonical([rows]) } satisfies LedgerWrite
}

function readTokens(hash: HashFunction, empty: TokenTable, reader: ChainReader): TokenTable {
  const masterships = storedField(reader.stateValue(TOKENS_KEY), (fields) =>
    fields.list(LIMITS.clusters, (item) => item.array(readMastership)),
  )
  const table = applyMasterships(hash, empty, masterships ?? [])
  if (!table.ok) throw damaged(`the token table: ${table.why}`)
  return table.value
}

/** Needs no verification, because only verified masterships are stored. */
function readMastership(fields: FieldReader): Mastership {
  return {
    cluster: fields.cluster(),
    generation: fields.count() as Generation,
    epoch: fields.count() as Epoch,
    node: fields.node(),
    key: fields.text(PUBLIC_KEY_CHARACTERS) as PublicKey,
    recovering: fields.boolean(),
    credential: fields.credential(),
  }
}

export function rootsKey(height: Height): string {
  return `${SYSTEM_PREFIX}roots/${height}`
}
