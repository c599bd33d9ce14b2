/** MB1: the one list of members by height, made from genesis and the executed changes. Plain JSON. */

import type { ClusterId, Hash, Height, NetworkId, NodeId, PublicKey, UnixMs } from '../../base/ids.ts'
import type { Genesis, GenesisCluster } from '../genesis/genesis.ts'
import type { Change, ExecutedChange, Motion, NetworkPolicy, Sequel } from './change.ts'

/** A change is in force this many heights after its block. The block in between announces it (MB4). */
export const CHANGE_DELAY = 2
/** ID10. A network that began with earlier rules has statements that name no genesis. */
export const BOUND_SINCE_RULES = 4
const OWNER_KEY_WAIT_MS = 7 * 86_400_000

export type Standing = 'observer' | 'voter' | 'former'

/** `ownerKeys` has the replaced keys too, because they prove old blocks. `policy` is the one with which the member came. */
export interface Member extends GenesisCluster {
  readonly standing: Standing
  /** The first height with this standing. */
  readonly since: Height
  /** Of a promoted observer: the node keys that can say that it has caught up. */
  readonly promotion: { readonly nodeKeys: readonly PublicKey[] } | null
  /** MB8: the key that can replace the member's owner keys in a block with the date `notBefore` or later. */
  readonly claim: { readonly key: PublicKey; readonly windowMs: number; readonly notBefore: UnixMs } | null
  /** MB8, oldest first: `key` has replaced all earlier owner keys, also rotated ones. They admit nodes until `until`. */
  readonly replacements: readonly { readonly key: PublicKey; readonly until: UnixMs }[]
}

/** The members between two changes. */
export interface MemberSet {
  /** Number and hash of the change that made it; 0 and the hash of genesis for the first set. */
  readonly number: number
  readonly hash: Hash
  /** The first height that it decides. */
  readonly from: Height
  /** Everyone who was admitted until then, in that order. */
  readonly everyone: readonly Member[]
  /** Both are sorted. */
  readonly voters: readonly ClusterId[]
  readonly observers: readonly ClusterId[]
  readonly policy: NetworkPolicy
}

export interface MemberList {
  readonly network: NetworkId
  /** Hash of the genesis document. */
  readonly genesis: Hash
  /** ID10: the same hash if all that is signed must name it. Null: the network was founded before version 4 of the rules. */
  readonly boundTo: Hash | null
  /** Those of genesis. No member can have one of them. */
  readonly authorityKeys: readonly PublicKey[]
  /** By number. */
  readonly sets: readonly MemberSet[]
  /** `changes[N - 1]` has made `sets[N]`. */
  readonly changes: readonly ExecutedChange[]
}

export type Founding = Pick<
  Genesis,
  'network' | 'authorityKeys' | 'clusters' | 'heartbeatBlockMs' | 'preferredSite' | 'audit' | 'rules'
>

/** The list before any change. `membersOfGenesis` computes the hash too. */
export function foundingMembers(founding: Founding, genesis: Hash): MemberList {
  const { network, authorityKeys, clusters, heartbeatBlockMs, preferredSite, audit } = founding
  const from = 1 as Height
  const everyone = clusters.map((cluster) => newMember(cluster, 'voter', from))
  const policy = {
    heartbeatBlockMs,
    ...(preferredSite === undefined ? {} : { preferredSite }),
    ...(audit === undefined ? {} : { audit }),
    ownerKeyWaitMs: OWNER_KEY_WAIT_MS,
  }
  const sets = [memberSet({ number: 0, hash: genesis, from, everyone, policy })]
  const boundTo = (founding.rules ?? 1) >= BOUND_SINCE_RULES ? genesis : null
  return { network, genesis, boundTo, authorityKeys, sets, changes: [] }
}

export function newMember(cluster: GenesisCluster, standing: Standing, since: Height): Member {
  return { ...cluster, standing, since, promotion: null, claim: null, replacements: [] }
}

/** Without its standing, for a caller that keeps it while the members change. */
export function asAdmitted({ cluster, ownerKeys, founder, policy, arbiter }: Member): GenesisCluster {
  return { cluster, ownerKeys, founder, policy, ...(arbiter === undefined ? {} : { arbiter }) }
}

export function memberSet(set: Omit<MemberSet, 'voters' | 'observers'>): MemberSet {
  const named = (wanted: Standing) =>
    set.everyone.flatMap(({ cluster, standing }) => (standing === wanted ? [cluster] : [])).sort()
  return { ...set, voters: named('voter'), observers: named('observer') }
}

/** The set that decides a height. The list of a chain is final up to two heights above its tip. */
export function setAt({ sets }: MemberList, height: number): MemberSet {
  return sets.findLast(({ from }) => from <= height) ?? sets[0]!
}

export function votersAt(list: MemberList, height: number): readonly ClusterId[] {
  return setAt(list, height).voters
}

/** MB47: the nodes that genesis or an admission names for a member. */
export function namedNodes({ founder, arbiter }: GenesisCluster, others: readonly NodeId[] = []): readonly NodeId[] {
  return [founder, ...(arbiter?.members ?? []).map(({ node }) => node), ...others]
}

/** MB47: the present member whose admission names this node, or null. */
export function nameHolder(list: MemberList, node: NodeId): ClusterId | null {
  for (const { change } of list.changes) {
    const { what } = change
    if (what.kind !== 'admit' || !namedNodes(what.member, what.nodes).includes(node)) continue
    if (memberIn(newestSet(list), what.member.cluster)?.standing !== 'former') return what.member.cluster
  }
  return null
}

/** Null: the cluster was not admitted until then. */
export function standingAt(list: MemberList, cluster: ClusterId, height: number): Standing | null {
  return memberIn(setAt(list, height), cluster)?.standing ?? null
}

/** It may not be in force yet. */
export function newestSet({ sets }: MemberList): MemberSet {
  return sets.at(-1)!
}

/** Null: the cluster was not admitted until then. */
export function memberIn({ everyone }: Pick<MemberSet, 'everyone'>, cluster: ClusterId): Member | null {
  return everyone.find((member) => member.cluster === cluster) ?? null
}

/** Voters and observers. */
export function presentIn({ everyone }: Pick<MemberSet, 'everyone'>): readonly Member[] {
  return everyone.filter(({ standing }) => standing !== 'former')
}

export function votersIn({ everyone }: Pick<MemberSet, 'everyone'>): readonly Member[] {
  return everyone.filter(({ standing }) => standing === 'voter')
}

/** The owner keys that no change has replaced. */
export function keysOf({ ownerKeys, replacements }: Member): readonly PublicKey[] {
  return replacements.length === 0 ? ownerKeys : [replacements.at(-1)!.key]
}

/** The change that the header of this height announces: the one that was executed in the block before. */
export function announcedAt({ changes }: MemberList, height: number): ExecutedChange | null {
  const last = changes.findLast((executed) => executed.height < height)
  return last?.height === height - 1 ? last : null
}

/** The list of a chain with this tip. */
export function listUpTo(list: MemberList, tip: number): MemberList {
  const changes = list.changes.filter(({ height }) => height <= tip)
  return { ...list, changes, sets: list.sets.slice(0, changes.length + 1) }
}

/** The change with the next number. */
export function nextChange<What extends Motion | Sequel>(list: MemberList, what: What): Change<What> {
  const { number, hash } = newestSet(list)
  return { genesis: list.genesis, number: number + 1, previous: hash, what }
}
