/** PL2 to PL4: the errors that an arbiter has counted against the nodes of its cluster, and what it remembers of masters that failed. */
import type { Epoch, NodeId, UnixMs } from '../base/ids.ts'

/**
 * What a standby holds against its master:
 * - `late-votes`: its votes reach the other members late.
 * - `missed-votes`: its votes do not arrive.
 * - `behind`: it does not follow the chain.
 * - `result-mismatch`: it computes another result than the others.
 * - `not-serving`: its API does not answer.
 */
export const DELIVERY_ERRORS = ['late-votes', 'missed-votes', 'behind', 'result-mismatch', 'not-serving'] as const
export type DeliveryError = (typeof DELIVERY_ERRORS)[number]

export interface Tally {
  /** By kind. The list of kinds is open. */
  readonly counts: Readonly<Record<string, number>>
  /** The sum of the counts, each times its weight. */
  readonly score: number
  readonly threshold: number
}

/** The errors of one mastership, from one source. */
export interface NodeErrors extends Tally {
  readonly node: NodeId
  readonly epoch: Epoch
  /** `members`: the directory has found them in the reports of all masters (NW5). */
  readonly from: 'standby' | 'members'
  /** The last error in words; empty for `members`, whose events have the evidence. */
  readonly why: string
  /** When the last one was recorded, and when all are forgotten. */
  readonly at: UnixMs
  readonly until: UnixMs
}

/** How badly a master does. 0: well. 1: its votes are only late. 2: any other error. */
export type Severity = 0 | 1 | 2

/** A node that was to be replaced because of its errors. */
export interface Failure {
  readonly node: NodeId
  /** The count that caused the switch, and its last error. */
  readonly why: string
  readonly severity: Severity
  /** How often it has failed, each time within six hours of the last wait. */
  readonly times: number
  readonly at: UnixMs
  /** Before then it replaces only a master that does worse, or has a new fault. */
  readonly retryAt: UnixMs
  readonly until: UnixMs
}

/** What a view of the registry says of them. Both are missing where no view is known. */
export interface ErrorLists {
  readonly errors?: readonly NodeErrors[] | undefined
  readonly failures?: readonly Failure[] | undefined
}

/** An entry lapses without a write, so each reader applies this. */
export function inForce<Entry extends { readonly until: UnixMs }>(
  entries: readonly Entry[] | undefined,
  wallClock: number,
): readonly Entry[] {
  return entries?.filter(({ until }) => wallClock < until) ?? []
}

/** The failure for which this node must still wait. A wall clock that was set back makes no node wait. */
export function waitOf({ failures }: ErrorLists, node: NodeId, wallClock: number): Failure | undefined {
  return failures?.find((one) => one.node === node && one.at <= wallClock && wallClock < one.retryAt)
}

/** In the year 9999. */
export const UNTIL_CLEARED = 253_402_214_400_000 as UnixMs

/** PL4: the node has failed again, in a trial. It replaces no healthy master until an operator clears it. */
export function hasFailedTrial({ until }: Failure): boolean {
  return until === UNTIL_CLEARED
}

/** The errors with which the master of this epoch has reached the threshold of its standbys. */
export function dueErrors({ errors }: ErrorLists, epoch: number, wallClock: number): NodeErrors | undefined {
  return inForce(errors, wallClock).find(
    (one) => one.epoch === epoch && one.from === 'standby' && one.score >= one.threshold,
  )
}

/** The lists without the entries that have lapsed. */
export function listsAt({ errors, failures }: ErrorLists, wallClock: number): ErrorLists {
  return errors === undefined ? {} : { errors: inForce(errors, wallClock), failures: inForce(failures, wallClock) }
}

/** The samples of a gauge by node and kind. */
export function errorSamples({ errors = [] }: ErrorLists) {
  return errors.flatMap(({ node, from, counts }) =>
    Object.entries(counts).map(([kind, value]) => ({ value, labels: { node, from, kind } })),
  )
}

/** For example `2 × late-votes, 1 × behind (3 of 3)`. */
export function describeTally({ counts, score, threshold }: Tally): string {
  const kinds = Object.entries(counts).map(([kind, count]) => `${count} × ${kind}`)
  return `${kinds.join(', ')} (${score} of ${threshold})`
}

export function describeErrors(errors: Tally & Pick<NodeErrors, 'why'>): string {
  return errors.why === '' ? describeTally(errors) : `${describeTally(errors)}: ${errors.why}`
}
