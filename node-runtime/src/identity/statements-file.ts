import { BatonError } from '@baton/shared/errors'
import type { Jws } from '@baton/shared/ids'
import { reasonOf } from '../config/file-error.ts'
import { readText } from '../text/read-text.ts'

/** Reads a file with one statement per line, as owner commands write it. @param option that names the file @throws BatonError CONFIG_UNREADABLE */
export function readStatements(option: string, file: string): readonly Jws[] {
  try {
    return readText(file)
      .split(/\s+/)
      .filter((line) => line !== '') as Jws[]
  } catch (error) {
    throw new BatonError('CONFIG_UNREADABLE', `${option} ${file} cannot be read: ${reasonOf(error)}`, { cause: error })
  }
}
