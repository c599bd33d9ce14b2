/** CLI2: results go to standard output, everything else to standard error. */

import { writeFileSync } from 'node:fs'
import { Socket } from 'node:net'
import type { Writable } from 'node:stream'
import { BatonError } from '@baton/shared/base/errors'
import { inert, inertLines, oneLine } from '../text/inert.ts'
import { EXIT_STATUS } from './exit-status.ts'
import { explainError, formatError, toCoded } from './explain-error.ts'
import { ListingError } from './listing-error.ts'

export interface OutputOptions {
  readonly json?: boolean
}

/** Parses an option whose value is a list of names, separated by commas. */
export function list(text: string): string[] {
  return text.split(',').map((name) => name.trim())
}

/** Wraps the action of a command: explains its errors, and sets the exit status that belongs to them (CLI1). */
export function guarded<Arguments extends unknown[]>(
  action: (...input: Arguments) => Promise<void>,
): (...input: Arguments) => Promise<void> {
  return async (...input) => {
    try {
      await action(...input)
    } catch (error) {
      fail(
        error,
        input.some((argument) => (argument as OutputOptions | undefined)?.json === true),
      )
    }
  }
}

/** Prints the error, with `json` as one JSON line, and sets the exit status. It does not end the process. */
export function fail(error: unknown, json = false): void {
  const explained = explainError(error)
  process.exitCode = explained.exitStatus
  if (json) {
    printAside(JSON.stringify(toCoded(error).toJSON()))
    return
  }
  process.stderr.write(
    formatError({ ...inert(explained), ...(error instanceof ListingError && { what: explained.what }) }),
  )
  if (explained.exitStatus === EXIT_STATUS.internal && error instanceof Error && !(error instanceof BatonError)) {
    process.stderr.write(`${error.stack?.replace(error.message, oneLine)}\n`)
  }
}

/** Its line breaks are kept, so text of another party in it needs `oneLine`. */
export function print(text: string): void {
  process.stdout.write(`${inertLines(text)}\n`)
}

/** Prints each text as one line, whatever it has. */
export function printLines(...lines: readonly string[]): void {
  print(lines.map(oneLine).join('\n'))
}

/** One line on standard error. */
export function printAside(line: string): void {
  process.stderr.write(`${oneLine(line)}\n`)
}

export function printWarning(warning: string, { json }: { readonly json?: boolean | undefined }): void {
  printAside(json === true ? JSON.stringify({ warning }) : `warning: ${warning}`)
}

export function printJson(value: unknown): void {
  print(JSON.stringify(value))
}

/**
 * BK5: a command whose output is cut off does not end with status 0. It still finishes its work, because a payment or a switch must not stop half-way.
 * A reader that closes the pipe early (`baton status | head`) is not an error.
 */
export function watchOutput(json: boolean): void {
  let lost: Error | null = null
  const note = (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') lost ??= error
    return error
  }
  process.stdout.on('error', note)
  // To a file, Node writes once and does not look how much the disk has taken.
  if (!(process.stdout instanceof Socket)) {
    ;(process.stdout as Writable)._write = (chunk: Uint8Array, _, done) => {
      try {
        writeFileSync(process.stdout.fd, chunk)
      } catch (error) {
        return done(note(error as Error))
      }
      done()
    }
  }
  process.on('exit', (status) => {
    if (lost === null || status !== 0) return
    const remedy = 'do not use what was written. The command has done its work: repeat it only if it just reads'
    fail(
      new BatonError('STORAGE_FAILED', `standard output is not whole: ${lost.message}`, {
        why: 'the file or device did not take all of the output',
        remedy,
      }),
      json,
    )
  })
}

/** For a command that only lists, and may do so for long: it ends when its output is no longer taken. */
export function endWithOutput(): void {
  process.stdout.on('error', () => process.exit())
}
