/** CLI2: results go to standard output, everything else to standard error. */
import { BatonError } from '@baton/shared/errors'
import { EXIT_STATUS } from './exit-status.ts'
import { explainError, formatError, toCoded } from './explain-error.ts'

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
    process.stderr.write(`${JSON.stringify(toCoded(error).toJSON())}\n`)
    return
  }
  process.stderr.write(formatError(explained))
  if (explained.exitStatus === EXIT_STATUS.internal && error instanceof Error && !(error instanceof BatonError)) {
    process.stderr.write(`${error.stack}\n`)
  }
}

export function print(text: string): void {
  process.stdout.write(`${text}\n`)
}

export function printJson(value: unknown): void {
  print(JSON.stringify(value))
}

/** A reader that closes the pipe early (`baton status | head`) is not an error. */
export function endQuietlyOnClosedPipe(): void {
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE') process.exit(process.exitCode ?? 0)
    throw error
  })
}
