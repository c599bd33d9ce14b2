import type { Hash } from '@baton/shared/base/ids'
import type { SignRequest, SignStep } from '@baton/shared/formats/log/sign-state'
import { expect, test } from 'vitest'
import { OpenVotes } from '../../../node-runtime/src/daemon/engines/cometbft/open-votes.ts'

const BLOCK = 'b'.repeat(64) as Hash

function request(height: number, step: SignStep, block: Hash | null): SignRequest {
  return { height, round: 0, step, block, content: BLOCK, date: new Uint8Array() }
}

test('only a precommit for a block is looked for in the chain, once, and not for ever', () => {
  const votes = new OpenVotes()
  votes.signed(request(1, 'prevote', BLOCK))
  votes.signed(request(1, 'precommit', null))
  for (const height of [2, 3, 4]) votes.signed(request(height, 'precommit', BLOCK))
  expect(votes.due(3)).toEqual([2, 3])
  votes.decided(3)
  expect([votes.due(4), votes.due(52)]).toEqual([[2, 4], [4]])
})
