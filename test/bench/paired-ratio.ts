/** Decides from pairs of times whether the present code is slower than a release. */
import { mean } from './statistics.ts'

export interface Pair {
  readonly presentMs: number
  readonly releaseMs: number
}

/** Present to release, with the bounds at two standard errors. */
export interface Ratio {
  readonly ratio: number
  readonly low: number
  readonly high: number
}

export const RATIO_MAX = 1.1
/** A run passes only if it rules out this ratio. */
const RATIO_RULED_OUT = 1.25
const PAIRS_MIN = 10
/** Left out at each end, because a burst of other work usually hits only one side of a pair. */
const TRIMMED = 0.2

/** The trimmed mean of the logarithms of the ratios. Its standard error comes from the winsorized variance (Tukey and McLaughlin). */
export function pairedRatio(pairs: readonly Pair[]): Ratio {
  const logs = pairs.map(({ presentMs, releaseMs }) => Math.log(presentMs / releaseMs)).sort((a, b) => a - b)
  const cut = Math.floor(TRIMMED * logs.length)
  const kept = logs.slice(cut, logs.length - cut)
  const winsorized = logs.map((log) => Math.min(Math.max(log, kept[0]!), kept.at(-1)!))
  const [center, winsorizedMean] = [mean(kept, 6), mean(winsorized, 6)]
  const squares = winsorized.reduce((sum, log) => sum + (log - winsorizedMean) ** 2, 0)
  const margin = 2 * Math.sqrt(squares / (kept.length * (kept.length - 1)))
  return { ratio: Math.exp(center), low: Math.exp(center - margin), high: Math.exp(center + margin) }
}

/** Whether further pairs are unlikely to change the verdict. */
export function isSettled(pairs: readonly Pair[]): boolean {
  const { low, high } = pairedRatio(pairs)
  return pairs.length >= PAIRS_MIN && (high < RATIO_MAX || low > RATIO_MAX)
}

export function verdictOf(pairs: readonly Pair[]): 'passed' | 'slower' | 'not measurable' {
  if (pairs.length < PAIRS_MIN) return 'not measurable'
  const { ratio, high } = pairedRatio(pairs)
  if (ratio > RATIO_MAX) return 'slower'
  return high < RATIO_RULED_OUT ? 'passed' : 'not measurable'
}
