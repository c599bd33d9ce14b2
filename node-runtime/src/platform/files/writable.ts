/** HO5: whether a file can be written, before anything is changed. */
import { accessSync, constants, existsSync, statSync } from 'node:fs'
import { dirname } from 'node:path'
import { reasonOf } from './file-error.ts'

/** Why this user can write no file into this folder, which may still have to be made; null if it can. */
export function whyNotWritable(folder: string): string | null {
  if (!existsSync(folder) && dirname(folder) !== folder) return whyNotWritable(dirname(folder))
  if (statSync(folder, { throwIfNoEntry: false })?.isDirectory() === false) return `${folder} is not a folder`
  const error = accessError(folder)
  return error === null ? null : reasonOf(error)
}

/** The mode of the file does not matter for that, but a single file can be mounted read-only too. */
export function canReplace(file: string): boolean {
  return whyNotWritable(dirname(file)) === null && accessError(file)?.code !== 'EROFS'
}

/** Where a file lies that Baton may have to write: where it exists, else where it can be written. The configured place comes first. */
export function placeOf(configured: string, inData: string): string {
  return [configured, inData].find((file) => existsSync(file)) ?? (canReplace(configured) ? configured : inData)
}

function accessError(path: string): NodeJS.ErrnoException | null {
  try {
    accessSync(path, constants.W_OK)
    return null
  } catch (error) {
    return error as NodeJS.ErrnoException
  }
}
