/**
 * LE53: runs the file of a module in a process of its own, before a node imports it. No timer stops an import. A thread would not do, because V8 may abort
 * the whole process when the heap of a thread is full.
 */

import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { startScript } from '../../../platform/program/script-process.ts'

export const LOAD = { ms: 10_000, stepMs: 500, heapMiB: 256 }

const IMPORTER = `
const { parentPort, workerData: allowed } = require('node:worker_threads')
require('node:module').registerHooks({ resolve: (name, context, next) => next(allowed.includes(name) ? name : 'refused:', context) })
process.on('uncaughtException', () => {})
import(allowed[0]).catch(() => {}).then(() => setImmediate(() => parentPort.postMessage(null)))`

/** Its main thread stays free, so that it ends with its parent. */
const SCRIPT = `
process.title = 'baton-module-trial'
process.on('message', ({ importer, workerData }) => {
  const options = { eval: true, workerData, resourceLimits: { maxOldGenerationSizeMb: ${LOAD.heapMiB} }, stdout: true, stderr: true }
  new (require('node:worker_threads').Worker)(importer, options).on('message', () => process.send('loaded'))
})`

/** Throws if the file exceeds a limit, or its process ends twice. Its other errors show in the real import. */
export async function tryImport(url: string, imports: readonly string[]): Promise<void> {
  const end = (await tryOnce(url, imports)) && (await tryOnce(url, imports))
  if (end !== null) throw new Error(`the process that tried it has ended with ${end}`)
}

/** How the process has ended too early, or null. */
async function tryOnce(url: string, imports: readonly string[]): Promise<string | null> {
  const child = startScript(SCRIPT, { stderr: 'pipe' })
  // A host that can start no process must not refuse the module of its chain.
  if (child === null) return null
  const ended = Promise.all([text(child.stderr!), once(child, 'exit')]).then(([said, [status, signal]]) => {
    if (said.includes('out of memory'))
      throw new Error(`MODULE_LIMIT: it takes more than ${LOAD.heapMiB} MiB of memory`)
    return signal ?? `status ${status}`
  })
  try {
    child.send({ importer: IMPORTER, workerData: [url, ...imports] }, () => {})
    return await withinLoadTime(Promise.race([once(child, 'message').then(() => null), ended]))
  } finally {
    child.kill('SIGKILL')
  }
}

/** Counts in steps, so that a pause of the whole process is no failure. */
export async function withinLoadTime<Result>(loading: Result): Promise<Awaited<Result>> {
  const late = Promise.withResolvers<never>()
  let leftMs = LOAD.ms
  const timer = setInterval(() => {
    leftMs -= LOAD.stepMs
    if (leftMs <= 0) late.reject(tooSlow())
  }, LOAD.stepMs)
  return await Promise.race([loading, late.promise]).finally(() => clearInterval(timer))
}

export function tooSlow(): Error {
  return new Error(`MODULE_LIMIT: it takes more than ${LOAD.ms / 1_000} s`)
}
