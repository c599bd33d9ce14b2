/**
 * RT6, RT7, AR1: decides which blocks a node must keep, whatever its retention says. The daemon and the simulator both run this code. No simulated
 * peer fetches earlier blocks, so only unit tests cover `neededByPeers`.
 */

import type { ClusterId, Instant, NodeId } from '../../../base/ids.ts'
import { faultsTolerated } from '../../../base/quorum.ts'
import type { Keeping } from '../../../formats/peer-messages.ts'
import { dropsLastCopy, firstWithoutCopy, lastingIn } from './copies.ts'
import { atStake } from './inventory.ts'

export interface CopyTerms {
  /** The blocks that this node has now. */
  readonly own: () => Keeping
  /** False for a node that drops no blocks, or that may drop their last copy. */
  readonly needsCopy: boolean
  /** The time in which the peers report a block, also after a start. */
  readonly reportMs: number
  /** How long the report of a peer counts after its link has closed. */
  readonly rememberMs: number
  /** Missing: no peer lies. */
  readonly members?: () => { readonly own: ClusterId; readonly voters: readonly ClusterId[] }
}

export interface PeerReport {
  readonly keeping: Keeping
  readonly cluster: ClusterId
  /** When the link closed; null while it is open. */
  readonly lostAt: Instant | null
}

/** What one process knows of the blocks that its peers keep or archive. */
export class KnownCopies {
  readonly #terms: CopyTerms
  readonly #reports = new Map<NodeId, PeerReport>()
  readonly #startedAt: Instant
  /** When the first block of this node last had a lasting copy, or the process started. */
  #copiedAt: Instant

  constructor(terms: CopyTerms, now: Instant) {
    this.#terms = terms
    this.#startedAt = this.#copiedAt = now
  }

  get reports(): ReadonlyMap<NodeId, PeerReport> {
    return this.#reports
  }

  get others(): readonly Keeping[] {
    return [...this.#reports.values()].map(({ keeping }) => keeping)
  }

  /** Whether the peers have had the time to report since the start. */
  hasHeard(now: Instant): boolean {
    return now - this.#startedAt >= this.#terms.reportMs
  }

  record(peer: NodeId, cluster: ClusterId, keeping: Keeping): void {
    this.#reports.set(peer, { keeping, cluster, lostAt: null })
  }

  linkClosed(peer: NodeId, now: Instant): void {
    const report = this.#reports.get(peer)
    if (report?.lostAt === null) this.#reports.set(peer, { ...report, lostAt: now })
  }

  forgetLostPeers(now: Instant): void {
    for (const [peer, { lostAt }] of this.#reports) {
      if (lostAt !== null && now - lostAt > this.#terms.rememberMs) this.#reports.delete(peer)
    }
  }

  /** Infinite if the blocks may go without a copy. */
  firstWithoutCopy(): number {
    return this.#terms.needsCopy ? firstWithoutCopy(this.#terms.own(), this.#believed()) : Number.POSITIVE_INFINITY
  }

  /** BK9: from this block up to the first one of this node, each has a lasting copy that counts as in RT6. */
  keptFrom(): number {
    const own = this.#terms.own()
    const from = (reports: readonly Keeping[]) =>
      (atStake({ from: 1, to: own.first - 1 }, [own, ...reports].flatMap(lastingIn)).at(-1)?.to ?? 0) + 1
    return from(this.#believed((reports) => -from(reports)))
  }

  /** Notes whether the first block has a lasting copy now. Returns true if it has had none for `reportMs`, which raises the alert. */
  checkLastCopy(now: Instant): boolean {
    if (!this.#terms.needsCopy || !dropsLastCopy(this.#terms.own(), this.#believed())) this.#copiedAt = now
    return now - this.#copiedAt >= this.#terms.reportMs
  }

  /** No peer can prove that it will keep a block. So the reports of the own cluster count, and those of the voter that f other voters match or exceed. */
  #believed(reach = (reports: readonly Keeping[]) => this.#reachAhead(reports)): readonly Keeping[] {
    const members = this.#terms.members?.()
    if (members === undefined) return this.others
    const byCluster = Map.groupBy(this.#reports.values(), ({ cluster }) => cluster)
    const reportsOf = (cluster: ClusterId) => byCluster.get(cluster)?.map(({ keeping }) => keeping) ?? []
    const ranked = members.voters
      .filter((cluster) => cluster !== members.own)
      .map(reportsOf)
      .sort((a, b) => reach(b) - reach(a))
    return [...reportsOf(members.own), ...(ranked[faultsTolerated(members.voters.length)] ?? [])]
  }

  #reachAhead(reports: readonly Keeping[]): number {
    const own = this.#terms.own()
    return dropsLastCopy(own, reports) ? 0 : firstWithoutCopy(own, reports)
  }
}

/** Each bound is the first block that must stay for one reason, or infinite. */
export interface BlockNeeds {
  /** The last block of the tables. A peer takes the state of that block. */
  readonly flushed: number
  /** AR1. */
  readonly unarchived: number
  /** RT7: the first block after a state that a peer is taking. */
  readonly neededByPeers: number
  /** RT6. */
  readonly firstWithoutCopy: number
  readonly isDiskShort: boolean
}

/** The `needed` of `dropStep`. A short disk ends only the wait for a peer, which can take a later state. */
export function firstNeeded({ flushed, unarchived, neededByPeers, firstWithoutCopy, isDiskShort }: BlockNeeds): number {
  const forItself = Math.min(flushed, unarchived)
  return Math.min(forItself, firstWithoutCopy, isDiskShort ? Number.POSITIVE_INFINITY : neededByPeers)
}
