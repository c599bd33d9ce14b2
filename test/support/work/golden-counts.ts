/** Compares counts of work with a golden file, which has each count of the present code and of the last release. */
import { readFileSync, writeFileSync } from 'node:fs'
import { RELEASES } from '../released/releases.ts'

export type Counts = Readonly<Record<string, number>>

export interface GoldenCounts {
  readonly present: Counts
  /** The version that `released` is from. */
  readonly release: string
  readonly released: Counts
}

/** In percent of the golden figure. */
export interface Tolerance {
  readonly rise: number
  readonly fall: number
  /** Stops small rises from adding up. */
  readonly aboveRelease: number
}

const LAST_RELEASE = RELEASES.at(-1)!.version

/** Reads `test/golden/NAME.json`. First `UPDATE_GOLDEN=1` stores `counts` as the present figures, and `UPDATE_GOLDEN=release` also as those of the last release. */
export function goldenCounts(name: string, counts: Counts, update = process.env.UPDATE_GOLDEN): GoldenCounts {
  const file = new URL(`../../golden/${name}.json`, import.meta.url)
  const stored: GoldenCounts = JSON.parse(readFileSync(file, 'utf8'))
  if (update !== '1' && update !== 'release') return stored
  const updated = {
    ...stored,
    present: counts,
    ...(update === 'release' && { release: LAST_RELEASE, released: counts }),
  }
  writeFileSync(file, `${JSON.stringify(updated, null, 2)}\n`)
  return updated
}

/** One sentence for each count that is out of tolerance. */
export function countProblems(counts: Counts, golden: GoldenCounts, tolerance: Tolerance): string[] {
  if (golden.release !== LAST_RELEASE)
    return [`The figures are of ${golden.release}. In a checkout of ${LAST_RELEASE}, run with UPDATE_GOLDEN=release.`]
  return Object.keys({ ...golden.released, ...golden.present, ...counts }).flatMap((name) => {
    const [count, present, released] = [counts[name], golden.present[name], golden.released[name]]
    if (count === undefined || !(count > 0)) return `${name}: nothing was counted.`
    if (present === undefined || released === undefined) return `${name}: the golden file lacks a figure.`
    const exceeds = (figure: number, percent: number) => 100 * count > (100 + percent) * figure
    const from = (figure: number) => `from ${figure} to ${count} (${((100 * count) / figure - 100).toFixed(1)} %)`
    if (exceeds(released, tolerance.aboveRelease))
      return `${name}: rose since release ${golden.release} ${from(released)}. Reduce the work.`
    if (exceeds(present, tolerance.rise))
      return `${name}: rose ${from(present)}. Reduce the work, or run with UPDATE_GOLDEN=1 and say in the commit what the rise buys.`
    if (!exceeds(present, -tolerance.fall))
      return `${name}: fell ${from(present)}. Keep the gain: run with UPDATE_GOLDEN=1.`
    return []
  })
}
