/** HO6: the main thread and the API thread watch each other. Both count their own timers, so a pause of the whole process is no hang. */

import { write } from 'node:fs'
import type { Session } from 'node:inspector/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Pulse } from '../../platform/program/pulse.ts'
import { lastHang, noteHang, noteLongCall } from './last-ends.ts'

const BEAT_MS = 2_000
/** While a module is loaded. A call that exhausts the memory takes longer than two of these. */
const CALL_POLL_MS = 50
/** The timer stops a call before this time, and no single allocation may be larger. */
const ORDINARY_CALL = { ms: 1_200, bytes: 64 * 2 ** 20 }
const HANG_MS = 30_000
/** Work that is only long must come to its end, so the limit doubles with each hang within this time. */
const AGAIN_MS = 6 * 3_600_000
const LAST_WORDS_MS = 1_000
const FRAMES = 12
const STACK = `Error.stackTraceLimit = ${FRAMES + 1}, new Error().stack`
const EX_SOFTWARE = 70

export interface ApiWatch {
  readonly folder: string
  readonly threadId: number
  readonly hangs: (sentence: string, where: string) => void
}

/** On the main thread. Returns what ends the watch. */
export function watchApiThread(pulse: Pulse, { folder, threadId, hangs }: ApiWatch, hangMs = HANG_MS): () => void {
  const afterMs = limitIn(folder, hangMs)
  const silentMs = silenceOf(() => pulse.beats('api'))
  let hasHung = false
  const timer = setInterval(() => {
    pulse.beat('main')
    if (silentMs(BEAT_MS) < afterMs || hasHung) return
    hasHung = true
    void examine(folder, afterMs, stackOfWorker(threadId)).then((where) => hangs(hungFor('API', afterMs), where))
  }, BEAT_MS).unref()
  return () => clearInterval(timer)
}

/** On the API thread. Returns what ends the watch. @param names the fields of every line of the log */
export function watchMainThread(pulse: Pulse, folder: string, names: object, hangMs = HANG_MS): () => void {
  const limitMs = limitIn(folder, hangMs)
  const silentMs = silenceOf(() => pulse.beats('main'))
  let [seen, noted] = [0, 0]
  let call = { ms: 0, fromBytes: 0, wasOrdinary: true }
  let timer: NodeJS.Timeout | undefined
  function poll(waitedMs: number): void {
    pulse.beat('api')
    const { callNumber } = pulse
    const long = callNumber === seen ? callNumber : 0
    const bytes = callNumber === 0 ? 0 : process.memoryUsage.rss()
    const before = long === 0 ? { ms: 0, fromBytes: bytes, wasOrdinary: true } : call
    const wasOrdinary =
      before.wasOrdinary && before.ms < ORDINARY_CALL.ms && bytes - before.fromBytes < ORDINARY_CALL.bytes
    call = { ...before, ms: before.ms + CALL_POLL_MS, wasOrdinary }
    if (long !== noted || wasOrdinary !== before.wasOrdinary)
      noteLongCall(folder, long === 0 ? null : { ...pulse.call, at: Date.now(), wasOrdinary })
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

function limitIn(folder: string, hangMs: number): number {
  const before = lastHang(folder)
  return before !== undefined && Date.now() - before.at < AGAIN_MS ? 2 * before.afterMs : hangMs
}

function silenceOf(beats: () => number): (waitedMs: number) => number {
  let [last, ms] = [beats(), 0]
  return (waitedMs) => {
    ms = beats() === last ? ms + waitedMs : 0
    last = beats()
    return ms
  }
}

function hungFor(thread: string, ms: number): string {
  return `the ${thread} thread has hung for ${ms / 1_000} s`
}

/** Notes where a thread hangs, and returns that. The disk may be the reason, so no step is waited for without a limit. */
async function examine(folder: string, afterMs: number, stack: Promise<unknown>): Promise<string> {
  const unknown = sleep(LAST_WORDS_MS, 'in native code or in a call of the system')
  const frames = stack.then((text) => String(text).split('\n').slice(2).join('\n'))
  const where = await Promise.race([frames.catch(() => unknown), unknown])
  await Promise.race([noteHang(folder, { at: Date.now(), afterMs, where }), sleep(LAST_WORDS_MS)])
  return where
}

/** The log of the node runs on the thread that hangs. */
async function end(folder: string, afterMs: number, fields: object): Promise<void> {
  const where = await examine(folder, afterMs, onMainThread(STACK))
  const msg = `stopping: ${hungFor('main', afterMs)}`
  const line = JSON.stringify({ level: 'fatal', at: Date.now(), ...fields, event: 'thread-hangs', where, msg })
  await Promise.race([new Promise((written) => write(1, `${line}\n`, written)), sleep(LAST_WORDS_MS)])
  process.kill(process.pid, 'SIGKILL')
  // Process 1 of a container cannot kill itself. `process.exit` would run code of the node, and is sealed inside a module.
  await onMainThread(`process.reallyExit(${EX_SOFTWARE})`).catch(() => undefined)
}

/** The session is inside the process, and opens no port. It interrupts the code of a thread. */
async function newSession(): Promise<Session> {
  return new (await import('node:inspector/promises')).Session()
}

async function onMainThread(expression: string): Promise<unknown> {
  const session = await newSession()
  session.connectToMainThread()
  return (await session.post('Runtime.evaluate', { expression })).result.value
}

async function stackOfWorker(threadId: number): Promise<unknown> {
  const session = await newSession()
  const { promise, resolve, reject } = Promise.withResolvers<unknown>()
  const message = JSON.stringify({ id: 1, method: 'Runtime.evaluate', params: { expression: STACK } })
  session.connect()
  session.on('NodeWorker.attachedToWorker', ({ params: { sessionId, workerInfo } }) => {
    // `workerId` is counted anew for each session.
    if (workerInfo.title.startsWith(`[worker ${threadId}]`))
      session.post('NodeWorker.sendMessageToWorker', { sessionId, message }).catch(reject)
  })
  session.on('NodeWorker.receivedMessageFromWorker', ({ params }) => {
    const { id, result } = JSON.parse(params.message)
    if (id === 1) resolve(result?.result?.value)
  })
  session.post('NodeWorker.enable', { waitForDebuggerOnStart: false }).catch(reject)
  return await promise.finally(() => session.disconnect())
}
