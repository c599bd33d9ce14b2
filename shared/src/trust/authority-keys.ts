/**
 * Replacing the authority's key (ID1). Genesis cannot change, so the owners of more than two thirds of the clusters sign
 * which keys are valid. A first change lists the old and the new key, a second one retires the old key; in between both
 * are valid. A stolen authority key cannot name a successor.
 */

import { type ClusterId, compareTokens, type NodeId, type PublicKey, type Token, type UnixMs } from '../base/ids.ts'
import type { Genesis, GenesisCluster } from '../formats/genesis/genesis.ts'
import type { Continuation } from '../formats/members/continuation.ts'
import { type MemberList, newestSet } from '../formats/members/member-list.ts'
import type { AuthorityKeys, PolicyChange, RetiredKey } from '../formats/statements/types.ts'

/**
 * The keys that statements are verified with: genesis, and later changes by its owners. A genesis document is itself a
 * `Trust`. The owner keys of a cluster include replaced ones; the keys of arbiter nodes are only the present ones.
 */
export interface Trust extends Pick<Genesis, 'network' | 'authorityKeys'> {
  /** All that were ever admitted, because former members prove old blocks. */
  readonly clusters: readonly GenesisCluster[]
  /** Who votes, observes and has left. Default: the clusters vote, and nothing has changed. */
  readonly members?: MemberList
  /** RC5: no block that one of these gives up is valid. Default: none. */
  readonly continuations?: readonly Continuation[]
  /** Keys whose earlier statements stay valid, because the chain and its credentials are kept. Default: none. */
  readonly retired?: readonly RetiredKey[]
  /** Until when replaced owner keys are valid. Default: none was replaced. */
  readonly ownerKeyEnds?: readonly OwnerKeyEnd[]
  /** Replaced keys of arbiter nodes (MJ1), in the order of replacement. Default: none. */
  readonly formerArbiterKeys?: readonly FormerArbiterKey[]
  /** The newest change of each cluster's policy (PO1). Read it with `policyOf`. Default: none. */
  readonly policyChanges?: ReadonlyMap<ClusterId, PolicyChange>
  /** Every change of a policy, also replaced ones. Default: none. */
  readonly policyHistory?: readonly PolicyChange[]
}

/**
 * Applies changes of the authority's keys to `before`, which may already include rotated owner keys. `changes` are
 * verified. A change takes effect when the owners of more than two thirds of the voters have signed the same one and it
 * names every earlier key. The highest number wins. Each change names the set of voters that it is for, so no later change
 * of the members makes it fail or succeed (MB44).
 */
export function trustAfter(before: Trust, changes: readonly AuthorityKeys[]): Trust {
  const votes = new Map<string, { readonly change: AuthorityKeys; readonly owners: Set<string> }>()
  for (const change of changes) {
    const content = contentOf(change)
    const known = votes.get(content) ?? { change, owners: new Set<string>() }
    if (votersFor(before, change).includes(change.cluster)) known.owners.add(change.cluster)
    votes.set(content, known)
  }
  const agreed = [...votes.values()]
    .filter(({ change, owners }) => 3 * owners.size > 2 * votersFor(before, change).length)
    .map(({ change }) => change)
    .sort((a, b) => a.sequence - b.sequence)
  let trust: Trust = before
  for (const { keys, retired, members = 0 } of agreed) {
    const named = new Set<PublicKey>([...keys, ...retired.map(({ key }) => key)])
    const later = keysAfter(before, members)
    const owners = new Set(before.clusters.flatMap(({ ownerKeys }) => ownerKeys.filter((key) => !later.has(key))))
    const complete = knownKeys(trust).every((key) => named.has(key))
    // An authority that owns a cluster could admit nodes (ID4).
    if (complete && ![...named].some((key) => owners.has(key))) trust = { ...trust, authorityKeys: keys, retired }
  }
  return trust
}

/**
 * MB44: why an owner cannot sign this change now, or null. Otherwise a few members of a network that has grown could name a key, as
 * two thirds of an earlier set.
 */
export function whyOutdated(trust: Trust, change: AuthorityKeys): string | null {
  if (trust.members === undefined) return null
  const { number, voters } = newestSet(trust.members)
  if (votersFor(trust, change).join() === voters.join()) return null
  return `it is for the voters after change ${change.members ?? 0} of the members, and others vote after change ${number}: propose it again`
}

/** Empty when the set is not known. */
export function votersFor(
  { clusters, members, continuations = [] }: Trust,
  change: AuthorityKeys,
): readonly ClusterId[] {
  const number = change.members ?? 0
  // RC5: if the set is given up, a retired key must not come back, so the voters that are left stand for it.
  const left = members !== undefined && continuations.length > 0 ? newestSet(members).voters : []
  if (members !== undefined) return members.sets[number]?.voters ?? left
  return number === 0 ? clusters.map(({ cluster }) => cluster) : []
}

/** The owner keys that changes after this one have brought. The ledger knows no notices, so one of them may occur in an earlier notice. */
export function keysAfter({ members }: Trust, number: number): ReadonlySet<PublicKey> {
  const keysIn = (set = members?.sets[number]) => set?.everyone.flatMap(({ ownerKeys }) => ownerKeys) ?? []
  const earlier = keysIn()
  return new Set(keysIn(members && newestSet(members)).filter((key) => !earlier.includes(key)))
}

/** Every key whose statements are valid, including retired ones. */
export function knownKeys({ authorityKeys, retired = [] }: Trust): readonly PublicKey[] {
  return [...authorityKeys, ...retired.map(({ key }) => key)]
}

/** Whether a retired key may have signed a grant of this token: only up to the last token that it granted before it was retired. */
export function retiredMayGrant({ upTo }: RetiredKey, grant: Token & { readonly cluster: string }): boolean {
  const last = upTo.find(({ cluster }) => cluster === grant.cluster)
  return last !== undefined && compareTokens(grant, last) <= 0
}

function contentOf({ sequence, keys, retired, members = 0 }: AuthorityKeys): string {
  return JSON.stringify([sequence, keys, retired, members])
}

/** A replaced key of an arbiter node. */
export interface FormerArbiterKey {
  readonly cluster: ClusterId
  readonly node: NodeId
  readonly key: PublicKey
}

/** A replaced owner key and its end. */
export interface OwnerKeyEnd {
  readonly cluster: ClusterId
  readonly key: PublicKey
  readonly at: UnixMs
  /** MB45: the other members have replaced it, not a rotation. */
  readonly isLost?: true
}
