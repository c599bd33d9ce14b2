/**
 * BK5: a file or folder is written under another name, put on stable storage, and only then gets its name. So what has its name is whole, whether the
 * disk runs full, the process is killed or the power fails.
 */
import { randomBytes } from 'node:crypto'
import { closeSync, fsyncSync, linkSync, lstatSync, openSync, readdirSync, renameSync, rmSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { reasonOf } from './file-error.ts'

/** In the name of everything that is not whole. */
export const PARTIAL = '.partial-'

export class PartialOutput {
  /** Where to write. It does not exist yet, and no other process has this name. */
  readonly path: string
  readonly target: string

  constructor(target: string) {
    this.target = resolve(target)
    this.path = `${this.target}${PARTIAL}${randomBytes(4).toString('hex')}`
  }

  /** Takes the place of the target, if there is one. */
  replace(): void {
    syncAll(this.path)
    renameSync(this.path, this.target)
    syncFolder(dirname(this.target))
  }

  /** Of two processes with one target, the second fails. @throws BatonError CONFIG_INVALID when the target exists */
  finish(): void {
    syncAll(this.path)
    try {
      // Unlike a rename, a link never replaces a file.
      linkSync(this.path, this.target)
      rmSync(this.path)
    } catch {
      // Folders have no links, nor have files on a memory stick.
      refuseExisting(this.target)
      renameSync(this.path, this.target)
    }
    syncFolder(dirname(this.target))
  }

  /** Never throws: it is called because of another error. */
  discard(): void {
    try {
      rmSync(this.path, { recursive: true, force: true })
    } catch {
      // Its name says what it is.
    }
  }
}

/** @throws BatonError CONFIG_INVALID */
export function refuseExisting(path: string, option = '--out'): void {
  if (!isTaken(path)) return
  throw new BatonError('CONFIG_INVALID', `${path} exists: nothing was written`, {
    why: 'the command never overwrites a file',
    remedy: `choose another name with ${option}; what exists is never overwritten`,
  })
}

/** Also by a link that leads nowhere. */
export function isTaken(path: string): boolean {
  try {
    lstatSync(path)
    return true
  } catch {
    return false
  }
}

/** The error to throw for one that has occurred while `path` was written. */
export function notWritten(path: string, error: unknown): BatonError {
  if (error instanceof BatonError) return error
  return new BatonError('STORAGE_FAILED', `${path} cannot be written: ${reasonOf(error)}`, {
    remedy: 'check the folder, its permissions and its space, or choose another place; then repeat the command',
    cause: error,
  })
}

/** A rename is on disk once its folder is synced. Windows cannot open folders; there the file system does this itself. */
export function syncFolder(folder: string): void {
  if (process.platform !== 'win32') sync(folder)
}

function syncAll(path: string): void {
  if (lstatSync(path).isDirectory()) {
    for (const name of readdirSync(path)) syncAll(join(path, name))
    syncFolder(path)
  } else sync(path)
}

function sync(path: string): void {
  // Windows syncs only what is open for writing.
  const opened = openSync(path, process.platform === 'win32' ? 'r+' : 'r')
  try {
    fsyncSync(opened)
  } finally {
    closeSync(opened)
  }
}
