/** Answers the checks of statements that a verification of the core yields. */

import { success } from '@baton/shared/base/result'
import type { Answers, StatementCheck, Verification } from '@baton/shared/core/node/inbox/checks'
import { verifyStatement } from '@baton/shared/trust/statements'

export async function checkStatement({ type, statement, keys }: StatementCheck): Promise<Answers['statement']> {
  const verified = await verifyStatement(type, statement, keys)
  return verified.ok ? success(verified.payload) : verified
}

export async function runStatementChecks<Outcome>(work: Verification<Outcome, StatementCheck>): Promise<Outcome> {
  let next = work.next()
  while (!next.done) next = work.next(await checkStatement(next.value))
  return next.value
}
