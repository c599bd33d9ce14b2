/** The types of the state that a node keeps about the results of its blocks. */
import type { ClusterId, Hash, Height, Instant, Token } from '../../../base/ids.ts'
import type { Continuation } from '../../../formats/members/continuation.ts'

export interface Verifying {
  /** The tip when the bar became known. */
  readonly since: Height
  readonly saidAt: Instant | null
}

export interface ResultsState {
  /**
   * GU4: `at` is the first height whose certified block does not continue this node's chain. Up to `told`, this node has reported as master
   * that it has no result. `ofResultSince` is set if the blocks agree. Null: no difference is known.
   */
  readonly differing: {
    readonly at: Height
    readonly told: Height
    readonly ofResultSince?: Instant | undefined
  } | null
  /** HI3: what was found damaged in the stored state. */
  readonly damage: string | null
  /** RC5: those that the driver has verified. */
  readonly continuations: readonly Continuation[]
  /** RC5: the first height at which this node has a block that the network has given up. Only a rebuild ends it. Null: none is known. */
  readonly givenUpFrom: Height | null
  /** The result that this cluster's master has announced for a height that this node has not executed yet (GU4). */
  readonly masterResult: { readonly height: Height; readonly result: Hash } | null
  /** This node has another result at `height` than the master of `token`. Null: the last ones were the same. */
  readonly otherThanMaster: { readonly token: Token; readonly height: Height } | null
  /** RG9: set while this node is quarantined and has yet to prove that its results match the network's. */
  readonly verifying: Verifying | null
  /** RG6: when each other cluster was last heard. One that was never heard counts from `leadingSince`. */
  readonly heardAt: ReadonlyMap<ClusterId, Instant>
  readonly leadingSince: Instant
}

export function blankResults(now: Instant): ResultsState {
  return {
    differing: null,
    damage: null,
    continuations: [],
    givenUpFrom: null,
    masterResult: null,
    otherThanMaster: null,
    verifying: null,
    heardAt: new Map(),
    leadingSince: now,
  }
}
