/** The votes of the last blocks as runs of heights, sorted. A healthy network needs one run. */
import type { VoteRun } from '@baton/shared/formats/peer-messages'

/** Takes the place of what `runs` says about its heights and all later ones. */
export function extendRuns(runs: VoteRun[], run: VoteRun): void {
  while ((runs.at(-1)?.from ?? 0) >= run.from) runs.pop()
  const last = runs.pop()
  if (last === undefined) runs.push(run)
  else if (last.to >= run.from - 1 && saysTheSame(last, run)) runs.push({ ...last, to: run.to })
  else runs.push({ ...last, to: Math.min(last.to, run.from - 1) }, run)
}

/** Null: nothing is known of this height. */
export function runAt(runs: readonly VoteRun[], height: number): VoteRun | null {
  let [low, high] = [0, runs.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if (runs[middle]!.to < height) low = middle + 1
    else high = middle
  }
  const run = runs[low]
  return run !== undefined && run.from <= height ? run : null
}

function saysTheSame(a: VoteRun, b: VoteRun): boolean {
  return a.complete === b.complete && a.missing.join() === b.missing.join()
}
