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
  const near = voters.map((anchor) => votingTogether(around(anchor, voters), quorum)).filter((side) => side.length > 0)
  const sides = (near.length > 0 ? near : searchSide(voters, quorum)).map((side) => withMasters(side, voters))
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

/** A master stays if it is linked with all that its standby on this side is linked with. */
function withMasters(side: Side, voters: readonly Voter[]): Side {
  return side.reduce((chosen, voter) => {
    const master = voters.find(({ cluster, isMaster }) => isMaster && cluster === voter.cluster)
    const others = chosen.filter((other) => other !== voter && areLinked(voter, other))
    const stays = master !== undefined && others.every((other) => areLinked(master, other))
    return stays ? chosen.map((one) => (one === voter ? master : one)) : chosen
  }, side)
}

/** The search is exponential at worst. It tries all placements of seven members with three nodes each in fewer steps. */
const SEARCH_STEPS = 30_000

/** For links that are broken here and there: the first quorum whose voters are all linked with each other, or none. */
function searchSide(voters: readonly Voter[], quorum: number): readonly Side[] {
  const clusters = [...Map.groupBy(voters, ({ cluster }) => cluster).values()]
  let steps = 0
  const search = (chosen: Side, left: readonly (readonly Voter[])[]): Side | null => {
    const [next, ...rest] = left
    if (chosen.length + left.length < quorum || ++steps > SEARCH_STEPS) return null
    if (next === undefined) return chosen
    for (const voter of next) {
      const linked = rest.map((nodes) => nodes.filter((other) => areLinked(voter, other)))
      const side = search(
        [...chosen, voter],
        linked.filter((nodes) => nodes.length > 0),
      )
      if (side !== null) return side
    }
    return search(chosen, rest)
  }
  const side = search([], clusters)
  return side === null ? [] : [side]
}
