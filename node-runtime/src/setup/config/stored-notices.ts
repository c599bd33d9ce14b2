/** The file in which a node keeps notices, and the members that follow from it. A node has verified each line before it wrote it. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import type { Jws } from '@baton/shared/base/ids'
import { reasonOf } from '../../platform/files/file-error.ts'

export const NOTICES_FILE = 'notices.jws'

/** @throws BatonError STORAGE_FAILED */
export function storedNotices(dataFolder: string): readonly Jws[] {
  const file = join(dataFolder, NOTICES_FILE)
  try {
    return existsSync(file) ? (readFileSync(file, 'utf8').split('\n').filter(Boolean) as Jws[]) : []
  } catch (error) {
    throw unusableNotices(file, error)
  }
}

export function unusableNotices(file: string, cause: unknown): BatonError {
  return new BatonError('STORAGE_FAILED', `${file} cannot be used: ${reasonOf(cause)}`, { cause })
}
