/** What `.ci/full` remembers: one line for each attempt at a unit. The file is committed, and no key covers it. */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { z } from 'zod'

export const RESULTS_FILE = '.ci/results.jsonl'

/** Older keys are kept, so that a change which is taken back does not erase a failure. */
const KEYS_PER_UNIT_MAX = 3

const ATTEMPT = z.strictObject({
  unit: z.string(),
  key: z.string(),
  /** `unfinished`: `--minutes` ended it. That says only that the unit takes longer. */
  outcome: z.enum(['passed', 'failed', 'unfinished']),
  seconds: z.number().nonnegative(),
  /** The title of the first test that failed. */
  test: z.string().optional(),
})

export type Attempt = z.infer<typeof ATTEMPT>
export type UnitState = 'passed' | 'failed' | 'flaky' | 'to run'

export class DamagedResults extends Error {}

/** @throws DamagedResults, because a line that is skipped could be a failure */
export function readAttempts(root: string): Attempt[] {
  const file = join(root, RESULTS_FILE)
  return (existsSync(file) ? readFileSync(file, 'utf8') : '').split('\n').flatMap((line, at) => {
    try {
      return line.trim() === '' ? [] : [ATTEMPT.parse(JSON.parse(line))]
    } catch (cause) {
      const remedy = 'After a merge, keep the lines of both sides, and delete the markers of the conflict.'
      throw new DamagedResults(`line ${at + 1} of ${RESULTS_FILE} is no result. ${remedy}`, { cause })
    }
  })
}

/** @param units all present ones. The attempts at others are forgotten. */
export function recordAttempt(root: string, attempt: Attempt, units: readonly string[]): void {
  const byUnit = Map.groupBy([...readAttempts(root), attempt], ({ unit }) => unit)
  const kept = units.toSorted().flatMap((unit) => {
    const attempts = byUnit.get(unit) ?? []
    const newest = [...new Set(attempts.map(({ key }) => key).reverse())].slice(0, KEYS_PER_UNIT_MAX)
    return attempts.filter(({ key }) => newest.includes(key))
  })
  const file = join(root, RESULTS_FILE)
  writeFileSync(`${file}.new`, kept.map((one) => `${JSON.stringify(one)}\n`).join(''))
  renameSync(`${file}.new`, file)
}

/** @param attempts at one unit */
export function stateOf(attempts: readonly Attempt[], key: string): UnitState {
  const had = (wanted: Attempt['outcome']) => attempts.some((one) => one.key === key && one.outcome === wanted)
  if (had('failed')) return had('passed') ? 'flaky' : 'failed'
  return had('passed') ? 'passed' : 'to run'
}

/**
 * @param attempts at one unit, under any key. One that did not pass may have ended early, so it is a lower bound.
 * @param guess for a unit that has never passed
 */
export function expectedSeconds(attempts: readonly Attempt[], guess: number): number {
  const lastPass = attempts.findLastIndex(({ outcome }) => outcome === 'passed')
  const bounds = attempts.slice(lastPass + 1).map(({ outcome, seconds }) => seconds * (outcome === 'failed' ? 1 : 1.5))
  return Math.max(attempts[lastPass]?.seconds ?? guess, ...bounds)
}
