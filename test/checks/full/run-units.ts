/** Runs units, and records each result as soon as it is known. */
import { interruptedBy } from '../command.ts'
import { countOf, type Outcome, sum } from '../outcome.ts'
import { clockTime, printFailures, runFiles, runLine, type Setting } from '../run-tests.ts'
import { SEED } from '../sections.ts'
import { install, missingPrograms, type ToolName } from '../tools.ts'
import { type Attempt, recordAttempt } from './results.ts'
import { runSideBySide } from './side-by-side.ts'
import { isLight, LIGHT_LANES, titleOf, type Unit, type UnitStatus } from './status.ts'
import { Tree } from './tree.ts'

export interface FullRun {
  readonly root: string
  readonly env: NodeJS.ProcessEnv
  readonly all: readonly Unit[]
  readonly due: readonly UnitStatus[]
  /** On the clock of `performance.now()`. */
  readonly deadline: number
  /** The time limit of each unit, after which it has failed. */
  readonly unitMsMax: number
  readonly remembers: (attempt: Attempt) => boolean
}

/** A unit starts only if it would also fit when it took this much longer than last time. */
const MARGIN = 1.15

const byTime = (one: UnitStatus, other: UnitStatus) => one.expectedSeconds - other.expectedSeconds

/** Failures run first, and what a late fix may leave out runs last. */
function turnOf({ state, isFailedSeed, mayBeCarried }: UnitStatus): number {
  if (state === 'failed' || isFailedSeed) return 0
  return mayBeCarried ? 2 : 1
}

/** @returns what this run has found, and how many units it has run to their end */
export async function runUnits(run: FullRun, tree: Tree): Promise<{ outcome: Outcome; finished: number }> {
  const outcomes: Outcome[] = []
  const installations = new Map<ToolName, Promise<boolean>>()
  let hasProductChanged = false
  let finished = 0
  const tooLong: UnitStatus[] = []

  /** A tool that cannot be installed fails this run, and says nothing about the unit. */
  const installs = async (tool: ToolName): Promise<boolean> => {
    if (missingPrograms(tool).length === 0) return true
    console.log(`\n── install ${tool}`)
    const outcome = await install(tool)
    outcomes.push(outcome)
    return outcome.failures.length === 0
  }
  const hasTools = async ({ needs }: Unit): Promise<boolean> => {
    for (const tool of needs) {
      if (!installations.has(tool)) installations.set(tool, installs(tool))
      if (!(await installations.get(tool))) return false
    }
    return true
  }
  const fits = (unit: UnitStatus): boolean => {
    const isInTime = performance.now() + unit.expectedSeconds * 1_000 * MARGIN <= run.deadline
    if (!isInTime) tooLong.push(unit)
    return isInTime
  }
  const runAndRecord = async (unit: UnitStatus, shown: boolean): Promise<void> => {
    if (hasProductChanged || interruptedBy() !== null) return
    if (!fits(unit) || !(await hasTools(unit)) || !fits(unit)) return
    const startedAt = Date.now()
    const { outcome, attempt } = await runUnit(unit, run, shown)
    outcomes.push(outcome)
    if (attempt.outcome !== 'unfinished') finished++
    if (!run.remembers(attempt)) return
    const now = new Tree(run.root)
    hasProductChanged = now.product !== tree.product
    const names = run.all.map(({ name }) => name)
    const changed = now.writtenSince(unit.name, startedAt) ?? (now.keyOf(unit.name) === unit.key ? null : 'a file')
    const origin = { commit: now.checkout.commit, version: now.version, product: unit.product, tests: unit.tests }
    if (changed === null) recordAttempt(run.root, { ...attempt, ...origin, at: Date.now() }, names)
    else console.log(`no result for ${unit.name}: ${changed} has changed during this run`)
  }
  const runLane = async (queue: UnitStatus[]): Promise<void> => {
    for (let unit = queue.shift(); unit !== undefined; unit = queue.shift()) await runAndRecord(unit, false)
  }

  const byTurn = Map.groupBy(run.due.toSorted(byTime), turnOf)
  for (const [, units] of [...byTurn].sort(([one], [other]) => one - other)) {
    const light = units.filter(isLight)
    await Promise.all(Array.from({ length: LIGHT_LANES }, () => runLane(light)))
    // The units that take turns come first, so that the others are still there to run beside them.
    const heavy = units.filter((unit) => !isLight(unit))
    await runSideBySide(
      heavy.toSorted((one, other) => Number(!!one.runs) - Number(!!other.runs)),
      runAndRecord,
    )
  }
  const total = sum(outcomes)
  printFailures(total)
  const [shortest] = tooLong.toSorted(byTime)
  if (shortest !== undefined) {
    const time = clockTime(shortest.expectedSeconds)
    console.log(
      `\nnot started for lack of time: ${tooLong.length}. The shortest, ${shortest.name}, takes about ${time}.`,
    )
  }
  if (hasProductChanged) console.log('\nThe product has changed, so this run has stopped.')
  return { outcome: total, finished }
}

/** @param shown prints the output as it comes, which only one unit may do at a time */
async function runUnit(
  unit: UnitStatus,
  run: FullRun,
  shown: boolean,
): Promise<{ outcome: Outcome; attempt: Attempt }> {
  const { name, key, seed } = unit
  const title = titleOf(unit)
  const start = performance.now()
  const setting: Setting = {
    root: run.root,
    env: { ...run.env, BATON_LONG: '1', BATON_SEED: seed?.toString() },
    end: Math.min(run.deadline, start + run.unitMsMax),
    shown,
  }
  if (!isLight(unit)) console.log(`\n── ${title}${shown ? '' : ' starts beside it'}`)
  const ran = unit.isCommand
    ? await runLine(name.replaceAll(SEED, String(seed)), setting)
    : await runFiles([name], setting)
  const seconds = Math.round((performance.now() - start) / 100) / 10
  // Being cut off is a failure only at the unit's own time limit. What had failed before counts in any case.
  const beforeCut = setting.end === run.deadline || interruptedBy() !== null ? ran.beforeCut : null
  if (beforeCut?.failures.length === 0) {
    console.log(
      `── ${title}: ${interruptedBy() === null ? 'not finished within --minutes' : 'interrupted'}, ${clockTime(seconds)}`,
    )
    return { outcome: beforeCut, attempt: { unit: name, key, outcome: 'unfinished', seconds, seed } }
  }
  const outcome = beforeCut ?? ran.outcome
  console.log(`── ${title}: ${countOf(outcome)}, ${clockTime(seconds)}`)
  const [failure] = outcome.failures
  const test = failure?.what.startsWith(`${name} > `) ? failure.what.slice(`${name} > `.length) : undefined
  return { outcome, attempt: { unit: name, key, outcome: failure ? 'failed' : 'passed', seconds, test, seed } }
}
