/** Compares the remembered results with the present tree. */
import type { Part } from '../sections.ts'
import type { ToolName } from '../tools.ts'
import { type Attempt, expectedSeconds, type Results, stateOf, type UnitState } from './results.ts'
import type { Inputs, Tree } from './tree.ts'

/** What has one result: a test file, or a command. */
export interface Unit {
  readonly name: string
  readonly part: string
  readonly isCommand: boolean
  readonly needs: readonly ToolName[]
  readonly runs: Part['runs']
}

export interface UnitStatus extends Unit, Inputs {
  /** Only a random unit has one. */
  readonly seed: number | undefined
  /** The seed has failed, and runs in addition to that of the key. */
  readonly isFailedSeed: boolean
  readonly mayBeCarried: boolean
  /** The attempt by which the unit has passed, or may be carried. */
  readonly pass: Attempt | undefined
  readonly state: UnitState
  readonly expectedSeconds: number
  readonly failedTest: string | undefined
}

/** Tests in the process or in workerd, without a network of nodes. Two of them run at a time, as vitest would run them. */
const LIGHT = /^test\/(unit|contract|worker)\//
export const LIGHT_LANES = 2
const GUESSED_SECONDS = { light: 20, other: 120 }
/** From the green run to the commit of a late fix. The present time does not count, so that a release can be built again. */
const CARRIED_MS_MAX = 7 * 24 * 3_600_000

export function isLight({ name }: Unit): boolean {
  return LIGHT.test(name)
}

export function unitsOf(parts: readonly Part[]): readonly Unit[] {
  return parts.flatMap(({ name: part, needs = [], runs, commands = [], files = [] }) =>
    [...commands, ...files].map((name) => ({ name, part, needs, runs, isCommand: commands.includes(name) })),
  )
}

/** @returns an entry for each unit, and one more for each of its seeds that has failed */
export function statusOf(all: readonly Unit[], tree: Tree, { attempts, green }: Results): readonly UnitStatus[] {
  const byUnit = Map.groupBy(attempts, ({ unit }) => unit)
  const isLateFix = green?.green === tree.version && tree.checkout.committedAt - green.at <= CARRIED_MS_MAX
  const status = all.flatMap((unit) => statusOfUnit(unit, tree, byUnit.get(unit.name) ?? [], isLateFix))
  // Keys cannot tell which of the parts with real processes a fix touches. The fixer chooses, and must choose at least one.
  const witnesses = [...Map.groupBy(status, ({ part }) => part).values()]
    .filter(haveAllPassed)
    .flat()
    .filter((unit) => unit.runsWholeProduct && !isLight(unit))
  return status.map((unit) =>
    unit.mayBeCarried && witnesses.some(({ usesManual }) => usesManual || !unit.usesManual)
      ? { ...unit, state: 'carried' }
      : unit,
  )
}

function statusOfUnit(unit: Unit, tree: Tree, attempts: readonly Attempt[], isLateFix: boolean): UnitStatus[] {
  const inputs = tree.inputsOf(unit.name)
  const { key, isRandom } = inputs
  const ownSeed = isRandom ? seedOf(key) : undefined
  const failedSeeds = attempts.flatMap(({ outcome, seed }) => (isRandom && outcome === 'failed' ? (seed ?? []) : []))
  const last = attempts.findLast(({ outcome }) => outcome !== 'unfinished')
  const wasGood =
    last?.version === tree.version && last.tests === inputs.tests && stateOf(attempts, last.key) === 'passed'
  return [...new Set([ownSeed, ...failedSeeds])].map((seed) => {
    const present = attempts.filter((one) => one.key === key && (one.seed ?? ownSeed) === seed)
    const [state, isFailedSeed] = [stateOf(present, key), seed !== ownSeed]
    const mayBeCarried =
      isLateFix && state === 'to run' && inputs.runsWholeProduct && wasGood && failedSeeds.length === 0
    return {
      ...unit,
      ...inputs,
      seed,
      isFailedSeed,
      mayBeCarried,
      state,
      pass: mayBeCarried ? last : present.findLast(({ outcome }) => outcome === 'passed'),
      failedTest: present.findLast(({ outcome }) => outcome === 'failed')?.test,
      expectedSeconds: expectedSeconds(attempts, key, isLight(unit) ? GUESSED_SECONDS.light : GUESSED_SECONDS.other),
    }
  })
}

/** It lies above the seeds of the corpus, and has the nine digits that the model takes at most. */
function seedOf(key: string): number {
  return 1_000_000 + (Number.parseInt(key.slice(0, 12), 16) % 999_000_000)
}

export function titleOf({ name, seed }: UnitStatus): string {
  return seed === undefined ? name : `${name} (seed ${seed})`
}

export function haveAllPassed(status: readonly UnitStatus[]): boolean {
  return status.length > 0 && status.every(({ state }) => state === 'passed')
}

export function isGreen(status: readonly UnitStatus[]): boolean {
  return status.length > 0 && status.every(({ state }) => state === 'passed' || state === 'carried')
}
