/** Command line changes to a drawn spec. They are used to shrink and replay a failing seed. */

import { faultsTolerated } from '@baton/shared/base/quorum'
import type { PlannedChange } from '../../support/world/plan.ts'
import { FAULT_KINDS, type FaultKind } from '../faults/kinds.ts'
import { drawGivingUpSpec } from '../giving-up/spec.ts'
import { drawRestoringSpec } from '../restoring/spec.ts'
import { drawStayingSpec, staysBroken } from '../staying/spec.ts'
import { drawValidatorSpec } from '../validator/spec.ts'
import { SIGNS_EVERY_MS } from './aim.ts'
import { keepsRecords, withRecords } from './records.ts'
import { changesMembers, drawSpec, type RunSpec, withChanges } from './spec.ts'

const MAJORITIES = 'majorities'
const CHANGES = 'changes'
/** The names in `without` that are no faults. They turn off arbiter nodes (MJ1), and changes of the members. */
export const FEATURES = [MAJORITIES, CHANGES] as const

export interface Overrides extends Pick<Partial<RunSpec>, 'rules' | 'activation' | 'hasRival'> {
  readonly without?: readonly string[]
  /** Only these kinds of faults, much more often than usual, and no lying clusters. For tests that need one rare situation. */
  readonly focus?: readonly FaultKind[] | undefined
  readonly safetyMs?: number
  readonly loadEveryMs?: number
  readonly appendEntries?: number
  readonly commitMs?: number
  readonly blocksKept?: number
  readonly network?: readonly [clusters: number, nodes: number] | undefined
  readonly engines?: boolean
  /** Whether programs keep their logs in the clusters; default: as drawn, but not with `focus`. */
  readonly records?: boolean
  /** Whether the members change; default: as drawn, but not with `focus`. */
  readonly changes?: boolean
  /** Instead of drawn changes. Use it with `focus`, so that no cluster lies. */
  readonly plan?: readonly PlannedChange[]
  readonly traitors?: RunSpec['traitors']
  readonly liveness?: boolean
  readonly real?: boolean
  /** Whether the faults stay; default: as drawn, but only without other overrides. */
  readonly staying?: boolean
  /** Whether the faults that stay are ailments; default: as drawn. */
  readonly ailing?: boolean
  /** The seed gives up blocks, and no other override applies. */
  readonly givingUp?: boolean
  /** The seed has one validator that loses a host. Only `without` and `safetyMs` apply as well. */
  readonly validator?: boolean
  /** The seed restores a registry, and only `records` applies as well. */
  readonly restoring?: boolean
}

export function specOf(seed: number, overrides: Overrides = {}): RunSpec {
  const {
    without = [],
    focus,
    network,
    engines,
    records,
    changes,
    plan,
    staying,
    ailing,
    givingUp,
    validator,
    restoring,
    ...rest
  } = overrides
  if (givingUp === true) return drawGivingUpSpec(seed)
  const hasRecords = records ?? (focus === undefined && keepsRecords(seed))
  const withPrograms = (spec: RunSpec) => (hasRecords ? withRecords(spec) : spec)
  if (restoring === true) return withPrograms(drawRestoringSpec(seed))
  if (validator === true) {
    const spec = drawValidatorSpec(seed)
    return { ...spec, faults: ratesWithout(spec.faults, without), safetyMs: overrides.safetyMs ?? spec.safetyMs }
  }
  if (staying ?? (staysBroken(seed) && Object.keys(overrides).length === 0)) return drawStayingSpec(seed, ailing)
  const drawn = drawSpec(seed)
  const rates =
    focus === undefined ? drawn.faults : Object.fromEntries(focus.map((kind) => [kind, FAULT_KINDS[kind].weight * 6]))
  const faults = ratesWithout(rates, without)
  const { majorities, signsEveryMs, ...others } = drawn
  // The engines must ask for less than a standby can fetch, or none would ever catch up.
  const everyMs = Math.max(SIGNS_EVERY_MS, drawn.jitterMs / drawn.appendEntries)
  const signing = (engines ?? signsEveryMs !== undefined) ? { signsEveryMs: everyMs } : {}
  const arbiters = majorities === undefined || without.includes(MAJORITIES) ? {} : { majorities }
  // The lying clusters were drawn for another network size, so their number is limited to what this one tolerates.
  const size =
    network === undefined
      ? {}
      : {
          clusters: network[0],
          nodes: network[1],
          traitors: drawn.traitors.slice(0, faultsTolerated(network[0])),
        }
  const spec = {
    ...others,
    ...arbiters,
    ...signing,
    ...size,
    ...(focus === undefined ? {} : { traitors: [] }),
    ...rest,
    faults,
  }
  const isChanging = changes ?? (focus === undefined && changesMembers(seed))
  return withPrograms(isChanging && !without.includes(CHANGES) ? withChanges(spec, plan) : spec)
}

function ratesWithout(rates: RunSpec['faults'], without: readonly string[]): RunSpec['faults'] {
  return Object.fromEntries(Object.entries(rates).filter(([kind]) => !without.includes(kind)))
}

/** The command that reproduces the same run. */
export function replayCommand(
  seed: number,
  {
    without = [],
    safetyMs,
    network,
    liveness,
    changes,
    staying,
    ailing,
    givingUp,
    validator,
    restoring,
    records,
  }: Overrides,
): string {
  const parts = [`npm run sim -- --seed ${seed}`]
  if (network !== undefined) parts.push(`--network ${network.join('x')}`)
  if (without.length > 0) parts.push(`--without ${without.join(',')}`)
  if (staying === true) parts.push(ailing === true ? '--ailing' : '--staying')
  if (givingUp === true) parts.push('--giving-up')
  if (validator === true) parts.push('--validator')
  if (restoring === true) parts.push('--restoring')
  if (records === true) parts.push('--records')
  if (changes === true) parts.push('--changes')
  if (safetyMs !== undefined) parts.push(`--safety ${safetyMs}`)
  if (liveness === false) parts.push('--no-liveness')
  return parts.join(' ')
}
