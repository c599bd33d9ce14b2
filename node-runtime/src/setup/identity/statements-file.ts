import { BatonError } from '@baton/shared/base/errors'
import type { Jws } from '@baton/shared/base/ids'
import { READ_LIMITS } from '@baton/shared/base/read-limits'
import { reasonOf } from '../../platform/files/file-error.ts'
import { readText } from '../../platform/text/read-text.ts'

/** Reads a file with one statement per line, as owner commands write it. @param option that names the file @throws BatonError CONFIG_UNREADABLE */
export function readStatements(option: string, file: string): readonly Jws[] {
  try {
    const lines = readText(file)
      .trim()
      .split(/\s+/, READ_LIMITS.fileStatements + 1)
    if (lines.length > READ_LIMITS.fileStatements)
      throw new Error(`it has more than ${READ_LIMITS.fileStatements} statements`)
    return lines.filter((line) => line !== '') as Jws[]
  } catch (error) {
    throw new BatonError('CONFIG_UNREADABLE', `${option} ${file} cannot be read: ${reasonOf(error)}`, { cause: error })
  }
}
