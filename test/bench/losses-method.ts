/** What the runs of Baton and of etcd have in common: the wires, the load, and the times in which the waits count. */
import { setTimeout as sleep } from 'node:timers/promises'
import { waitFor } from '../../node-runtime/src/trial/local-network/wait.ts'
import { BETWEEN_SITES } from '../support/sites/faults.ts'
import { Namespaces } from '../support/sites/namespaces.ts'
import type { steadyWrites } from './client-outage.ts'
import type { LossRun } from './losses.ts'
import { median, round } from './statistics.ts'

type Writer<Answer = unknown> = ReturnType<typeof steadyWrites<Answer>>

/** Eight nodes then leave two cores half idle. */
export const WRITES_PER_SECOND = 4
/** Young processes spend much of their time on compiling, and an arbiter that has just started has a grace time. */
export const BEFORE_MS = 15_000
/** A write can be late after the chain has gone on, or after the network is whole. */
export const AFTER_MS = 4_000
export const LOSS_MS_MAX = 60_000
const DELAY_MS = 15
const POLL_MS = 2
const AIMS_MAX = 20
const SHORTER = 0.8

export async function openWires(): Promise<Namespaces> {
  const wires = await Namespaces.open()
  await wires.change([...BETWEEN_SITES, 'xz', 'zx', 'yz', 'zy'], { delayMs: DELAY_MS })
  return wires
}

/** Resolves `offsetMs` after an acknowledgement that fits, while the newest one still fits. If it does not, the next try has a shorter offset. */
export async function aim<Answer>({ writes }: Writer<Answer>, offsetMs: number, fits: (answer: Answer) => boolean) {
  for (let tries = 0; tries < AIMS_MAX; tries++) {
    const seen = writes.length
    const next = () => writes.slice(seen).find(({ answer }) => fits(answer))
    const { endedAt } = await waitFor('the turn', LOSS_MS_MAX, next, POLL_MS)
    await sleep(Math.max(0, endedAt + offsetMs * SHORTER ** tries - performance.now()))
    if (fits(writes.at(-1)!.answer)) return
  }
  throw new Error('the turn passes before the loss can strike')
}

/** Waits for a write that began after the loss, for `AFTER_MS` more, and for all writes until then. Returns the figures of the loss. */
export async function outlast(writer: Writer, lostAt: number) {
  await waitFor('a write', LOSS_MS_MAX, () => writer.writes.some(({ beganAt }) => beganAt > lostAt))
  await sleep(AFTER_MS)
  await writer.answered()
  return {
    usual: median(waitsOf(writer, lostAt - BEFORE_MS / 2, lostAt)),
    longest: Math.max(...waitsOf(writer, lostAt)),
  }
}

/** Of the writes that have ended in this time. */
export function waitsOf({ writes }: Writer, from: number, until = Number.POSITIVE_INFINITY): number[] {
  const ended = writes.filter(({ endedAt }) => endedAt > from && endedAt <= until)
  return ended.map(({ beganAt, endedAt }) => round(endedAt - beganAt, 0))
}

/** Prints the last line of a run. The kernel then ends every other process of the run. */
export function finish(figures: LossRun | null): never {
  console.log(JSON.stringify(figures))
  process.exit(0)
}
