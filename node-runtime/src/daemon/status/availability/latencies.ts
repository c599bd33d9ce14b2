/** Durations in buckets that grow by 9%, so that two sets can be added. */
import type { LatencyMs } from '../../../api/availability.ts'

const BUCKETS_PER_DOUBLING = 8
/** 2 to the power of 24 ms is more than four hours. */
const LAST_BUCKET = 24 * BUCKETS_PER_DOUBLING

export interface Latencies {
  /** By bucket. */
  readonly counts: Map<number, number>
  longest: number
}

export function noLatencies(): Latencies {
  return { counts: new Map(), longest: 0 }
}

export function addLatency(to: Latencies, ms: number): void {
  const bucket = Math.min(LAST_BUCKET, Math.ceil(Math.log2(Math.max(1, ms)) * BUCKETS_PER_DOUBLING))
  to.counts.set(bucket, (to.counts.get(bucket) ?? 0) + 1)
  to.longest = Math.max(to.longest, Math.ceil(ms))
}

export function addLatencies(to: Latencies, { counts, longest }: Latencies): void {
  for (const [bucket, count] of counts) to.counts.set(bucket, (to.counts.get(bucket) ?? 0) + count)
  to.longest = Math.max(to.longest, longest)
}

export function latencyOf({ counts, longest }: Latencies): LatencyMs | null {
  if (counts.size === 0) return null
  const sorted = [...counts].sort(([a], [b]) => a - b)
  const all = sorted.reduce((sum, [, count]) => sum + count, 0)
  const quantile = (part: number): number => {
    let upTo = 0
    for (const [bucket, count] of sorted) {
      upTo += count
      if (upTo >= all * part && bucket < LAST_BUCKET) {
        return Math.min(longest, Math.round(2 ** (bucket / BUCKETS_PER_DOUBLING)))
      }
    }
    return longest
  }
  return { median: quantile(0.5), p99: quantile(0.99), longest }
}
