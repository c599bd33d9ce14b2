/** Summary of a list of measurements. */
export interface Summary {
  readonly runs: number
  readonly median: number
  readonly p99: number
  readonly max: number
}

/** Nearest-rank quantile. NaN for an empty list. */
export function quantile(values: readonly number[], q: number): number {
  const sorted = values.toSorted((a, b) => a - b)
  return sorted[Math.min(sorted.length - 1, Math.max(0, Math.ceil(q * sorted.length) - 1))] ?? Number.NaN
}

/** Of an even number of values, the mean of the two in the middle. NaN for an empty list. */
export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b)
  return round((sorted[(sorted.length - 1) >> 1]! + sorted[sorted.length >> 1]!) / 2)
}

export function mean(values: readonly number[], digits = 1): number {
  return round(values.reduce((sum, value) => sum + value, 0) / values.length, digits)
}

export function summarize(values: readonly number[]): Summary {
  return {
    runs: values.length,
    median: round(quantile(values, 0.5)),
    p99: round(quantile(values, 0.99)),
    max: round(quantile(values, 1)),
  }
}

export function round(value: number, digits = 1): number {
  return Math.round(value * 10 ** digits) / 10 ** digits
}
