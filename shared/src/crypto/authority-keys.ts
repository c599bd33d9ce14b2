/**
 * Replacing the authority's key (ID1). Genesis cannot change, so the owners of more than two thirds of the clusters sign
 * which keys are valid. A first change lists the old and the new key, a second one retires the old key; in between both
 * are valid. A stolen authority key cannot name a successor.
 */

import type { Genesis, GenesisCluster } from '../genesis.ts'
import { clusterOf } from '../genesis-schema.ts'
import { type ClusterId, compareTokens, type NodeId, type PublicKey, type Token, type UnixMs } from '../ids.ts'
import type { AuthorityKeys, PolicyChange, RetiredKey } from './statement-types.ts'

/**
 * The keys that statements are verified with: genesis, and later changes by its owners. A genesis document is itself a
 * `Trust`. The owner keys of a cluster include replaced ones; the keys of arbiter nodes are only the present ones.
 */
export interface Trust extends Pick<Genesis, 'network' | 'authorityKeys'> {
  readonly clusters: readonly GenesisCluster[]
  /** Keys whose earlier statements stay valid, because the chain and its credentials are kept. Default: none. */
  readonly retired?: readonly RetiredKey[]
  /** Until when replaced owner keys are valid. Default: none was replaced. */
  readonly ownerKeyEnds?: readonly OwnerKeyEnd[]
  /** Replaced keys of arbiter nodes (MJ1), in the order of replacement. Default: none. */
  readonly formerArbiterKeys?: readonly FormerArbiterKey[]
  /** The newest change of each cluster's policy (PO1). Read it with `policyOf`. Default: none. */
  readonly policyChanges?: ReadonlyMap<ClusterId, PolicyChange>
}

/**
 * Applies changes of the authority's keys to `genesis`, which may already include rotated owner keys. `changes` are
 * verified. A change takes effect when the owners of more than two thirds of the clusters have signed the same one and it
 * names every earlier key. The highest number wins.
 */
export function trustAfter(genesis: Trust, changes: readonly AuthorityKeys[]): Trust {
  const votes = new Map<string, { readonly change: AuthorityKeys; readonly owners: Set<string> }>()
  for (const change of changes) {
    const content = contentOf(change)
    const known = votes.get(content) ?? { change, owners: new Set<string>() }
    if (clusterOf(genesis, change.cluster) !== null) known.owners.add(change.cluster)
    votes.set(content, known)
  }
  const agreed = [...votes.values()]
    .filter(({ owners }) => 3 * owners.size > 2 * genesis.clusters.length)
    .map(({ change }) => change)
    .sort((a, b) => a.sequence - b.sequence)
  let trust: Trust = genesis
  for (const { keys, retired } of agreed) {
    const named = new Set<PublicKey>([...keys, ...retired.map(({ key }) => key)])
    const owners = new Set(genesis.clusters.flatMap(({ ownerKeys }) => ownerKeys))
    const complete = knownKeys(trust).every((key) => named.has(key))
    // An authority that owns a cluster could admit nodes (ID4).
    if (complete && ![...named].some((key) => owners.has(key))) trust = { ...trust, authorityKeys: keys, retired }
  }
  return trust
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

function contentOf({ sequence, keys, retired }: AuthorityKeys): string {
  return JSON.stringify([sequence, keys, retired])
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
}
