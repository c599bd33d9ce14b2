/**
 * How busy the machine was during a run. A node that waits long enough for a core looks dead to the others. So when a run fails, the person who
 * watches it needs to know whether the machine could have been the cause.
 */
import { availableParallelism, loadavg } from 'node:os'
import { monitorEventLoopDelay } from 'node:perf_hooks'
import type { NodeFiles } from '../../operator/network/init.ts'
import { getText } from '../../platform/http/get-text.ts'
import { nowMs } from './now.ts'

export interface MachineFigures {
  readonly cores: number
  /** The highest average over a minute of the processes that ran or waited for a core. */
  readonly load: number
  /** The longest time that this process or a node waited for a core. */
  readonly eventLoopDelayMs: number
  /** A living master was silent for at least this long; null when unknown, or when masters were stopped on purpose. */
  readonly heartbeatGapMs: number | null
  /** A master that is silent for this long counts as dead. */
  readonly suspectAfterMs: number
}

const LOOK_MS = 1_000
const DELAYS_KEPT = 3_600
const ANSWER_MS_MAX = 2_000

export class MachineWatch {
  readonly #delay = monitorEventLoopDelay({ resolution: 20 })
  #load = 0
  #longestMs = 0
  #delays: { readonly ms: number; readonly atMs: number }[] = []
  #timer: NodeJS.Timeout | undefined

  /** Forgets what it has measured before. */
  start(): void {
    clearInterval(this.#timer)
    this.#load = 0
    this.#longestMs = 0
    this.#delays = []
    this.#delay.reset()
    this.#delay.enable()
    this.#timer = setInterval(() => this.#look(), LOOK_MS).unref()
  }

  /** Call it before long work in this process, which would count as a delay. */
  stop(): void {
    this.#look()
    this.#delay.disable()
    clearInterval(this.#timer)
  }

  /** A process has not run for so long, until that time. */
  late(ms: number, atMs: number): void {
    this.#longestMs = Math.max(this.#longestMs, ms)
    if (this.#delays.push({ ms, atMs }) > DELAYS_KEPT) this.#delays.shift()
  }

  lateAtMs(suspectAfterMs: number): number[] {
    return this.#delays.filter(({ ms }) => ms >= suspectAfterMs / 2).flatMap(({ ms, atMs }) => [atMs - ms, atMs])
  }

  figures(heartbeatGapMs: number | null, suspectAfterMs: number): MachineFigures {
    const eventLoopDelayMs = Math.round(this.#longestMs)
    const load = Math.round(this.#load * 10) / 10
    return { cores: availableParallelism(), load, eventLoopDelayMs, heartbeatGapMs, suspectAfterMs }
  }

  #look(): void {
    this.#load = Math.max(this.#load, loadavg()[0] ?? 0)
    this.late(this.#delay.max / 1e6, nowMs())
    this.#delay.reset()
  }
}

/** Something was late by half the time after which a master counts as dead. */
export function isTooBusy({ eventLoopDelayMs, heartbeatGapMs, suspectAfterMs }: MachineFigures): boolean {
  return Math.max(eventLoopDelayMs, heartbeatGapMs ?? 0) >= suspectAfterMs / 2
}

export function busyLine({ cores, load, eventLoopDelayMs, heartbeatGapMs, suspectAfterMs }: MachineFigures): string {
  const silent =
    heartbeatGapMs === null
      ? ''
      : `living masters were silent for ${heartbeatGapMs} ms or more (after ${suspectAfterMs} ms they count as dead), `
  return `this machine was too busy: load ${load} on ${cores} cores, ${silent}timers were up to ${eventLoopDelayMs} ms late. Times prove nothing then. Repeat the run with more free processor time`
}

/** The longest silence of a living master that the nodes have measured. */
export async function heartbeatGapMs(nodes: readonly NodeFiles[]): Promise<number | null> {
  const gaps = await Promise.all(nodes.map(async (node) => gapIn(await metricsOf(node))))
  const known = gaps.filter((gap) => gap !== null)
  return known.length === 0 ? null : Math.max(...known)
}

async function metricsOf({ apiAddress }: NodeFiles): Promise<string> {
  try {
    const { status, body } = await getText(apiAddress, '/metrics', ANSWER_MS_MAX)
    return status === 200 ? body : ''
  } catch {
    return ''
  }
}

/** The lower limit of the highest bucket that has an entry. Null without entries. */
export function gapIn(metrics: string): number | null {
  const buckets = [...metrics.matchAll(/^baton_heartbeat_gap_seconds_bucket\{le="([^"]+)"\} (\d+)/gm)]
  const total = Number(buckets.at(-1)?.[2] ?? 0)
  if (total === 0) return null
  const highest = buckets.findIndex(([, , count]) => Number(count) === total)
  return highest === 0 ? 0 : Number(buckets[highest - 1]![1]) * 1_000
}
