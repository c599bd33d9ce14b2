import { posix } from 'node:path'
import type { InvariantName } from '../../support/world/invariants/scene.ts'
import type { PlannedChange } from '../../support/world/plan.ts'
import type { FaultKind } from '../faults/kinds.ts'
import type { Patch } from '../jobs/bundle.ts'
import type { RunSpec } from '../run/spec.ts'

/** A deliberate defect of the core. It exists only in a separate bundle of the simulator. */
export interface Mutant {
  readonly name: string
  /** The defect in one sentence. */
  readonly what: string
  readonly patches: readonly Patch[]
  /** For a defect that shows only in a rare situation: every second seed has only these faults, on this network. */
  readonly wants?: Wanted
  /** The defect violates no invariant, but stops the network, so it is looked for in liveness mode. */
  readonly stalls?: boolean
  /** The defect shows only under faults that stay. Every seed has these fields in its spec. */
  readonly staying?: Pick<Partial<RunSpec>, 'strikes' | 'ailments' | 'clusters' | 'nodes' | 'durability'>
  /** A defect of arbiter nodes (MJ1): tried only on networks in which every cluster has them. */
  readonly ofArbiterNodes?: boolean
  /** A defect that shows only when the members change. Every other one is tried without such changes. */
  readonly ofChanges?: boolean
  /** A defect that shows only when blocks are given up. */
  readonly givingUp?: boolean
  /** A defect that shows only in a validator without an operator. */
  readonly validator?: boolean
  /** A defect that shows only where programs keep their logs in the clusters. Every other one is tried without them. */
  readonly records?: boolean
  /** A defect that shows only in the seeds of `restoring`. Every seed has these fields in its spec. */
  readonly restoring?: Partial<RunSpec>
  /** Only this invariant counts as catching it. The run goes on when another one breaks. */
  readonly by?: InvariantName
}

export interface Wanted extends Pick<Partial<RunSpec>, 'rules' | 'activation' | 'hasRival'> {
  readonly focus: readonly FaultKind[]
  readonly network?: readonly [clusters: number, nodes: number]
  /** For faults that last long. */
  readonly safetyMs?: number
  /** A low load, for defects that show only while few blocks are decided. */
  readonly loadEveryMs?: number
  /** The longest commit, for defects that show only while a slow disk writes. */
  readonly commitMs?: number
  /** Few entries in a message, for defects that show only while a part of a log has arrived. */
  readonly appendEntries?: number
  /** For defects that show only while nodes drop old blocks. */
  readonly blocksKept?: number
  /** For defects that show only with foreign engines, or only without. */
  readonly engines?: boolean
  /** For defects that show only after certain changes of the members. */
  readonly plan?: readonly PlannedChange[]
}

export function mutant(
  name: string,
  what: string,
  file: string,
  find: string,
  replace: string,
  wants?: Wanted,
): Mutant {
  const patches = [{ file: posix.join('shared/src/core', file), find, replace }]
  return wants === undefined ? { name, what, patches } : { name, what, patches, wants }
}

/**
 * No defect: an arbiter that does not know how long the log of a restarted node was, as after a restore. No guarantee rests on that length (EL6), but
 * it hides most defects that need a shorter log.
 */
export const LENGTH_UNKNOWN: Patch = {
  file: 'shared/src/core/mastership/registry/eligibility/electable.ts',
  find: 'if (claim.durableIndex >= seen.durableIndex) return null',
  replace: 'if (claim.restarted === true || claim.durableIndex >= seen.durableIndex) return null',
}

export function withLengthUnknown(defect: Mutant): Mutant {
  return { ...defect, patches: [...defect.patches, LENGTH_UNKNOWN] }
}
