/** LE38: a module on which members agree is one JavaScript file, named by its SHA-256. */

import { readFileSync, statSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import type { Hash } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { reasonOf } from '../../../platform/files/file-error.ts'
import { type RunAnew, runsOf } from './run-anew.ts'
import { installSeal } from './sealed.ts'
import { tryImport, withinLoadTime } from './trial-import.ts'

export interface ModuleFile {
  readonly file: string
  readonly hash: Hash
  readonly bytes: Uint8Array
}

/** The hash covers no other file. These depend on nothing but their arguments, as far as they are not sealed. */
const IMPORTS = ['node:assert', 'node:assert/strict', 'node:buffer', 'node:crypto']
const URL_START = 'data:text/javascript;module=baton;base64,'
let areImportsChecked = false
const loadable = new Map<Hash, RunAnew>()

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
  if (!loadable.has(hash)) {
    // Without a name, each line of a stack would have the whole module.
    const source = Buffer.concat([bytes, Buffer.from(`\n//# sourceURL=${hash}.mjs\n`)])
    const url = `${URL_START}${source.toString('base64')}`
    await tryImport(url, IMPORTS)
    loadable.set(hash, loadable.get(hash) ?? runsOf(url))
  }
  return withinLoadTime(loadable.get(hash)!())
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
