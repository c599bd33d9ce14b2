import { open } from 'node:fs/promises'
import { BatonError } from '@baton/shared/errors'
import { reasonOf } from '../../../config/file-error.ts'

export interface Output {
  /** Writes all of it or, to a file, nothing. Resolves when there is room for more. */
  write(text: string): Promise<void>
  close(): Promise<void>
}

/** A new file, or standard output. @throws BatonError CONFIG_INVALID when the file exists, STORAGE_FAILED */
export async function openOutput(path: string | undefined, option = '--out'): Promise<Output> {
  if (path === undefined) return { write: writeOut, close: async () => undefined }
  const file = await open(path, 'wx').catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'EEXIST') throw failed(path, option, error)
    throw new BatonError('CONFIG_INVALID', `${path} exists: nothing was written`, {
      remedy: `name a new file with ${option}`,
    })
  })
  let size = 0
  return {
    async write(text) {
      try {
        await file.appendFile(text)
        size += Buffer.byteLength(text)
      } catch (error) {
        // A part of the text may be written.
        await file.truncate(size).catch(() => undefined)
        throw failed(path, option, error)
      }
    },
    close: () => file.close(),
  }
}

function writeOut(text: string): Promise<void> {
  return new Promise((resolve) => {
    process.stdout.write(text, () => resolve())
  })
}

function failed(path: string, option: string, error: unknown): BatonError {
  return new BatonError('STORAGE_FAILED', `${path} cannot be written: ${reasonOf(error)}`, {
    remedy: `check the folder, its permissions and its space, or choose another with ${option}`,
    cause: error,
  })
}
