/** Answers the checks of statements that a verification of the core yields. */

import { success } from '@baton/shared/base/result'
import type { Answers, StatementCheck, Verification } from '@baton/shared/core/node/inbox/checks'
import type { KnownGenesis } from '@baton/shared/trust/binding'
import { verifyBound } from '@baton/shared/trust/binding'

export async function checkStatement(
  known: KnownGenesis,
  { type, statement, keys }: StatementCheck,
): Promise<Answers['statement']> {
  const verified = await verifyBound(known, type, statement, keys)
  return verified.ok ? success(verified.payload) : verified
}

export async function runStatementChecks<Outcome>(
  known: KnownGenesis,
  work: Verification<Outcome, StatementCheck>,
): Promise<Outcome> {
  let next = work.next()
  while (!next.done) next = work.next(await checkStatement(known, next.value))
  return next.value
}
