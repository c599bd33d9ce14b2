/** BK3: checks every stored entry of the state: against the state tree of the tip, or against the blocks if the chain keeps it outside the tree. */

import { setImmediate as nextIteration } from 'node:timers/promises'
import { sameBytes } from '@baton/shared/base/codec/same-bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height } from '@baton/shared/base/ids'
import { CHANGED_KEY, changedAt, historyKey } from '@baton/shared/core/chain/blocks/token-history'
import {
  CREATOR_PREFIX,
  FOUND_KEY,
  isSelfContained,
  JOINED_KEY,
} from '@baton/shared/core/chain/execution/earlier-records'
import { IDS_PREFIX, idsIn } from '@baton/shared/core/chain/execution/executed-ids'
import {
  encodeVotes,
  genesisVotes,
  loadVotes,
  RULES_KEY,
  type RulesVotes,
  VOTES_KEY,
  votesIn,
} from '@baton/shared/core/chain/execution/rules-votes'
import { changeProofKey } from '@baton/shared/core/chain/proofs/change-proof'
import { AGE_KEY } from '@baton/shared/core/chain/retention/block-age'
import { ARCHIVED_KEY } from '@baton/shared/core/chain/retention/copies'
import { DROPPED_KEY } from '@baton/shared/core/chain/retention/dropping'
import { CheckedRows } from '@baton/shared/core/chain/state/check-rows'
import { HISTORY_KEY } from '@baton/shared/core/chain/state/first-block'
import { createStateTree, DEFAULT_BUCKETS, stateRoot } from '@baton/shared/core/chain/state/state-tree'
import { readRoots, rootsKey, TOKENS_KEY, writeTokens } from '@baton/shared/core/chain/state/stored-chain'
import { storedMembers } from '@baton/shared/core/chain/state/stored-members'
import type { ChainReader } from '@baton/shared/core/chain/store'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { membersOfGenesis } from '@baton/shared/formats/genesis/schema'
import type { StoredFolder } from '../../daemon/store/stored-folder.ts'
import type { CheckedBlocks } from './check-blocks.ts'

/** In between, the process can take a signal. */
const ENTRIES_AT_ONCE = 4_096

/** `changes`: how many proofs of changes of the members were checked. */
type Checked = CheckedBlocks & { readonly changes: number }

export interface CheckedState {
  /** In the state tree. */
  readonly entries: number
  /** Gathered for version 2 of the ledger rules, and not in the tree yet. Nothing proves them. */
  readonly gathered: number
}

/** @throws Error with what is wrong */
export async function checkState(
  stored: StoredFolder,
  genesis: Genesis,
  blocks: Checked,
  progress: (entries: number, all: number) => void,
): Promise<CheckedState> {
  const { chain } = stored
  const rows = await checkTree(stored)
  const { leaves } = rows
  const isOfBlocks = keysOfBlocks(chain.tip(), blocks)
  const isGathering = !isSelfContained({ tip: { height: chain.tip() }, votes: storedVotes(chain, genesis) }, chain)
  let [entries, gathered] = [0, 0]
  for (const [bytes, value] of stored.entries()) {
    const key = Buffer.from(bytes).toString()
    if (isOfBlocks(key) || OWN_KEYS.includes(key)) continue
    const inTree = rows.valueHash(sha256(bytes))
    if (inTree === sha256(value)) progress(++entries, leaves)
    else if (inTree === null && isGathering && isGathered(key)) gathered++
    else throw new Error(`the entry ${JSON.stringify(key)} is not part of the state that the blocks prove`)
    if (key.startsWith(IDS_PREFIX)) checkIds(chain, key, value)
    if ((entries + gathered) % ENTRIES_AT_ONCE === 0) await nextIteration()
  }
  if (entries !== leaves) throw new Error(`${leaves - entries} of the ${leaves} entries of the state are missing`)
  checkTokens(chain, blocks)
  checkVotes(chain, genesis)
  return { entries, gathered }
}

/** Outside the tree. All but the first three only say how far a work in the background has come. */
const OWN_KEYS: readonly string[] = [
  TOKENS_KEY,
  CHANGED_KEY,
  RULES_KEY,
  HISTORY_KEY,
  FOUND_KEY,
  DROPPED_KEY,
  AGE_KEY,
  ARCHIVED_KEY,
]

function isGathered(key: string): boolean {
  return key === JOINED_KEY || key.startsWith(CREATOR_PREFIX) || key.startsWith(IDS_PREFIX)
}

/** Tells the entries that were checked with their blocks. */
function keysOfBlocks(tip: Height, { tokenRows, lacks, changes }: Checked): (key: string) => boolean {
  const rows = new Set([
    ...tokenRows.map(historyKey),
    ...Array.from({ length: changes }, (_, at) => changeProofKey(at + 1)),
  ])
  return (key) => {
    const height = Number(key.slice(key.lastIndexOf('/') + 1)) as Height
    const isChecked = height >= 1 && height <= tip && (lacks === null || height < lacks.from || height >= lacks.to)
    return rows.has(key) || (isChecked && Number.isInteger(height) && key === rootsKey(height))
  }
}

/** The root of the tip proves the hashes of the fixed level, and these prove all rows. */
async function checkTree(stored: StoredFolder): Promise<CheckedRows> {
  const { chain } = stored
  const tree = createStateTree(sha256, DEFAULT_BUCKETS, chain.bucketHashes())
  const root =
    chain.tip() === 0 ? stateRoot(createStateTree(sha256, DEFAULT_BUCKETS)) : readRoots(chain, chain.tip())?.state
  if (stateRoot(tree) !== root) throw new Error('the state tree is not the one of the last block')
  const rows = new CheckedRows(sha256, tree, chain)
  let count = 0
  for (const { bucket, hash, leaves } of stored.treeRows()) {
    const own = rows.accept(bucket, leaves)
    if (own === null || !sameBytes(own, hash))
      throw new Error(`bucket ${bucket} of the state tree does not match its hash`)
    if (++count % ENTRIES_AT_ONCE === 0) await nextIteration()
  }
  if (rows.missing > 0) throw new Error(`${rows.missing} buckets of the state tree are missing`)
  return rows
}

/** A node that lacks a block still refuses its transactions by these rows (LE4). */
function checkIds(chain: ChainReader, key: string, value: Uint8Array): void {
  const height = Number(key.slice(IDS_PREFIX.length))
  const lost = idsIn(value).find((id) => chain.transaction(id)?.height !== height)
  if (lost !== undefined) throw new Error(`transaction ${lost} is not noted as executed at height ${height}`)
}

function checkTokens(chain: ChainReader, { tokens, tokenRows }: CheckedBlocks): void {
  const stored = chain.stateValue(TOKENS_KEY)
  const isSame =
    stored === null || tokens === null ? !tokens?.masterships.size : sameBytes(stored, writeTokens(tokens).value)
  if (!isSame || changedAt(chain) !== (tokenRows.at(-1) ?? 0)) {
    throw new Error('the stored token table is not the one of the last block')
  }
}

/** From version 2 of the ledger rules on the tree has the votes. Before, they are counted again. */
function checkVotes(chain: ChainReader, genesis: Genesis): void {
  const tip = chain.tip()
  const inTree = chain.stateValue(VOTES_KEY)
  const uncounted = { ...chain, stateValue: (key: string) => (key === RULES_KEY ? null : chain.stateValue(key)) }
  const proven = inTree === null ? storedVotes(uncounted, genesis) : votesIn(inTree, tip).votes
  if (!sameBytes(encodeVotes(tip, storedVotes(chain, genesis)), encodeVotes(tip, proven))) {
    throw new Error('the stored votes on ledger rules are not those of the blocks')
  }
}

function storedVotes(chain: ChainReader, genesis: Genesis): RulesVotes {
  const members = storedMembers(sha256, membersOfGenesis(sha256, genesis), chain)
  return loadVotes(sha256, genesisVotes(members, genesis.rules ?? 1), members, chain)
}
