/** Command line changes to a drawn spec. They are used to shrink and replay a failing seed. */
import { faultsTolerated } from '@baton/shared/core/ledger/types'
import { FAULT_KINDS, type FaultKind } from '../faults/kinds.ts'
import { SIGNS_EVERY_MS } from './aim.ts'
import { drawSpec, type RunSpec } from './spec.ts'

/** The name in `without` that turns off arbiter nodes (MJ1). */
export const MAJORITIES = 'majorities'

export interface Overrides {
  readonly without?: readonly string[]
  /** Only these kinds of faults, much more often than usual, and no lying clusters. For tests that need one rare situation. */
  readonly focus?: readonly FaultKind[] | undefined
  readonly safetyMs?: number
  readonly loadEveryMs?: number
  readonly appendEntries?: number
  readonly commitMs?: number
  readonly network?: readonly [clusters: number, nodes: number] | undefined
  readonly engines?: boolean
  readonly traitors?: RunSpec['traitors']
  readonly liveness?: boolean
  readonly real?: boolean
}

export function specOf(seed: number, overrides: Overrides = {}): RunSpec {
  const drawn = drawSpec(seed)
  const { without = [], focus, network, engines, ...rest } = overrides
  const rates =
    focus === undefined ? drawn.faults : Object.fromEntries(focus.map((kind) => [kind, FAULT_KINDS[kind].weight * 6]))
  const faults = Object.fromEntries(Object.entries(rates).filter(([kind]) => !without.includes(kind))) as Partial<
    Record<FaultKind, number>
  >
  const { majorities, signsEveryMs, ...others } = drawn
  const signing = (engines ?? signsEveryMs !== undefined) ? { signsEveryMs: SIGNS_EVERY_MS } : {}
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
  return {
    ...others,
    ...arbiters,
    ...signing,
    ...size,
    ...(focus === undefined ? {} : { traitors: [] }),
    ...rest,
    faults,
  }
}

/** The command that reproduces the same run. */
export function replayCommand(seed: number, { without = [], safetyMs, network, liveness }: Overrides): string {
  const parts = [`npm run sim -- --seed ${seed}`]
  if (network !== undefined) parts.push(`--network ${network.join('x')}`)
  if (without.length > 0) parts.push(`--without ${without.join(',')}`)
  if (safetyMs !== undefined) parts.push(`--safety ${safetyMs}`)
  if (liveness === false) parts.push('--no-liveness')
  return parts.join(' ')
}
