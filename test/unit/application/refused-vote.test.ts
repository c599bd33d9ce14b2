import { BatonError } from '@baton/shared/base/errors'
import type { ClusterId, Hash, Height } from '@baton/shared/base/ids'
import { type ModuleVotes, NO_MODULES, withVote } from '@baton/shared/core/chain/execution/module-votes'
import { expect, test } from 'vitest'
import { explainRefusedVote } from '../../../node-runtime/src/cli/owner/module-plan.ts'

const VOTE = { member: 'c1' as ClusterId, module: 'a' as Hash, from: 50 as Height }

test.each<[string, ModuleVotes, number, string]>([
  [
    'after the agreement',
    { ...NO_MODULES, agreed: [VOTE] },
    1,
    'nothing is left to do: the module begins at height 50',
  ],
  ['twice', { agreed: [], named: new Map([[VOTE.member, VOTE]]) }, 1, 'nothing is left to do: that vote counts'],
  ['too late', NO_MODULES, 49, 'all vote for one later height'],
])('[LE38] a member that votes %s is not told to sign the same vote again', (_, votes, height, remedy) => {
  const outcome = withVote(votes, [VOTE.member], VOTE, height as Height)
  const error = new BatonError('TRANSACTION_REJECTED', outcome.ok ? '' : `${outcome.code}: ${outcome.why}`, {
    remedy: 'sign it again',
  })
  expect(explainRefusedVote(error, 50)).toMatchObject({ code: error.code, remedy: expect.stringContaining(remedy) })
})
