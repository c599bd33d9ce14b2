/** The calls of the library that read files. `web/key-files.ts` takes the place of this file where there are none. */

import { BatonError } from '@baton/shared/base/errors'
import { reasonOf } from '../platform/files/file-error.ts'
import { readText } from '../platform/text/read-text.ts'
import { contextFiles, readContextFiles } from '../setup/config/context-file.ts'
import { type ContextOptions, optionsOf } from './context-options.ts'
import { importReadingKey, READING_KEY_REMEDY, type ReadingKey } from './sealed/reading-key.ts'

export { loadKey } from '../setup/identity/load-key.ts'

/**
 * The options for `new BatonClient` from the file of a context.
 * @param file default: the files of `BATON_CONTEXT`, or `~/.config/baton/context.json`
 * @throws BatonError CONFIG_UNREADABLE, CONFIG_INVALID
 */
export async function loadContext(file?: string): Promise<ContextOptions> {
  const context = readContextFiles(file === undefined ? contextFiles() : [file])
  if (context !== null) return optionsOf(context)
  throw new BatonError('CONFIG_UNREADABLE', 'no context is named', { remedy: 'give its file, or set BATON_CONTEXT' })
}

/** @throws BatonError IDENTITY_INVALID */
export async function loadReadingKey(file: string): Promise<ReadingKey> {
  let text: string
  try {
    text = readText(file)
  } catch (cause) {
    const message = `the reading key ${file} cannot be read: ${reasonOf(cause)}`
    throw new BatonError('IDENTITY_INVALID', message, { remedy: READING_KEY_REMEDY, cause })
  }
  return importReadingKey(text, file)
}
