/** HO6: the main thread and the API thread watch each other. Both count their own timers, so a pause of the whole process is no hang. */

import { write } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Pulse } from '../../platform/program/pulse.ts'
import { lastHang, noteHang, noteLongCall } from './last-ends.ts'

const BEAT_MS = 2_000
/** While a module is loaded. A call that exhausts the memory takes longer than two of these. */
const CALL_POLL_MS = 50
export const HANG_MS = 30_000
/** Work that is only long must come to its end, so the limit doubles with each hang within this time. */
const AGAIN_MS = 6 * 3_600_000
const LAST_WORDS_MS = 1_000
const FRAMES = 12

/** On the main thread. Returns what ends the watch. */
export function watchApiThread(pulse: Pulse, hangs: () => void): () => void {
  const silentMs = silenceOf(() => pulse.beats('api'))
  const timer = setInterval(() => {
    pulse.beat('main')
    if (silentMs(BEAT_MS) === HANG_MS) hangs()
  }, BEAT_MS).unref()
  return () => clearInterval(timer)
}

/** On the API thread. Returns what ends the watch. @param names the fields of every line of the log */
export function watchMainThread(pulse: Pulse, folder: string, names: object, hangMs = HANG_MS): () => void {
  const before = lastHang(folder)
  const limitMs = before !== undefined && Date.now() - before.at < AGAIN_MS ? 2 * before.afterMs : hangMs
  const silentMs = silenceOf(() => pulse.beats('main'))
  let [seen, noted] = [0, 0]
  let timer: NodeJS.Timeout | undefined
  function poll(waitedMs: number): void {
    pulse.beat('api')
    const { callNumber } = pulse
    const long = callNumber === seen ? callNumber : 0
    if (long !== noted) noteLongCall(folder, long === 0 ? null : { ...pulse.call, at: Date.now() })
    ;[seen, noted] = [callNumber, long]
    const nextMs = pulse.hasModule ? CALL_POLL_MS : BEAT_MS
    if (silentMs(waitedMs) >= limitMs) void end(folder, limitMs, { ...names, ...(long !== 0 && pulse.call) })
    else timer = setTimeout(poll, nextMs, nextMs).unref()
  }
  poll(0)
  return () => {
    clearTimeout(timer)
    if (noted !== 0) noteLongCall(folder, null)
  }
}

function silenceOf(beats: () => number): (waitedMs: number) => number {
  let [last, ms] = [beats(), 0]
  return (waitedMs) => {
    ms = beats() === last ? ms + waitedMs : 0
    last = beats()
    return ms
  }
}

/** The log of the node runs on the thread that hangs. */
async function end(folder: string, afterMs: number, fields: object): Promise<void> {
  const unknown = sleep(LAST_WORDS_MS, 'in native code or in a call of the system')
  const where = await Promise.race([stackOfMainThread().catch(() => unknown), unknown])
  const msg = `stopping: the main thread has hung for ${afterMs / 1_000} s`
  const line = JSON.stringify({ level: 'fatal', at: Date.now(), ...fields, event: 'thread-hangs', where, msg })
  await Promise.race([new Promise((written) => write(1, `${line}\n`, written)), sleep(LAST_WORDS_MS)])
  noteHang(folder, { at: Date.now(), afterMs, where })
  process.kill(process.pid, 'SIGKILL')
}

/** The session is inside the process, and opens no port. */
async function stackOfMainThread(): Promise<string> {
  const session = new (await import('node:inspector/promises')).Session()
  session.connectToMainThread()
  const expression = `Error.stackTraceLimit = ${FRAMES + 1}, new Error().stack`
  const { result } = await session.post('Runtime.evaluate', { expression })
  return String(result.value).split('\n').slice(2).join('\n')
}
