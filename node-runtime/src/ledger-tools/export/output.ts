import { open } from 'node:fs/promises'
import { notWritten, PartialOutput, refuseExisting } from '../../platform/files/whole-output.ts'
import { endWithOutput } from '../../platform/program/command-io.ts'

export interface Output {
  /** Writes all of it or, to a file, nothing. Resolves when there is room for more. */
  write(text: string): Promise<void>
  /** Gives a file its name (BK5). */
  finish(): Promise<void>
  /** Keeps what is written under a name that says that it is a part. Returns that name; null when there is no file. */
  breakOff(isWorthKeeping: boolean): Promise<string | null>
}

/** A new file with mode 0600, or standard output. @throws BatonError CONFIG_INVALID when the file exists, STORAGE_FAILED */
export async function openOutput(path: string | undefined): Promise<Output> {
  if (path === undefined) return standardOutput()
  refuseExisting(path)
  const failed = (error: unknown): never => {
    throw notWritten(path, error)
  }
  const output = new PartialOutput(path)
  const file = await open(output.path, 'wx', 0o600).catch(failed)
  let size = 0
  return {
    async write(text) {
      try {
        await file.appendFile(text)
        size += Buffer.byteLength(text)
      } catch (error) {
        // A part of the text may be written.
        await file.truncate(size).catch(() => undefined)
        failed(error)
      }
    },
    finish: () =>
      file
        .close()
        .then(() => output.finish())
        .catch(failed),
    async breakOff(isWorthKeeping) {
      await file.close().catch(() => undefined)
      if (isWorthKeeping) return output.path
      output.discard()
      return null
    },
  }
}

function standardOutput(): Output {
  endWithOutput()
  return {
    // After an error the process ends, and nothing may count as written meanwhile.
    write: (text) => new Promise((resolve) => process.stdout.write(text, (error) => error == null && resolve())),
    finish: async () => undefined,
    breakOff: async () => null,
  }
}
