/** LE53: a test of a module ends, also if a call into the module does not. */

import { BatonError } from '@baton/shared/base/errors'
import { CALL_MS } from '@baton/shared/core/chain/execution/overruns'
import { leaveSeal } from '../../daemon/chain/application/sealed.ts'
import { keepLoopsStoppable, TIMED_OUT, withinMs } from '../../platform/program/time-limit.ts'

/** Far above the limit of a node, so that a busy host fails no test. */
const ENDLESS_MS = 10_000

/** @throws BatonError APPLICATION_INVALID */
export function unlessEndless<Result>(what: string, run: () => Result): Result {
  keepLoopsStoppable()
  const result = withinMs(ENDLESS_MS, run)
  if (result !== TIMED_OUT) return result
  leaveSeal()
  const why = `MODULE_LIMIT: ${what} has not ended within ${ENDLESS_MS / 1_000} s, and a node allows ${CALL_MS.full} ms`
  throw new BatonError('APPLICATION_INVALID', why, { remedy: 'correct the module' })
}
