import { constants, copyFileSync, existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { BatonError } from '@baton/shared/errors'
import { reasonOf } from './file-error.ts'

export interface FileToWrite {
  /** Relative to the folder. */
  readonly path: string
  readonly content: string
  /** Mode 0600; everything else is 0644. */
  readonly secret?: boolean
}

/** For a file that may be too large for a text. */
export interface FileToCopy {
  readonly path: string
  readonly copyOf: string
}

export type NewFile = FileToWrite | FileToCopy

/**
 * Writes new files. If one of them already exists, writes none.
 * @throws BatonError CONFIG_INVALID naming the file that exists, STORAGE_FAILED
 */
export function writeNewFiles(folder: string, files: readonly NewFile[]): void {
  const existing = files.find(({ path }) => existsSync(join(folder, path)))
  if (existing !== undefined) {
    throw new BatonError('CONFIG_INVALID', `${join(folder, existing.path)} exists: nothing was written`, {
      remedy: 'choose another folder with --out; existing keys are never overwritten',
    })
  }
  try {
    for (const each of files) {
      const file = join(folder, each.path)
      mkdirSync(dirname(file), { recursive: true, mode: 0o755 })
      // Both fail if the file has appeared since the check.
      if ('copyOf' in each) copyFileSync(each.copyOf, file, constants.COPYFILE_EXCL)
      else writeFileSync(file, each.content, { mode: each.secret === true ? 0o600 : 0o644, flag: 'wx' })
    }
  } catch (error) {
    throw new BatonError('STORAGE_FAILED', `${folder} cannot be written: ${reasonOf(error)}`, {
      remedy: 'check the folder, its permissions and its space, or choose another with --out',
      cause: error,
    })
  }
}
