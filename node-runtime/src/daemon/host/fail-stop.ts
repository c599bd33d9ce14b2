/**
 * Logs why a process ends by itself, and returns its exit status (sysexits): EX_SOFTWARE after a broken invariant, EX_IOERR after a failed disk,
 * EX_TEMPFAIL when another process has its place (ID9), EX_CONFIG when the program is too old for the chain (LE19) or lacks its module (LE38).
 */
import { AssertionFailure } from '@baton/shared/base/assert'
import { BatonError } from '@baton/shared/base/errors'
import type { Log } from '@baton/shared/base/log'

export function failStop(log: Log, error: unknown): 70 | 74 | 75 | 78 {
  const fatal = error instanceof BatonError ? error : new BatonError('INTERNAL', String(error), { cause: error })
  const stack = error instanceof Error ? error.stack : undefined
  log.fatal(
    { event: 'fail-stop', code: fatal.code, stack },
    `stopping: ${fatal.message}${fatal.remedy === undefined ? '' : `. ${fatal.remedy}`}`,
  )
  if (fatal.code === 'IDENTITY_IN_USE') return 75
  if (fatal.code === 'RULES_UNKNOWN' || fatal.code === 'APPLICATION_INVALID') return 78
  return error instanceof AssertionFailure ? 70 : 74
}
