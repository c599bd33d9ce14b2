/** SP2, SP3: the directory as the witness of a split. It hears which masters are stranded, chooses one side, and names the masters that move. */
import { type ClusterId, type Instant, type Ms, type NodeId, type SiteId, sameToken, type Token } from '../../ids.ts'
import { LIMITS } from '../../limits.ts'
import { quorum } from '../ledger/types.ts'
import { bestSide, type Side, type Voter } from './sides.ts'

/** What an authority says of its cluster while the master reports that it is stranded. */
export interface Cut {
  readonly token: Token
  /** A node of the sync set is beyond the cut. */
  readonly partsSyncSet: boolean
  /** The master, unless it could not vote where it is; and the standbys beyond the cut that could take over, best first. */
  readonly voters: readonly Voter[]
}

/** The standby `to` takes over, unless that has not happened within `withinMs`. */
export interface Move {
  readonly token: Token
  readonly to: NodeId
  readonly withinMs: Ms
  readonly why: string
}

/** In memory only. A directory that has started again waits again. */
export interface Witness {
  readonly heard: ReadonlyMap<ClusterId, Heard>
  readonly choice: { readonly side: Side; readonly until: Instant } | null
}

interface Heard {
  readonly cut: Cut
  readonly at: Instant
  /** Since when the cut has parted the sync set; null: it does not. */
  readonly partedSince: Instant | null
}

export interface KnownMaster extends Token {
  readonly cluster: ClusterId
  readonly node: NodeId
  readonly recovering: boolean
}

export interface WitnessContext {
  readonly now: Instant
  /** In the order of genesis. */
  readonly clusters: readonly ClusterId[]
  readonly masters: readonly KnownMaster[]
  readonly preferredSite: SiteId | null
}

export const NEW_WITNESS: Witness = { heard: new Map(), choice: null }

/** Takes in what the authority of `cluster` says; null: its master is no longer stranded. The answer is that cluster's move, if it must make one. */
export function hearCut(
  before: Witness,
  cluster: ClusterId,
  cut: Cut | null,
  context: WitnessContext,
): { readonly witness: Witness; readonly move: Move | null } {
  const { now, clusters, preferredSite } = context
  const heard = heardNow(before.heard, cluster, cut, context)
  const since = heard.get(cluster)?.partedSince ?? null
  if (cut === null || since === null || now - since < LIMITS.splitWaitMs) {
    return { witness: { ...before, heard }, move: null }
  }
  // Moves of two choices could cross, and leave half of the masters on each side. So the moves of one have ended before the next is made.
  let { choice } = before
  if (choice === null || now >= choice.until + LIMITS.splitLateMs) {
    const side = bestSide(votersOf(heard, context), quorum(clusters.length), preferredSite)
    choice = side && { side, until: (now + LIMITS.splitMoveMs) as Instant }
  }
  const witness = { heard, choice }
  const chosen = choice?.side.find((voter) => voter.cluster === cluster)
  const moves = cut.voters.some(({ node, isMaster }) => node === chosen?.node && !isMaster)
  if (choice === null || chosen === undefined || !moves || now >= choice.until) return { witness, move: null }
  const withinMs = Math.ceil(choice.until - now) as Ms
  return { witness, move: { token: cut.token, to: chosen.node, withinMs, why: describe(choice.side, clusters.length) } }
}

/** What is old, or was said under another token than that of the known master, is forgotten. */
function heardNow(
  before: Witness['heard'],
  cluster: ClusterId,
  cut: Cut | null,
  { now, masters }: WitnessContext,
): Witness['heard'] {
  const counts = ([of, said]: readonly [ClusterId, Heard]) =>
    now - said.at < LIMITS.splitHeardMs && masters.some((one) => one.cluster === of && sameToken(one, said.cut.token))
  const heard = new Map([...before].filter(counts))
  if (cut === null) heard.delete(cluster)
  else {
    const partedSince = cut.partsSyncSet ? (heard.get(cluster)?.partedSince ?? now) : null
    heard.set(cluster, { cut, at: now, partedSince })
  }
  return new Map([...heard].filter(counts))
}

/** A master that is not said to be stranded reaches a quorum, and stays where it is (SP3). A recovering master does not vote. */
function votersOf(heard: Witness['heard'], { clusters, masters }: WitnessContext): readonly Voter[] {
  return clusters.flatMap((cluster): readonly Voter[] => {
    const master = masters.find((one) => one.cluster === cluster)
    if (master === undefined || master.recovering) return []
    return heard.get(cluster)?.cut.voters ?? [{ cluster, node: master.node, site: null, isMaster: true, links: null }]
  })
}

/** Names few sites, because the sentence is sent to nodes, which limit its length. */
function describe(side: Side, clusters: number): string {
  const sites = [...new Set(side.flatMap(({ site }) => site ?? []))].sort()
  const named = `${sites.slice(0, 3).join(', ')}${sites.length > 3 ? ' and others' : ''}`
  return `the network is split, and ${side.length} of ${clusters} clusters can vote at ${sites.length > 1 ? 'the sites' : 'site'} ${named}`
}
