/** HO3: the end of a process, which waits for nothing without a limit. */

import { existsSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { messageOf } from '@baton/shared/base/errors'
import type { Log } from '@baton/shared/base/log'
import { isOutputBusy } from './service-output.ts'

const LAST_OUTPUT_MS = 1_000
const LOOK_MS = 5
const SHELL = '/bin/sh'

/** One step of a stop. Never rejects: after a failure or after `ms`, the stop goes on without it. */
export async function stopStep(what: string, ms: number, log: Log, step: () => unknown): Promise<void> {
  const late = Promise.withResolvers<never>()
  const timer = setTimeout(() => late.reject(new Error(`no end within ${ms / 1_000} s`)), ms)
  try {
    await Promise.race([step(), late.promise])
  } catch (error) {
    const why = messageOf(error)
    log.warn({ event: 'stop-step-failed', step: what, why }, `the stop goes on without ${what}: ${why}`)
  } finally {
    clearTimeout(timer)
  }
}

/** Gives the last lines a moment to be written, and ends the process with `process.exitCode`. */
export async function exitSoon(): Promise<never> {
  const until = performance.now() + LAST_OUTPUT_MS
  while (isOutputBusy() && performance.now() < until) await sleep(LOOK_MS)
  return exitNow()
}

/**
 * `process.exit` waits for the thread pool and for workers, also for a read that never returns, and Node does not tell of every such read. A new program in
 * the same process ends all threads at once.
 */
export function exitNow(status = Number(process.exitCode ?? 0)): never {
  if (existsSync(SHELL)) {
    process.emit('exit', status)
    process.execve?.(SHELL, ['sh', '-c', `exit ${status}`], {})
  }
  return process.exit(status)
}
