/** BK5: replaces small files atomically, so that they are complete after a crash. */
import { writeFileSync } from 'node:fs'
import { BatonError } from '@baton/shared/base/errors'
import { reasonOf } from '../../platform/files/file-error.ts'
import { PartialOutput } from '../../platform/files/whole-output.ts'

/**
 * Replaces the file completely, or leaves it unchanged.
 * @param secret gives the file mode 0600
 * @throws BatonError STORAGE_FAILED
 */
export function replaceFile(file: string, content: string, secret = false): void {
  const output = new PartialOutput(file)
  try {
    writeFileSync(output.path, content, { mode: secret ? 0o600 : 0o644, flag: 'wx' })
    output.replace()
  } catch (error) {
    output.discard()
    throw new BatonError('STORAGE_FAILED', `${file} cannot be written: ${reasonOf(error)}`, { cause: error })
  }
}
