/** Inputs, state and outputs of the audit (NW4, NW5, RG6). */

import type { ClusterId, Epoch, Generation, Hash, Height, Instant, NodeId, Round } from '../../../base/ids.ts'
import type { Step } from '../../../base/step.ts'
import type { AuditPolicy, ErrorKind } from '../../../formats/genesis/audit-policy.ts'
import type { MemberList } from '../../../formats/members/member-list.ts'
import type { OrderView } from '../../../formats/registry-view.ts'

/** A master and its token. */
export interface Reporter {
  readonly cluster: ClusterId
  readonly generation: Generation
  readonly epoch: Epoch
  readonly node: NodeId
}

/** A master's report for one height: the hash of its block, and the hash of the result after it. */
export interface ResultEntry {
  readonly height: Height
  /** Null, like `result`, when the master's chain differs from the network's, so that it cannot execute the decided block (GU4). */
  readonly block: Hash | null
  readonly result: Hash | null
}

/**
 * The heights `from` to `to`, inclusive, that were decided before the reporter had received a vote of this cluster for them. The token is the one
 * that the cluster's master had at the time: a report may come long after the height, and must not count against the next master.
 */
export interface MissedRun {
  readonly cluster: ClusterId
  readonly generation: Generation
  readonly epoch: Epoch
  readonly from: Height
  readonly to: Height
}

/** How long ago the reporter last received a vote or proposal of a cluster, in ms. Null: never since its process started. */
export interface HeardEntry {
  readonly cluster: ClusterId
  readonly forMs: number | null
}

/** Identifies a vote or proposal. A cluster may sign only one message for each. */
export interface ConsensusAct {
  readonly height: Height
  readonly round: Round
  readonly type: 'proposal' | 'prevote' | 'precommit'
}

/** The driver verifies signatures, certificates and grants before a step, and accepts reports only from current masters. */
export type AuditInput =
  /** The master with the highest token that the directory knows for its cluster. */
  | { readonly kind: 'master'; readonly by: Reporter; readonly recovering: boolean }
  /** After a restart and the present masters: the last stored counter of each cluster. */
  | { readonly kind: 'stored'; readonly counters: readonly StoredCounter[] }
  /** The list with all changes that the directory has verified. A list without a further change is ignored. */
  | { readonly kind: 'members'; readonly members: MemberList }
  /** Up to `LIMITS.resultsPerReport` heights. A repeat changes nothing. */
  | {
      readonly kind: 'report'
      readonly by: Reporter
      readonly results: readonly ResultEntry[]
      /** For the heights in `results`; up to `LIMITS.missedRuns`. */
      readonly missed: readonly MissedRun[]
      readonly heard: readonly HeardEntry[]
    }
  /** Two different signed messages of one cluster for the same act. They prove the error by themselves, no matter who sends them. */
  | {
      readonly kind: 'evidence'
      readonly act: ConsensusAct
      readonly first: { readonly by: Reporter; readonly value: Hash | null }
      readonly second: { readonly by: Reporter; readonly value: Hash | null }
    }
  /** A master reports that another master's proposal was invalid. This alone proves nothing. */
  | {
      readonly kind: 'accusation'
      readonly by: Reporter
      readonly against: Reporter
      readonly height: Height
      readonly round: Round
    }
  /** The authority has recorded the order, so it need not be sent again. */
  | { readonly kind: 'orderTaken'; readonly id: string }
  /** The order has ended without a switch: the registry refused it, or an operator resolved it. */
  | { readonly kind: 'orderEnded'; readonly id: string }
  /** The members have changed the policy of the audit, or an owner the `recoverAfter` of its cluster. */
  | { readonly kind: 'policy'; readonly policy: AuditPolicy }
  | { readonly kind: 'tick' }

export interface Report extends ResultEntry {
  readonly by: Reporter
  /** The report's runs of missed votes that include this height. */
  readonly missed: readonly MissedRun[]
  /** The result was found to be wrong and reported as an event, which happens once. */
  readonly found: boolean
}

export interface CountedError {
  readonly at: Instant
  readonly kind: ErrorKind
}

/** The errors of one master under its token. */
export interface Counter {
  readonly by: Reporter
  readonly recovering: boolean
  /** Within the window, oldest first. */
  readonly errors: readonly CountedError[]
  /** Whether the errors have reached the threshold. */
  readonly passed: boolean
  readonly ordered: boolean
  /** The last judged height, and how many heights in a row up to it were decided without this cluster's vote. */
  readonly missed: { readonly height: number; readonly inARow: number }
  /** Acts that were counted as errors, newest last, so that none counts twice. */
  readonly counted: readonly string[]
  /** The accusations of each other cluster against this master, newest last. */
  readonly accused: ReadonlyMap<ClusterId, readonly string[]>
}

/** PL2: what outlasts a restart of the directory. */
export interface StoredCounter extends Pick<Counter, 'by' | 'errors' | 'counted'> {
  /** When this or an earlier master of the cluster last reached the threshold. */
  readonly passedAt?: Instant | undefined
}

/** An order for an authority (RG9). Stored completely, so that the directory can send it again after a restart. */
export interface ActiveOrder {
  readonly by: Reporter
  readonly order: OrderView
  readonly bars: boolean
}

/** A master's last report of when it heard the other clusters. */
export interface Hearsay {
  readonly by: Reporter
  readonly at: Instant
  /** Since when the master has heard no vote of each cluster. `never`: it has heard none since its process started. */
  readonly since: ReadonlyMap<ClusterId, { readonly at: Instant; readonly never: boolean }>
}

export interface AuditState {
  readonly members: MemberList
  readonly policy: AuditPolicy
  /** The newest reports of each cluster by height, at most `LIMITS.auditHeights` per cluster, so that none can displace another's. */
  readonly reports: ReadonlyMap<ClusterId, ReadonlyMap<Height, Report>>
  /** For each cluster whose master is known. */
  readonly counters: ReadonlyMap<ClusterId, Counter>
  /** When each cluster last reached the threshold. Kept for the length of the window, also after a switch. */
  readonly passes: ReadonlyMap<ClusterId, Instant>
  /** Whether the alert about too many suspects was raised. */
  readonly alerted: boolean
  readonly activeOrder: ActiveOrder | null
  /** When the active order was last sent; null: the authority has recorded it. */
  readonly sentAt: Instant | null
  readonly hearsay: ReadonlyMap<ClusterId, Hearsay>
  /** What each authority was last told about the silence of its cluster. */
  readonly told: ReadonlyMap<ClusterId, { readonly at: Instant; readonly silent: boolean }>
}

export interface ForeignSilenceOf {
  readonly reporters: number
  readonly clusters: number
  readonly silentForMs: number
}

/** No second order may be given while one is active. Besides this, only counters are stored (`tallies.ts`). Everything else is reported again. */
export type AuditWrite = { readonly kind: 'activeOrder'; readonly order: ActiveOrder | null }

export type AuditSend =
  /** For the authority of the cluster. Sent again until the authority has recorded it; repeats are idempotent. */
  | { readonly kind: 'order'; readonly cluster: ClusterId; readonly order: OrderView; readonly bars: boolean }
  | ({ readonly kind: 'foreignSilence'; readonly cluster: ClusterId } & ForeignSilenceOf)

/** A master's result differs from the one that more than two thirds of the clusters agree on (NW4). */
export interface ResultMismatch {
  readonly event: 'result-mismatch'
  readonly by: Reporter
  readonly height: Height
  readonly block: Hash | null
  readonly result: Hash | null
  readonly agreed: { readonly block: Hash; readonly result: Hash }
  readonly agreeing: readonly ClusterId[]
}

export type AuditEvent =
  | ResultMismatch
  | ({ readonly event: 'equivocation'; readonly by: Reporter } & ConsensusAct)
  | {
      readonly event: 'invalid-proposal'
      readonly by: Reporter
      readonly height: Height
      readonly round: Round
      readonly accusers: readonly ClusterId[]
    }
  | { readonly event: 'missed-votes'; readonly by: Reporter; readonly upTo: Height; readonly inARow: number }
  | { readonly event: 'threshold-passed'; readonly by: Reporter; readonly why: string }
  /** Raises an alert: more than f clusters are suspect, so the wrong ones cannot be told apart, and no switch is ordered. */
  | { readonly event: 'too-many-suspects'; readonly clusters: readonly ClusterId[] }

export type AuditStep = Step<AuditState, AuditWrite, AuditSend, never, AuditEvent>
