/** The token table: the mastership of each cluster that the chain knows at a height (NW3). */

import { encodeCanonical } from '../../../base/codec/cbor.ts'
import { hashToBytes } from '../../../base/codec/hash-bytes.ts'
import type { Credential } from '../../../base/ids.ts'
import { type ClusterId, compareTokens, type Epoch, type Generation, type Hash, type Token } from '../../../base/ids.ts'
import { failure, type Result, success } from '../../../base/result.ts'
import type { HashFunction } from '../../../base/step.ts'
import { encodeChange } from '../../../formats/members/change-codec.ts'
import { announcedAt, type MemberList, setAt } from '../../../formats/members/member-list.ts'
import type { Mastership } from '../../../formats/statements/types.ts'
import type { TokenEntry } from '../types.ts'

export interface TokenTable {
  /** One entry for each voter of the height, sorted by cluster. The epoch is 0 until a block contains a credential of the cluster. */
  readonly entries: readonly TokenEntry[]
  /** The same for each observer. Blocks name only its recovering tokens: they fence a lost master before the first vote (RC2). */
  readonly observers: readonly TokenEntry[]
  /** The verified masterships for the entries above epoch 0. Certificates are checked with their keys (ID8). */
  readonly masterships: ReadonlyMap<ClusterId, Mastership>
  /** MB4: the hash of the change that the block before has executed. Null at every other height. */
  readonly announces: Hash | null
  readonly hash: Hash
}

/** The table of a height if no block had brought a credential. */
export function emptyTokens(hash: HashFunction, members: MemberList, height: number): TokenTable {
  const { voters, observers } = setAt(members, height)
  return hashed(hash, {
    entries: voters.map(emptyEntry),
    observers: observers.map(emptyEntry),
    masterships: new Map(),
    announces: announcementAt(hash, members, height),
  })
}

/** The table to which the block of a height adds its credentials. @param before the table after the block before it */
export function tokensBefore(hash: HashFunction, before: TokenTable, members: MemberList, height: number): TokenTable {
  const announces = announcementAt(hash, members, height)
  // The members change only after an announcement.
  if (before.announces === null) return announces === null ? before : hashed(hash, { ...before, announces })
  const { voters, observers } = setAt(members, height)
  const seated = (cluster: ClusterId) => entryOf(before, cluster) ?? emptyEntry(cluster)
  const staying = [...before.masterships].filter(([cluster]) => voters.includes(cluster) || observers.includes(cluster))
  return hashed(hash, {
    entries: voters.map(seated),
    observers: observers.map(seated),
    masterships: staying.length === before.masterships.size ? before.masterships : new Map(staying),
    announces,
  })
}

/** Of a voter or an observer. */
export function entryOf({ entries, observers }: TokenTable, cluster: ClusterId): TokenEntry | undefined {
  return entries.find((entry) => entry.cluster === cluster) ?? observers.find((entry) => entry.cluster === cluster)
}

/**
 * Returns the table after a block's masterships. They must be sorted by cluster, and each must raise the token of its cluster. Fails with
 * `LOWER_TOKEN` or `PEER_MALFORMED`.
 */
export function applyMasterships(
  hash: HashFunction,
  table: TokenTable,
  masterships: readonly Mastership[],
): Result<TokenTable> {
  if (masterships.length === 0) return success(table)
  const raised = new Map<ClusterId, TokenEntry>()
  const known = new Map(table.masterships)
  let last: ClusterId | null = null
  for (const mastership of masterships) {
    const { cluster, generation, epoch, recovering } = mastership
    const current = entryFor(table, mastership)
    if (current === undefined) return failure('PEER_MALFORMED', `${cluster} is not a voter at this height`)
    if (last !== null && byName(last, cluster) >= 0) return failure('PEER_MALFORMED', 'credentials are not sorted')
    if (compareTokens(mastership, current) <= 0) return failure('LOWER_TOKEN', `the token of ${cluster} does not rise`)
    raised.set(cluster, { cluster, generation, epoch, recovering })
    known.set(cluster, mastership)
    last = cluster
  }
  const after = (entries: readonly TokenEntry[]) => entries.map((entry) => raised.get(entry.cluster) ?? entry)
  const [entries, observers] = [after(table.entries), after(table.observers)]
  return success(hashed(hash, { ...table, entries, observers, masterships: known }))
}

/** The masterships that a block can add to the table: the highest of each cluster, if above the table, sorted by cluster. */
export function newMasterships(table: TokenTable, known: Iterable<Mastership>): readonly Mastership[] {
  const best = new Map<ClusterId, Mastership>()
  for (const mastership of known) {
    const entry = entryFor(table, mastership)
    const current: Token | undefined = entry && (best.get(mastership.cluster) ?? entry)
    if (current !== undefined && compareTokens(mastership, current) > 0) best.set(mastership.cluster, mastership)
  }
  return [...best.values()].sort((a, b) => byName(a.cluster, b.cluster))
}

/** Sorted by cluster. */
export function credentialsOf({ masterships }: TokenTable): readonly Credential[] {
  return [...masterships.values()].sort((a, b) => byName(a.cluster, b.cluster)).map(({ credential }) => credential)
}

/** The entry that this mastership may raise. */
function entryFor(table: TokenTable, { cluster, recovering }: Mastership): TokenEntry | undefined {
  return recovering ? entryOf(table, cluster) : table.entries.find((entry) => entry.cluster === cluster)
}

function emptyEntry(cluster: ClusterId): TokenEntry {
  return { cluster, generation: 0 as Generation, epoch: 0 as Epoch, recovering: false }
}

function announcementAt(hash: HashFunction, members: MemberList, height: number): Hash | null {
  const executed = announcedAt(members, height)
  return executed && hash(encodeChange(executed))
}

/** The first form serves as long as it can, so that programs which know only genesis verify headers until the voters change. */
function hashed(hash: HashFunction, table: Omit<TokenTable, 'hash'>): TokenTable {
  const { entries, observers, announces } = table
  const row = ({ cluster, generation, epoch, recovering }: TokenEntry) => [cluster, generation, epoch, recovering]
  const named = observers.filter(({ epoch }) => epoch > 0).map(row)
  const form =
    announces === null && named.length === 0
      ? ['baton-tokens/1', entries.map(row)]
      : ['baton-tokens/2', entries.map(row), named, announces && hashToBytes(announces)]
  return { ...table, hash: hash(encodeCanonical(form)) }
}

/** Compares names by code units, which gives the same order on every host. Names are ASCII. */
export function byName(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0
}
