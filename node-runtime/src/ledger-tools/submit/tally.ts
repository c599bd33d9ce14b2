/** The outcomes of the lines so far. */
export interface Tally {
  /** Lines in the file; null for standard input. */
  readonly total: number | null
  /** Executed by an earlier run, or under the same reference. */
  skipped: number
  executed: number
  /** In a block, but the application refused it. */
  refused: number
  /** Not in a block: the line or the transaction is invalid. */
  failed: number
}

export function finished({ skipped, executed, refused, failed }: Tally): number {
  return skipped + executed + refused + failed
}

/** `5,000 lines: 4,998 executed, 2 refused in 3.2 s (1,562/s)` */
export function summarize(tally: Tally, elapsedMs: number): string {
  const done = tally.executed + tally.refused
  const parts = [
    `${formatCount(tally.executed)} executed`,
    ...(tally.refused > 0 ? [`${formatCount(tally.refused)} refused`] : []),
    ...(tally.failed > 0 ? [`${formatCount(tally.failed)} failed`] : []),
    ...(tally.skipped > 0 ? [`${formatCount(tally.skipped)} done before`] : []),
  ]
  const rate = elapsedMs > 0 ? Math.round((done / elapsedMs) * 1_000) : 0
  return `${formatCount(finished(tally))} lines: ${parts.join(', ')} in ${(elapsedMs / 1_000).toFixed(1)} s (${formatCount(rate)}/s)`
}

export function formatCount(count: number): string {
  return count.toLocaleString('en-US')
}
