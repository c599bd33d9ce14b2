/** The text of `.ci/full --status`, which a release also publishes. */
import { endOf, type Results, type UnitState } from './results.ts'
import { isGreen, isLight, LIGHT_LANES, titleOf, type UnitStatus } from './status.ts'
import type { Tree } from './tree.ts'

const UNTRACKED_SHOWN = 10
const FLAKY =
  'A flaky unit has both failed and passed on the same code. Fix the cause: another run cannot make it green.'

export function describeStatus(status: readonly UnitStatus[], tree: Tree, results: Results): string {
  const parts = [...Map.groupBy(status, ({ part }) => part)].filter(([, units]) => !isGreen(units))
  const bad = status.filter(({ state }) => state === 'failed' || state === 'flaky')
  const untracked = tree.checkout.untracked.slice(0, UNTRACKED_SHOWN)
  const green = status.some(({ state }) => state === 'carried') ? 'green with carried results' : 'green'
  return [
    ...describeCommits(status),
    ...status
      .filter(({ isFailedSeed }) => isFailedSeed)
      .map((unit) => `has failed before, and always runs: ${titleOf(unit)}`),
    ...describeEdits(status, tree, results),
    ...describeLateFix(status),
    ...parts.map(([part, units]) => `${part.padEnd(12)}${countsOf(units)}`),
    ...bad.map((unit) => `${unit.state}: ${withTest(titleOf(unit), unit.failedTest)}`),
    ...(bad.some(({ state }) => state === 'flaky') ? [FLAKY] : []),
    ...(untracked.length === 0 ? [] : [`not in git, but part of this tree: ${untracked.join(', ')}`]),
    `version ${tree.version}, commit ${tree.checkout.commit}: ${countsOf(status)}; ${isGreen(status) ? green : 'NOT green'}`,
  ].join('\n')
}

function describeCommits(status: readonly UnitStatus[]): string[] {
  const originOf = ({ state, pass }: UnitStatus) =>
    state === 'carried'
      ? `carried from commit ${pass?.commit}, NOT run on the present code`
      : `passed at commit ${pass?.commit ?? 'unknown'}, on the same code`
  const good = status.filter((unit) => isGreen([unit]))
  return [...Map.groupBy(good, originOf)].map(([origin, units]) => `${origin}: ${namesOf(units, status)}`)
}

/** The failures of this version that may have ended without a fix of the product. */
function describeEdits(status: readonly UnitStatus[], tree: Tree, { attempts }: Results): Set<string> {
  const failures = attempts.filter(({ outcome, version }) => outcome === 'failed' && version === tree.version)
  const lines = failures.flatMap((failure) => {
    const what = `${withTest(failure.unit, failure.test)}, failed at ${failure.commit}`
    const units = status.filter(({ name }) => name === failure.unit)
    if (units.length === 0) return `ended by removing or renaming its test: ${what}`
    // After an edit was taken back, the pass is older than the failure.
    const pass = endOf(failure, attempts) ?? (isGreen(units) ? units[0]!.pass : undefined)
    if (pass === undefined || (pass.tests === failure.tests && pass.product !== failure.product)) return []
    const edited = pass.product === failure.product ? 'its test alone' : 'its test and the product'
    return `ended by an edit of ${edited}: ${what}, passed at ${pass.commit}`
  })
  return new Set(lines)
}

function describeLateFix(status: readonly UnitStatus[]): string[] {
  if (isGreen(status) || !status.some(({ mayBeCarried }) => mayBeCarried)) return []
  const open = status.filter((unit) => !isGreen([unit]))
  const [waiting, needed] = [open.filter((unit) => unit.mayBeCarried), open.filter((unit) => !unit.mayBeCarried)]
  const withManual = waiting.filter((unit) => unit.usesManual && !isLight(unit))
  const choices = new Set((withManual.length > 0 ? withManual : waiting).map(({ part }) => part))
  return [
    'This version has been green. A late fix needs .ci/run and the parts that it touches; the other results are then carried.',
    ...(needed.length === 0 ? [] : [`must run: ${namesOf(needed, status)}`]),
    ...(choices.size === 0 ? [] : [`must run at least one of: ${[...choices].join(', ')}`]),
  ]
}

/** The name of a part stands for all of its units. */
function namesOf(units: readonly UnitStatus[], all: readonly UnitStatus[]): string {
  return [...Map.groupBy(units, ({ part }) => part)]
    .flatMap(([part, some]) =>
      some.length === all.filter((one) => one.part === part).length ? part : some.map(titleOf),
    )
    .join(', ')
}

function withTest(unit: string, test: string | undefined): string {
  return test === undefined ? unit : `${unit} > ${test}`
}

function countsOf(units: readonly UnitStatus[]): string {
  const having = (wanted: UnitState) => units.filter(({ state }) => state === wanted)
  const seconds = having('to run').reduce((all, one) => all + one.expectedSeconds / (isLight(one) ? LIGHT_LANES : 1), 0)
  const counts = (['failed', 'flaky', 'to run'] as const).map((state) => `${having(state).length} ${state}`)
  const time = seconds === 0 ? '' : ` (about ${Math.ceil(seconds / 60)} min)`
  const carried = having('carried').length === 0 ? '' : `${having('carried').length} carried, `
  return `${having('passed').length} of ${units.length} passed, ${carried}${counts.join(', ')}${time}`
}
