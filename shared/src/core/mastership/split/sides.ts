/** SP2: the sides of a split network, from the links that its nodes report. */
import type { ClusterId, NodeId, SiteId } from '../../../base/ids.ts'

/** A node that votes for its cluster, or would if it were master. */
export interface Voter {
  readonly cluster: ClusterId
  readonly node: NodeId
  readonly site: SiteId | null
  readonly isMaster: boolean
  /** The nodes with which it has a link. Null: it has reported none as missing. */
  readonly links: readonly NodeId[] | null
}

/** At most one voter of each cluster. Each is linked with a quorum of them, itself included. */
export type Side = readonly Voter[]

type Linkable = Pick<Voter, 'node' | 'links'>

/** Either end can deny a link. So a node that lies changes only its own links. */
export function areLinked(a: Linkable, b: Linkable): boolean {
  return a.node === b.node || (a.links?.includes(b.node) !== false && b.links?.includes(a.node) !== false)
}

/** Those of the voters, one of each cluster, that can decide blocks together. Empty if no quorum can. */
export function votingTogether<One extends Linkable>(voters: readonly One[], quorum: number): readonly One[] {
  const kept = voters.filter((one) => voters.filter((other) => areLinked(one, other)).length >= quorum)
  return kept.length === voters.length ? kept : votingTogether(kept, quorum)
}

/**
 * The side on which the chain should continue; null if none has a quorum. Of several, the one with most voters at the preferred site, then the
 * largest, then the one with most masters, then the one with the master of the earliest cluster.
 *
 * @param voters in the order of admission
 */
export function bestSide(voters: readonly Voter[], quorum: number, preferred: SiteId | null): Side | null {
  const rank = (side: Side): readonly number[] => [
    side.filter(({ site }) => site !== null && site === preferred).length,
    side.length,
    side.filter(({ isMaster }) => isMaster).length,
    -voters.findIndex((voter) => voter.isMaster && side.includes(voter)),
  ]
  const sides = voters.map((anchor) => votingTogether(around(anchor, voters), quorum)).filter((side) => side.length > 0)
  const ranked = sides.map((side) => ({ side, rank: rank(side) }))
  ranked.sort((a, b) => b.rank.map((value, at) => value - a.rank[at]!).find((difference) => difference !== 0) ?? 0)
  return ranked[0]?.side ?? null
}

/** The anchor, and of each other cluster the master if the anchor is linked with it, or else the first such standby. */
function around(anchor: Voter, voters: readonly Voter[]): readonly Voter[] {
  const chosen = new Map([[anchor.cluster, anchor]])
  for (const voter of voters) {
    if (voter.cluster === anchor.cluster || !areLinked(anchor, voter)) continue
    if (voter.isMaster || !chosen.has(voter.cluster)) chosen.set(voter.cluster, voter)
  }
  return [...chosen.values()]
}
