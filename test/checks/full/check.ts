/** `.ci/full`: its options, and its answer. */
import { existsSync } from 'node:fs'
import { join, posix } from 'node:path'
import { parseArgs } from 'node:util'
import { type LockAddress, lockMachine } from '../lock.ts'
import { countOf } from '../outcome.ts'
import { checkEnvironment } from '../run-tests.ts'
import type { Part } from '../sections.ts'
import { describeStatus } from './report.ts'
import { type Attempt, DamagedResults, readResults, writeResults } from './results.ts'
import { runUnits } from './run-units.ts'
import { haveAllPassed, isGreen, statusOf, type Unit, unitsOf } from './status.ts'
import { Tree } from './tree.ts'

export interface Project {
  readonly root: string
  readonly parts: readonly Part[]
  readonly unitMsMax: number
  readonly lock?: LockAddress
}

const USAGE = `Usage: .ci/full [--minutes N] [PART or TEST FILE …]   runs what has no result for this tree
       .ci/full --status [PART or TEST FILE …]        runs nothing`

class Refusal extends Error {}

/** @returns the exit status: 0 if all selected units have passed, 1 if not, 2 for a refusal */
export async function checkFull(args: readonly string[], project: Project): Promise<number> {
  try {
    return (await passes(args, project)) ? 0 : 1
  } catch (error) {
    if (!(error instanceof Refusal || error instanceof DamagedResults)) throw error
    console.error(error.message)
    return 2
  }
}

async function passes(args: readonly string[], { root, parts, unitMsMax, lock }: Project): Promise<boolean> {
  if (args.includes('--help')) {
    console.log(USAGE)
    return true
  }
  if (!existsSync(join(root, '.git')))
    throw new Refusal(`${root} is no clone: .ci/full asks git which files belong to the project`)
  const all = unitsOf(parts)
  const { status, minutes, names } = readOptions(args)
  const isSelected = select(all, names)
  const read = () => {
    const [tree, results] = [new Tree(root), readResults(root)]
    return { tree, results, units: statusOf(all, tree, results) }
  }
  const report = ({ tree, results, units } = read()): boolean => {
    console.log(describeStatus(units, tree, results))
    if (names.length === 0) return isGreen(units)
    const passed = haveAllPassed(units.filter(isSelected))
    console.log(`${names.join(', ')}: ${passed ? 'all passed' : 'not all passed'}`)
    return passed
  }
  if (status) return report()

  const { BATON_SEED, BATON_RELEASE } = process.env
  if (BATON_SEED !== undefined && !/^[1-9]\d{0,8}$/.test(BATON_SEED))
    throw new Refusal(`BATON_SEED=${BATON_SEED}: must be a whole number from 1, of at most nine digits`)
  const isRegular = BATON_SEED === undefined && BATON_RELEASE === undefined
  const deadline = performance.now() + minutes * 60_000
  if (!(await lockMachine('.ci/full', minutes * 60_000, lock))) {
    console.log('nothing has run: the other run did not end within --minutes')
    return isRegular && report()
  }
  const { tree, units } = read()
  const due = units
    .filter(isSelected)
    .filter(({ state, isFailedSeed }) => (isRegular ? state !== 'passed' && state !== 'flaky' : !isFailedSeed))
    .map((unit) => (BATON_SEED !== undefined && unit.isRandom ? { ...unit, seed: Number(BATON_SEED) } : unit))
  const remembers = ({ outcome, seed }: Attempt) =>
    isRegular || (BATON_RELEASE === undefined && outcome === 'failed' && seed !== undefined)
  const run = { root, env: checkEnvironment(root), all, due, deadline, unitMsMax, remembers }
  const { outcome, finished } = await runUnits(run, tree)
  console.log(`\n${countOf(outcome)}`)
  if (!isRegular) {
    console.log(
      `${finished} of ${due.length} units ran. BATON_SEED records only a failed seed, and BATON_RELEASE nothing.`,
    )
    return finished === due.length && outcome.failures.length === 0
  }
  const after = read()
  const { version } = after.tree
  if (haveAllPassed(after.units) && (finished > 0 || after.results.green?.green !== version))
    writeResults(root, { ...after.results, green: { green: version, at: Date.now() } })
  return report(after)
}

function readOptions(args: readonly string[]): { status: boolean; minutes: number; names: readonly string[] } {
  const options = { status: { type: 'boolean', default: false }, minutes: { type: 'string' } } as const
  try {
    const { values, positionals } = parseArgs({ args: [...args], options, allowPositionals: true })
    const minutes = Number(values.minutes ?? Infinity)
    if (!(minutes > 0)) throw new Error(`--minutes ${values.minutes}: must be a number above 0`)
    return { status: values.status, minutes, names: positionals.map((name) => posix.normalize(name)) }
  } catch (error) {
    throw new Refusal(`${(error as Error).message}\n\n${USAGE}`)
  }
}

function select(all: readonly Unit[], names: readonly string[]): (unit: Unit) => boolean {
  const unknown = names.find((name) => !all.some((unit) => unit.part === name || unit.name === name))
  if (unknown !== undefined) {
    const parts = [...new Set(all.map(({ part }) => part))].join(', ')
    throw new Refusal(`.ci/full has no part or test file ${unknown}. Its parts are: ${parts}`)
  }
  return ({ part, name }) => names.length === 0 || names.includes(part) || names.includes(name)
}
