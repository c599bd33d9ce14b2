/** SP4: the figure of the disk, from the times of the last commits. */
import { LIMITS } from '@baton/shared/base/limits'

/** The figure is the mean of the last commits without the slowest eighth. So it shows a disk that is slow every other time, but no single stall. */
const COMMITS = { kept: 24, least: 3, leftOut: 1 / 8, keptMs: 120_000 }

/** The disk has taken at most `ms`, and at least `waitedMs`: in between, this thread had other work. */
interface Commit {
  readonly at: number
  readonly ms: number
  readonly waitedMs: number
}

export class CommitTimes {
  readonly #commits: Commit[] = []

  add(commit: Commit): void {
    if (this.#commits.push(commit) > COMMITS.kept) this.#commits.shift()
  }

  /** Null if there were too few commits lately, or if a busy thread cannot tell a slow disk from a fast one. */
  diskMs(now: number): number | null {
    const recent = this.#commits.filter(({ at }) => now - at < COMMITS.keptMs)
    if (recent.length < COMMITS.least) return null
    const counted = recent.sort((a, b) => b.ms - a.ms).slice(Math.ceil(COMMITS.leftOut * recent.length))
    const mean = (field: keyof Commit) => counted.reduce((sum, commit) => sum + commit[field], 0) / counted.length
    return mean('ms') < LIMITS.slowLeastMs || mean('waitedMs') >= mean('ms') / 2 ? mean('ms') : null
  }
}
