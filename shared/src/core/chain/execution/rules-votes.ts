/**
 * Rules that change at a height (LE19). The members agree on the height with records that every program can execute: `rules/VERSION/CLUSTER` names
 * the first height with that version. Only keys that mint for the cluster have a vote. The count depends on the stored chain alone, so it does not
 * matter when a node was upgraded to a program that counts.
 */

import { encodeCanonical } from '../../../base/codec/cbor.ts'
import { containsText } from '../../../base/codec/contains-text.ts'
import type { FieldReader } from '../../../base/codec/field-reader.ts'
import { publicKeyBytes } from '../../../base/codec/public-key.ts'
import type { ClusterId, Height, PublicKey } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { quorum } from '../../../base/quorum.ts'
import type { HashFunction } from '../../../base/step.ts'
import { ownersOf } from '../../../formats/genesis/genesis.ts'
import { keysOf, type MemberList, setAt, votersAt } from '../../../formats/members/member-list.ts'
import type { ChangedMembers } from '../application.ts'
import { openTransactions } from '../blocks/open-transactions.ts'
import { decodeStoredBlock } from '../codec/block.ts'
import { decodeReceipt } from '../codec/receipt.ts'
import { minterKey, recordKey } from '../state/ledger-keys.ts'
import { damaged, storedField } from '../state/stored-field.ts'
import type { ChainReader, LedgerWrite } from '../store.ts'
import { actionsOf, type Receipt, type SignedTransaction, SYSTEM_PREFIX } from '../types.ts'
import type { ModuleVotes } from './module-votes.ts'
import { encodeModuleVotes, readModuleVotes } from './module-votes.ts'

/** The newest version of the rules that this program executes. */
export const KNOWN_RULES = 4
/** A version that this program executes. */
export type RulesVersion = 1 | 2 | 3 | 4

export const RULES_KEY = `${SYSTEM_PREFIX}rules`
export const VOTES_KEY = `${SYSTEM_PREFIX}votes`
const VERSIONS = [2, 3, 4, 5, 6, 7, 8, 9]
const VOTE = /^rules\/([2-9])\/([^/]+)$/
/** Stands before the votes on modules, because the part before them may be missing too. */
const MODULES_MARK = 'modules'
/** The count is stored this often when nothing changes. A starting node counts the blocks since. */
const STORED_EVERY = 1_024

export interface RulesVotes {
  /** The cluster of each key that mints. */
  readonly minters: ReadonlyMap<PublicKey, ClusterId>
  /** The height that a cluster names, by `VERSION/CLUSTER`. */
  readonly named: ReadonlyMap<string, Height>
  /** The first height of each version on which the members have agreed. Nothing changes it any more. */
  readonly from: ReadonlyMap<number, Height>
  /** The members for the next block. Missing: those of genesis. */
  readonly changed?: ChangedMembers
  /** Missing: no member has voted for a module yet. */
  readonly modules?: ModuleVotes
}

export interface NextRules {
  readonly version: number
  readonly from: Height
}

/** Whether the block after the tip follows rules that this program does not know. Then it takes no part in that height. */
export function isBeyondRules(chain: {
  readonly tip: { readonly height: Height }
  readonly votes: RulesVotes
}): boolean {
  const next = unknownRules(chain.votes)
  return next !== null && chain.tip.height + 1 >= next.from
}

/** @param rules the version with which the network begins */
export function genesisVotes(members: MemberList, rules: RulesVersion): RulesVotes {
  const from = VERSIONS.filter((version) => version <= rules).map((version) => [version, 1 as Height] as const)
  return { minters: ownersOf({ clusters: setAt(members, 1).everyone }), named: new Map(), from: new Map(from) }
}

/** Whether a transaction has only votes on the rules, by a key that has a vote. */
export function isRulesVote({ minters }: Pick<RulesVotes, 'minters'>, { transaction }: SignedTransaction): boolean {
  const isVote = (action: ReturnType<typeof actionsOf>[number]) => action.kind === 'put' && VOTE.test(action.key)
  return minters.has(transaction.sender) && actionsOf(transaction).every(isVote)
}

/** The first height with this version or a later one, which includes it: the members can skip a version. Null: they have agreed on none. */
export function beginOf({ from }: Pick<RulesVotes, 'from'>, version: number): Height | null {
  const heights = [...from].filter(([agreed]) => agreed >= version).map(([, first]) => first)
  return heights.length === 0 ? null : (Math.min(...heights) as Height)
}

/** The version of the rules that is in force at a height. */
export function rulesAt({ from }: Pick<RulesVotes, 'from'>, height: Height): number {
  let rules = 1
  for (const [version, first] of from) if (first <= height && version > rules) rules = version
  return rules
}

/** The first change to rules that this program does not know; null: it can execute the chain as far as the members have agreed. */
export function unknownRules({ from }: RulesVotes): NextRules | null {
  const unknown = [...from].filter(([version]) => version > KNOWN_RULES).sort(([, a], [, b]) => a - b)
  return unknown.length === 0 ? null : { version: unknown[0]![0], from: unknown[0]![1] }
}

/**
 * Returns the same object when the block changes nothing.
 * @param receipts in the order of the transactions. A repeated transaction has the receipt of its first place, and does not count again
 */
export function countVotes(
  votes: RulesVotes,
  clusters: number,
  height: Height,
  transactions: readonly SignedTransaction[],
  receipts: (index: number) => Receipt,
): RulesVotes {
  let { minters, named } = votes
  for (const [index, { transaction }] of transactions.entries()) {
    const { sender } = transaction
    if (!minters.has(sender)) continue
    for (const action of actionsOf(transaction)) {
      const cluster = minters.get(sender)
      if (cluster === undefined || (action.kind !== 'put' && action.kind !== 'replace-minter')) continue
      const receipt = receipts(index)
      if (!receipt.ok || receipt.height !== height || receipt.index !== index) break
      if (action.kind === 'replace-minter') {
        minters = new Map([...minters].filter(([key]) => key !== sender)).set(action.to, cluster)
      } else {
        const [, version, of] = VOTE.exec(action.key) ?? []
        if (version === undefined || of !== cluster) continue
        const others = new Map([...named].filter(([name]) => name !== `${version}/${cluster}`))
        const wanted = heightIn(action.value)
        named = wanted === null ? others : others.set(`${version}/${cluster}`, wanted)
      }
    }
  }
  if (minters === votes.minters && named === votes.named) return votes
  return { ...votes, minters, named, from: agreed(votes.from, named, clusters, height) }
}

/** MB7: the votes after the block that announces a change. Only the voters of the next height mint, and only their votes count. */
export function votesAfterChange(votes: RulesVotes, members: MemberList, height: Height): RulesVotes {
  const { voters, everyone, number } = setAt(members, height + 1)
  const { what } = members.changes[number - 1]!.change
  const hasNewKeys = what.kind === 'activate' || what.kind === 'replace-owner'
  const renewed = hasNewKeys ? everyone.find(({ cluster }) => cluster === what.cluster) : undefined
  const stays = (cluster: ClusterId) => voters.includes(cluster) && cluster !== renewed?.cluster
  const minters = new Map([...votes.minters].filter(([, cluster]) => stays(cluster)))
  if (renewed?.standing === 'voter') for (const key of keysOf(renewed)) minters.set(key, renewed.cluster)
  const ended = [...(votes.changed?.ended ?? []), ...votes.minters.keys()].filter((key) => !minters.has(key)).sort()
  const named = new Map([...votes.named].filter(([name]) => voters.includes(name.split('/')[1] as ClusterId)))
  const changed = { voters, everyone: everyone.map(({ cluster }) => cluster), ended }
  return { ...votes, minters, named, from: agreed(votes.from, named, voters.length, height), changed }
}

/** Null withdraws the vote. */
function heightIn(text: string): Height | null {
  return /^[1-9]\d{0,14}$/.test(text) ? (Number(text) as Height) : null
}

/** A height counts only before it is reached: a block that was executed under the old rules stays as it is. */
function agreed(
  from: RulesVotes['from'],
  named: RulesVotes['named'],
  clusters: number,
  height: Height,
): RulesVotes['from'] {
  const counts = new Map<string, number>()
  for (const [name, wanted] of named) {
    const candidate = `${name.split('/')[0]} ${wanted}`
    counts.set(candidate, (counts.get(candidate) ?? 0) + 1)
  }
  const found = [...counts]
    .filter(([, count]) => count >= quorum(clusters))
    .map(([candidate]) => candidate.split(' ').map(Number) as [number, Height])
    .filter(([version, wanted]) => wanted > height && !from.has(version))
  return found.length === 0 ? from : new Map([...from, ...found])
}

/** From version 2 of the rules on, the votes are also in the state tree, so that a node without earlier blocks counts on from them. */
export function voteChanges(
  before: RulesVotes,
  votes: RulesVotes,
  height: Height,
): readonly (readonly [key: string, value: Uint8Array])[] {
  return votes === before && beginOf(votes, 2) !== height ? [] : [[VOTES_KEY, encodeVotes(height, votes)]]
}

export function writeVotes(before: RulesVotes, votes: RulesVotes, height: Height): readonly LedgerWrite[] {
  if (votes === before && height % STORED_EVERY !== 0) return []
  return [{ kind: 'state', key: RULES_KEY, value: encodeVotes(height, votes) }]
}

/** Sorted, because a node that has counted everything itself has them in another order than one that has loaded them. */
export function encodeVotes(height: Height, { minters, named, from, changed, modules }: RulesVotes): Uint8Array {
  return encodeCanonical([
    height,
    sorted(minters).map(([key, cluster]) => [publicKeyBytes(key), cluster]),
    sorted(named),
    sorted(from),
    ...(changed === undefined ? [] : [changed.voters, changed.everyone, changed.ended.map(publicKeyBytes)]),
    ...(modules === undefined ? [] : [MODULES_MARK, encodeModuleVotes(modules)]),
  ])
}

function sorted<Key extends string | number, Value>(entries: ReadonlyMap<Key, Value>): readonly [Key, Value][] {
  return [...entries].sort(([a], [b]) => (a < b ? -1 : 1))
}

/**
 * The count at the tip. Programs that do not count leave the stored one as it is, so the blocks since are counted now. After the first upgrade that is
 * the whole chain, but only if it has a vote or a replaced minter. Throws `STORAGE_DAMAGED`.
 */
export function loadVotes(
  hash: HashFunction,
  genesis: RulesVotes,
  members: MemberList,
  reader: ChainReader,
): RulesVotes {
  const stored = storedField(reader.stateValue(RULES_KEY), readStored)
  if (stored === null && !hasVotes(genesis, votersAt(members, 1), reader)) return genesis
  let votes = stored?.votes ?? genesis
  const tip = reader.tip()
  for (let height = (stored?.upTo ?? 0) + 1; height <= tip; height++) {
    votes = countStored(hash, votes, votersAt(members, height).length, height as Height, reader)
  }
  return votes
}

/** The votes as the state has them, and what a node stores that takes this state at `height`. */
export function votesIn(
  entry: Uint8Array,
  height: Height,
): { readonly votes: RulesVotes; readonly write: LedgerWrite } {
  const { votes } = storedField(entry, readStored)!
  return { votes, write: { kind: 'state', key: RULES_KEY, value: encodeVotes(height, votes) } }
}

function readStored(fields: FieldReader): { readonly upTo: Height; readonly votes: RulesVotes } {
  const upTo = fields.height()
  const minters = fields.list(LIMITS.genesisOwnerKeys, (item) =>
    item.array((pair) => [pair.publicKey(), pair.cluster()] as const),
  )
  const named = fields.list(LIMITS.clusters * VERSIONS.length, (item) =>
    item.array((pair) => [pair.text(LIMITS.recordKeyCharacters), pair.height()] as const),
  )
  const from = fields.list(VERSIONS.length, (item) => item.array((pair) => [pair.count(), pair.height()] as const))
  const votes = { minters: new Map(minters), named: new Map(named), from: new Map(from) }
  const changed = fields.isList() ? { changed: readChanged(fields) } : {}
  if (!fields.hasMore()) return { upTo, votes: { ...votes, ...changed } }
  fields.oneOf(MODULES_MARK)
  return { upTo, votes: { ...votes, ...changed, modules: fields.array(readModuleVotes) } }
}

function readChanged(fields: FieldReader): ChangedMembers {
  const names = () => fields.list(LIMITS.clusters, (item) => item.cluster())
  return { voters: names(), everyone: names(), ended: fields.list(LIMITS.cborValues, (item) => item.publicKey()) }
}

function hasVotes({ minters }: RulesVotes, clusters: readonly ClusterId[], reader: ChainReader): boolean {
  const votes = clusters.flatMap((cluster) => VERSIONS.map((version) => recordKey(`rules/${version}/${cluster}`)))
  return [...votes, ...[...minters.keys()].map(minterKey)].some((key) => reader.stateValue(key) !== null)
}

function countStored(
  hash: HashFunction,
  votes: RulesVotes,
  clusters: number,
  height: Height,
  reader: ChainReader,
): RulesVotes {
  const block = reader.block(height)
  if (block === null) throw damaged(`block ${height} is missing`)
  // Almost no block has a vote, and looking for the text takes a small part of the time that decoding takes.
  if (!containsText(block.bytes, 'rules/') && !containsText(block.bytes, 'replace-minter')) return votes
  const decoded = decodeStoredBlock(hash, block.bytes)
  const transactions = decoded.ok ? openTransactions(hash, decoded.value.transactions) : decoded
  if (!transactions.ok) throw damaged(`block ${height}: ${transactions.why}`)
  return countVotes(votes, clusters, height, transactions.value, (index) => {
    const stored = reader.transaction(transactions.value[index]!.id)
    const receipt = stored === null ? null : decodeReceipt(stored.receipt)
    if (receipt?.ok !== true) throw damaged(`a receipt of block ${height}`)
    return receipt.value
  })
}
