import { expect, test } from 'vitest'
import { voteGaps } from '../../../node-runtime/src/trial/demo/cometbft-beside.ts'

const ALL = ['c1', 'c2', 'c3', 'c4']
const fault = {
  case: 'site-lost',
  atMs: 1_000,
  healedAtMs: 2_000,
  lostMasters: [
    { cluster: 'c1', epoch: 1 },
    { cluster: 'c2', epoch: 1 },
    { cluster: 'c3', epoch: 1 },
  ],
}

test('the silence of a validator lasts from the fault to a block that it has voted for afterwards', () => {
  const blocks = [
    { height: 4, atMs: 900, signed: ['c1', 'c4'] },
    { height: 5, atMs: 1_100, signed: ALL },
    { height: 6, atMs: 1_300, signed: ['c2', 'c4'] },
    { height: 7, atMs: 1_600, signed: ['c1', 'c2', 'c4'] },
    { height: 8, atMs: 2_100, signed: ['c1', 'c2', 'c4'] },
  ]
  expect(voteGaps(fault, blocks)).toEqual([
    { case: 'site-lost', cluster: 'c1', missedBlocks: 1, silentMs: 600 },
    { case: 'site-lost', cluster: 'c2', missedBlocks: 0, silentMs: 300 },
    { case: 'site-lost', cluster: 'c3', missedBlocks: 2, silentMs: null },
  ])
})
