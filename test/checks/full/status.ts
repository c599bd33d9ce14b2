/** Compares the remembered results with the present tree. */
import type { Part } from '../sections.ts'
import type { ToolName } from '../tools.ts'
import { expectedSeconds, readAttempts, stateOf, type UnitState } from './results.ts'
import type { Tree } from './tree.ts'

/** What has one result: a test file, or a command. */
export interface Unit {
  readonly name: string
  readonly part: string
  readonly isCommand: boolean
  readonly needs: readonly ToolName[]
}

export interface UnitStatus extends Unit {
  readonly key: string
  readonly state: UnitState
  readonly expectedSeconds: number
  readonly failedTest: string | undefined
}

/** Tests in the process or in workerd, without a network of nodes. Two of them run at a time, as vitest would run them. */
const LIGHT = /^test\/(unit|contract|worker)\//
export const LIGHT_LANES = 2
const UNTRACKED_SHOWN = 10
const GUESSED_SECONDS = { light: 20, other: 120 }

export function isLight({ name }: Unit): boolean {
  return LIGHT.test(name)
}

export function unitsOf(parts: readonly Part[]): readonly Unit[] {
  return parts.flatMap(({ name: part, needs = [], commands = [], files = [] }) =>
    [...commands, ...files].map((name) => ({ name, part, needs, isCommand: commands.includes(name) })),
  )
}

export function statusOf(units: readonly Unit[], tree: Tree, root: string): readonly UnitStatus[] {
  const byUnit = Map.groupBy(readAttempts(root), ({ unit }) => unit)
  return units.map((unit) => {
    const [key, attempts] = [tree.keyOf(unit.name), byUnit.get(unit.name) ?? []]
    const failedTest = attempts.findLast((one) => one.key === key && one.outcome === 'failed')?.test
    const seconds = expectedSeconds(attempts, key, isLight(unit) ? GUESSED_SECONDS.light : GUESSED_SECONDS.other)
    return { ...unit, key, state: stateOf(attempts, key), expectedSeconds: seconds, failedTest }
  })
}

export function isGreen(status: readonly UnitStatus[]): boolean {
  return status.length > 0 && status.every(({ state }) => state === 'passed')
}

/** A line for each part that is not green, for each failed or flaky unit, and for the whole tree. */
export function describeStatus(status: readonly UnitStatus[], tree: Tree): string {
  const parts = [...Map.groupBy(status, ({ part }) => part)].filter(([, units]) => !isGreen(units))
  const bad = status.filter(({ state }) => state === 'failed' || state === 'flaky')
  const flaky =
    'A flaky unit has both failed and passed on the same code. Fix the cause: another run cannot make it green.'
  return [
    ...parts.map(([part, units]) => `${part.padEnd(12)}${countsOf(units)}`),
    ...bad.map(
      ({ state, name, failedTest }) => `${state}: ${name}${failedTest === undefined ? '' : ` > ${failedTest}`}`,
    ),
    ...(bad.some(({ state }) => state === 'flaky') ? [flaky] : []),
    ...(tree.untracked.length === 0
      ? []
      : [`not in git, but part of this tree: ${tree.untracked.slice(0, UNTRACKED_SHOWN).join(', ')}`]),
    `product ${tree.product.slice(0, 6)}, seed ${tree.seed}: ${countsOf(status)}; ${isGreen(status) ? 'green' : 'NOT green'}`,
  ].join('\n')
}

function countsOf(units: readonly UnitStatus[]): string {
  const having = (wanted: UnitState) => units.filter(({ state }) => state === wanted)
  const seconds = having('to run').reduce((all, one) => all + one.expectedSeconds / (isLight(one) ? LIGHT_LANES : 1), 0)
  const counts = (['failed', 'flaky', 'to run'] as const).map((state) => `${having(state).length} ${state}`)
  const time = seconds === 0 ? '' : ` (about ${Math.ceil(seconds / 60)} min)`
  return `${having('passed').length} of ${units.length} passed, ${counts.join(', ')}${time}`
}
