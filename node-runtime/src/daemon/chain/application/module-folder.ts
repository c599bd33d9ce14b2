/** LE38: the modules that an operator has installed. A node keeps them for ever, because it executes each block with the module of its height. */

import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fromUtf8 } from '@baton/shared/base/crypto/bytes'
import { BatonError } from '@baton/shared/base/errors'
import type { Hash } from '@baton/shared/base/ids'
import { storageError } from '../../../platform/files/storage-error.ts'
import { writeNewFile } from '../../../platform/files/write-files.ts'
import type { ModuleFile } from './module-file.ts'
import { readModuleFile } from './module-file.ts'

const FOLDER = 'applications'
const NAME = /^([0-9a-f]{64})\.mjs$/
/** Has the hash of the module that the configuration named at the last start, or nothing for the built-in application. */
const FIRST_FILE = 'application.sha256'

export function installedIn(dataFolder: string): readonly Hash[] {
  const folder = join(dataFolder, FOLDER)
  return existsSync(folder)
    ? readdirSync(folder).flatMap((name) => (NAME.exec(name)?.[1] as Hash | undefined) ?? [])
    : []
}

/** @throws BatonError APPLICATION_INVALID, also when the file was changed */
export function readInstalled(dataFolder: string, hash: Hash): ModuleFile {
  const module = readModuleFile(fileOf(dataFolder, hash))
  if (module.hash === hash) return module
  throw new BatonError('APPLICATION_INVALID', `${module.file} has another hash than its name says`, {
    remedy: 'delete the file, and install the module again',
  })
}

/** Returns false if it was there. @throws BatonError STORAGE_FAILED, APPLICATION_INVALID */
export function install(dataFolder: string, { file, hash, bytes }: ModuleFile): boolean {
  if (installedIn(dataFolder).includes(hash)) {
    readInstalled(dataFolder, hash)
    return false
  }
  const text = fromUtf8(bytes)
  if (text === null)
    throw new BatonError('APPLICATION_INVALID', `${file} is not UTF-8`, { remedy: 'correct the module' })
  try {
    mkdirSync(dataFolder, { recursive: true, mode: 0o700 })
    mkdirSync(join(dataFolder, FOLDER), { recursive: true })
  } catch (error) {
    throw storageError(error, dataFolder, 'install a module')
  }
  writeNewFile(fileOf(dataFolder, hash), text)
  return true
}

/** Installs the modules that lie beside the configuration, as in a pod. @throws as `install` */
export function installFrom(folder: string, dataFolder: string): void {
  const has = installedIn(dataFolder)
  for (const hash of installedIn(folder)) if (!has.includes(hash)) install(dataFolder, readInstalled(folder, hash))
}

/** Changes with the content, the owner and the mode of the file. */
export function markOf(dataFolder: string, hash: Hash): string {
  const stats = statSync(fileOf(dataFolder, hash), { bigint: true, throwIfNoEntry: false })
  return `${stats?.ino} ${stats?.size} ${stats?.ctimeNs}`
}

/** Where a module is, from the data folder on. */
export function pathOfModule(hash: Hash): string {
  return `${FOLDER}/${hash}.mjs`
}

/** Undefined: no start has noted it. Null: the built-in application. */
export function notedFirst(dataFolder: string): Hash | null | undefined {
  const file = join(dataFolder, FIRST_FILE)
  return existsSync(file) ? (readFileSync(file, 'utf8').trim() as Hash) || null : undefined
}

/** @throws BatonError STORAGE_FAILED */
export function noteFirst(dataFolder: string, hash: Hash | null): void {
  try {
    writeFileSync(join(dataFolder, FIRST_FILE), `${hash ?? ''}\n`, { mode: 0o600, flush: true })
  } catch (error) {
    throw storageError(error, dataFolder, 'note the module')
  }
}

function fileOf(dataFolder: string, hash: Hash): string {
  return join(dataFolder, pathOfModule(hash))
}
