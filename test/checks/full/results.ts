/** What `.ci/full` remembers: one line for each attempt at a unit, and one for the last green run. The file is committed, and no key covers it. */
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
  /** Only of a random unit. */
  seed: z.int().optional(),
  // Old lines lack the remaining fields, and give only a time.
  commit: z.string().optional(),
  version: z.string().optional(),
  /** Two hashes of `Inputs`, which show what has changed between two attempts. */
  product: z.string().optional(),
  tests: z.string().optional(),
  /** In Unix ms. A merge does not keep the order of the lines. */
  at: z.number().optional(),
})

/** Every unit had passed on one tree of this version, and no result was carried. */
const GREEN = z.strictObject({ green: z.string(), at: z.number() })
const LINE = z.union([ATTEMPT, GREEN])

export type Attempt = z.infer<typeof ATTEMPT>
export type UnitState = 'passed' | 'carried' | 'failed' | 'flaky' | 'to run'

export interface Results {
  /** The oldest first. */
  readonly attempts: readonly Attempt[]
  readonly green: z.infer<typeof GREEN> | undefined
}

export class DamagedResults extends Error {}

/** @throws DamagedResults, because a line that is skipped could be a failure */
export function readResults(root: string): Results {
  const file = join(root, RESULTS_FILE)
  const lines = (existsSync(file) ? readFileSync(file, 'utf8') : '').split('\n').flatMap((line, at) => {
    try {
      return line.trim() === '' ? [] : [LINE.parse(JSON.parse(line))]
    } catch (cause) {
      const remedy = 'After a merge, keep the lines of both sides, and delete the markers of the conflict.'
      throw new DamagedResults(`line ${at + 1} of ${RESULTS_FILE} is no result. ${remedy}`, { cause })
    }
  })
  lines.sort((one, other) => (one.at ?? 0) - (other.at ?? 0))
  return { attempts: lines.filter((line) => 'unit' in line), green: lines.findLast((line) => 'green' in line) }
}

/** @param units all present ones. Of the others, only the failures of this version and the failed seeds are kept. */
export function recordAttempt(root: string, attempt: Attempt, units: readonly string[]): void {
  const results = readResults(root)
  const byUnit = Map.groupBy([...results.attempts, attempt], ({ unit }) => unit)
  const kept = [...byUnit].flatMap(([unit, attempts]) => {
    const newest = (some: readonly Attempt[], most: number) =>
      [...new Set(some.map(({ key }) => key).reverse())].slice(0, most)
    const having = (wanted: Attempt['outcome']) => attempts.filter(({ outcome }) => outcome === wanted)
    // The last pass has the unit's time.
    const keys = [
      ...newest(attempts, KEYS_KEPT.any),
      ...newest(having('failed'), KEYS_KEPT.failed),
      ...newest(having('passed'), 1),
    ]
    const lasting = having('failed')
      .filter(({ seed, version }) => seed !== undefined || version === attempt.version)
      .flatMap((failure) => [failure, endOf(failure, attempts)])
    return attempts.filter((one) => lasting.includes(one) || (units.includes(unit) && keys.includes(one.key)))
  })
  writeResults(root, { ...results, attempts: kept })
}

export function writeResults(root: string, { attempts, green }: Results): void {
  const byUnit = Map.groupBy(attempts, ({ unit }) => unit)
  const lines = [green ?? [], ...[...byUnit.keys()].sort().map((unit) => byUnit.get(unit)!)].flat()
  const file = join(root, RESULTS_FILE)
  writeFileSync(`${file}.new`, lines.map((line) => `${JSON.stringify(line)}\n`).join(''))
  renameSync(`${file}.new`, file)
}

/** The first pass after a failure, with the same seed and other code. */
export function endOf(failure: Attempt, attempts: readonly Attempt[]): Attempt | undefined {
  const { unit, seed, key } = failure
  return attempts
    .slice(attempts.indexOf(failure))
    .find((one) => one.outcome === 'passed' && one.unit === unit && one.seed === seed && one.key !== key)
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
