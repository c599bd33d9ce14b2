/** What `.ci/full` remembers: one line for each attempt at a unit. The file is committed, and no key covers it. */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { z } from 'zod'

export const RESULTS_FILE = '.ci/results.jsonl'

/** For how many keys a unit's attempts are kept. Failures stay longer, so that a change which is taken back does not erase one. */
const KEYS_KEPT = { any: 2, failed: 20 } as const

/** So that the same `--minutes` does not start a unit again that it could not finish. */
const UNFINISHED_FACTOR = 1.2

const ATTEMPT = z.strictObject({
  unit: z.string(),
  key: z.string(),
  /** `unfinished`: `--minutes` or an interrupt ended it. That says only that the unit takes longer. */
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
    const newest = (some: readonly Attempt[], most: number) =>
      [...new Set(some.map(({ key }) => key).reverse())].slice(0, most)
    const having = (wanted: Attempt['outcome']) => attempts.filter(({ outcome }) => outcome === wanted)
    // The last pass has the unit's time.
    const keys = [
      ...newest(attempts, KEYS_KEPT.any),
      ...newest(having('failed'), KEYS_KEPT.failed),
      ...newest(having('passed'), 1),
    ]
    return attempts.filter(({ key }) => keys.includes(key))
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
 * The time of the last pass, under any key. An unfinished attempt under the present key raises it.
 * @param guess for a unit that has never passed
 */
export function expectedSeconds(attempts: readonly Attempt[], key: string, guess: number): number {
  const unfinished = attempts.filter((one) => one.key === key && one.outcome === 'unfinished')
  const last = attempts.findLast(({ outcome }) => outcome === 'passed')?.seconds ?? guess
  return Math.max(last, ...unfinished.map(({ seconds }) => seconds * UNFINISHED_FACTOR))
}
