import { BatonError } from '@baton/shared/base/errors'
import type { Jws } from '@baton/shared/base/ids'
import { reasonOf } from '../../platform/files/file-error.ts'
import { readText } from '../../platform/text/read-text.ts'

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
