/** SP4: the figure of the disk, from the times of the last commits. */
import { LIMITS } from '@baton/shared/base/limits'

/** The figure is the slowest of the last commits without the slowest eighth. A block takes several commits, so a disk that is slow more often than that delays most blocks. */
const COMMITS = { kept: 40, least: 3, leftOut: 1 / 8, keptMs: 120_000 }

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
    const figure = (field: keyof Commit) =>
      recent.map((commit) => commit[field]).sort((a, b) => b - a)[Math.ceil(COMMITS.leftOut * recent.length)]!
    const ms = figure('ms')
    return ms < LIMITS.slowLeastMs || figure('waitedMs') >= ms / 2 ? ms : null
  }
}
