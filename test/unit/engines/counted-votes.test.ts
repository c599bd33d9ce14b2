import type { Hash } from '@baton/shared/base/ids'
import type { SignRequest, SignStep } from '@baton/shared/formats/log/sign-state'
import { expect, test } from 'vitest'
import { CountedVotes } from '../../../node-runtime/src/daemon/engines/cometbft/counted-votes.ts'

const MINUTE = 60_000
const BLOCK = 'b'.repeat(64) as Hash

function request(height: number, step: SignStep = 'precommit', block: Hash | null = BLOCK): SignRequest {
  return { height, round: 0, step, block, content: BLOCK, date: new Uint8Array() }
}

/** Signs and decides heights in a row; returns those after which the node says that it misses blocks. */
function run(votes: CountedVotes, from: number, count: number, counted: (height: number) => boolean): number[] {
  return Array.from({ length: count }, (_, n) => from + n).filter((height) => {
    votes.signed(request(height))
    for (const due of votes.due(height)) votes.decided(due, counted(due))
    return votes.missed() > 0
  })
}

test('[SP4] a node whose signed votes miss ten blocks in a row says so, until one counts or for ten minutes', () => {
  let now = 0
  const votes = new CountedVotes(() => now)
  expect(run(votes, 1, 30, (height) => height % 10 === 0)).toEqual([])
  expect(run(votes, 31, 15, (height) => height === 43)).toEqual([40, 41, 42])
  run(votes, 46, 30, () => false)
  votes.reset()
  now += 9 * MINUTE
  expect(votes.missed()).toBe(10)
  now += MINUTE
  expect(votes.missed()).toBe(0)
})

test('blocks without a signed vote do not count: the cluster had nothing to say about them', () => {
  const votes = new CountedVotes(() => 0)
  for (let height = 1; height <= 30; height++) {
    votes.signed(request(height, 'prevote'))
    votes.signed(request(height, 'precommit', null))
    expect(votes.due(height)).toEqual([])
  }
  run(votes, 31, 9, () => false)
  votes.reset()
  expect(run(votes, 40, 9, () => false)).toEqual([])
})
