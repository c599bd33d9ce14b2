/** LE38: a module on which members agree is one JavaScript file, named by its SHA-256. */

import { once } from 'node:events'
import { readFileSync, statSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { Worker } from 'node:worker_threads'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import type { Hash } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { reasonOf } from '../../../platform/files/file-error.ts'
import { installSeal } from './sealed.ts'

export interface ModuleFile {
  readonly file: string
  readonly hash: Hash
  readonly bytes: Uint8Array
}

/** The hash covers no other file. These depend on nothing but their arguments, as far as they are not sealed. */
const IMPORTS = ['node:assert', 'node:assert/strict', 'node:buffer', 'node:crypto']
const URL_START = 'data:text/javascript;module=baton;base64,'
let areImportsChecked = false
let imports = 0
const loadable = new Set<Hash>()
export const LOAD = { ms: 10_000, stepMs: 500, heapMiB: 256 }

/** @throws BatonError APPLICATION_INVALID */
export function readModuleFile(file: string): ModuleFile {
  try {
    const stats = statSync(file)
    if (!stats.isFile()) throw new Error('it is not a file')
    if (stats.size > LIMITS.moduleBytes) throw new Error(`it has more than ${LIMITS.moduleBytes} bytes`)
    const bytes = readFileSync(file)
    return { file, hash: sha256(bytes), bytes }
  } catch (cause) {
    const remedy = 'name the file of the module'
    throw new BatonError('APPLICATION_INVALID', `the application ${file} cannot be read: ${reasonOf(cause)}`, {
      remedy,
      cause,
    })
  }
}

/** For a pod, whose image has no program that could copy a file. @throws BatonError APPLICATION_INVALID */
export async function readModuleInput(): Promise<ModuleFile> {
  const [chunks, file] = [[] as Buffer[], 'standard input']
  let size = 0
  for await (const chunk of process.stdin) {
    size += chunk.length
    if (size > LIMITS.moduleBytes)
      throw new BatonError('APPLICATION_INVALID', `${file} has more than ${LIMITS.moduleBytes} bytes`)
    chunks.push(chunk)
  }
  const bytes = Buffer.concat(chunks)
  return { file, hash: sha256(bytes), bytes }
}

/** Loads the bytes that were hashed, whatever the file has by now. Each call runs the file anew, as another node would. */
export async function importModule({ hash, bytes }: ModuleFile): Promise<{ readonly default?: unknown }> {
  checkImports()
  installSeal()
  // Without a name, each line of a stack would have the whole module.
  const source = Buffer.concat([bytes, Buffer.from(`\n//# sourceURL=${hash}.mjs\n`)])
  const url = `${URL_START}${source.toString('base64')}`
  if (!loadable.has(hash)) await tryInThread(url)
  loadable.add(hash)
  return import(/* @vite-ignore */ `${url}#${imports++}`)
}

/** LE53: no timer stops an import, so a thread that can be ended runs the file first. The errors of the file show in the real import. */
async function tryInThread(url: string): Promise<void> {
  const script = `
    const { parentPort, workerData: allowed } = process.getBuiltinModule('node:worker_threads')
    process.getBuiltinModule('node:module').registerHooks({ resolve: (name, context, next) => next(allowed.includes(name) ? name : 'refused:', context) })
    process.on('uncaughtException', () => {})
    import(allowed[0]).catch(() => {}).then(() => setImmediate(() => parentPort.postMessage(null)))`
  const resourceLimits = { maxOldGenerationSizeMb: LOAD.heapMiB }
  const worker = new Worker(script, {
    eval: true,
    workerData: [url, ...IMPORTS],
    resourceLimits,
    stdout: true,
    stderr: true,
  })
  try {
    await withinLoadTime(once(worker, 'message'))
  } finally {
    void worker.terminate()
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

function checkImports(): void {
  if (areImportsChecked) return
  areImportsChecked = true
  registerHooks({
    resolve(specifier, context, next) {
      if (context.parentURL?.startsWith(URL_START) !== true || IMPORTS.includes(specifier))
        return next(specifier, context)
      throw new Error(`it imports ${specifier}, but must be one file that imports only ${IMPORTS.join(', ')}`)
    },
  })
}
