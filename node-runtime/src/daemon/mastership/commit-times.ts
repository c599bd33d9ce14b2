/** SP4: the figure of the disk, from the times of the last commits, and from the waits that have blocked the thread. */
import { LIMITS } from '@baton/shared/base/limits'

/** The figure is the slowest of the last commits without the slowest eighth. A block takes several commits, so a disk that is slow more often than that delays most blocks. */
const COMMITS = { kept: 40, least: 3, leftOut: 1 / 8, keptMs: 120_000 }

/** A disk that blocks the thread for this part of the time holds the node up, however few of its commits are slow. */
const STALLING_PART = 1 / 4

/** The disk has taken at most `ms`, and at least `waitedMs`: in between, this thread had other work. */
interface Commit {
  readonly at: number
  readonly ms: number
  readonly waitedMs: number
}

export class CommitTimes {
  readonly #commits: Commit[] = []
  /** Since the last figure. */
  #blocked = { since: 0, sumMs: 0, longestMs: 0 }

  add(commit: Commit): void {
    if (this.#commits.push(commit) > COMMITS.kept) this.#commits.shift()
  }

  blocked(ms: number): void {
    this.#blocked.sumMs += ms
    this.#blocked.longestMs = Math.max(this.#blocked.longestMs, ms)
  }

  /** The figure of the commits, or the longest wait since the last call if the waits have held the node up and it is higher. */
  diskMs(now: number): number | null {
    const { since, sumMs, longestMs } = this.#blocked
    this.#blocked = { since: now, sumMs: 0, longestMs: 0 }
    const ms = this.#commitMs(now)
    return sumMs > STALLING_PART * (now - since) ? Math.max(ms ?? 0, longestMs) : ms
  }

  /** Null if there were too few commits lately, or if a busy thread cannot tell a slow disk from a fast one. */
  #commitMs(now: number): number | null {
    const recent = this.#commits.filter(({ at }) => now - at < COMMITS.keptMs)
    if (recent.length < COMMITS.least) return null
    const figure = (field: keyof Commit) =>
      recent.map((commit) => commit[field]).sort((a, b) => b - a)[Math.ceil(COMMITS.leftOut * recent.length)]!
    const ms = figure('ms')
    return ms < LIMITS.slowLeastMs || figure('waitedMs') >= ms / 2 ? ms : null
  }
}
