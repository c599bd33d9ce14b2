/** What the daemons of one validator show about each other. */
import type { NodeId } from '@baton/shared/base/ids'
import { engineFault } from '@baton/shared/core/node/delivery/engine-faults'
import type { ChainReport, NodeEngine, Standing } from '@baton/shared/formats/engine-report'
import { expect, test } from 'vitest'
import { cutOffBeside } from '../../../node-runtime/src/daemon/engines/cometbft/cut-off.ts'

function daemon(node: string, chain: Partial<ChainReport> = {}, standing: Partial<Standing> = {}): NodeEngine {
  const { height = 100 } = chain
  const seen = { id: 'chain', height, lastBlockMsAgo: 0, stalled: false, missedInRow: 0, membership: 'in' } as const
  const counts = { signed: 101, blocks: 0, missed: 0, evidence: 0, accusedAt: null, peers: 2 }
  const report = { height, result: 'good', ...counts, ...chain, standing: { ...seen, ...standing } }
  return { node: node as NodeId, problem: null, chain: report }
}

const STALLED = daemon('n2', {}, { stalled: true })
const MISSING = daemon('n2', {}, { missedInRow: 3 })
const OTHER_HASH = daemon('n1', { result: 'bad' })

test.each([
  ['all is well', daemon('n2'), [daemon('n1')], undefined],
  ['three blocks lack signed votes', MISSING, [daemon('n1')], 'missed-votes'],
  ['two blocks lack them', daemon('n2', {}, { missedInRow: 2 }), [daemon('n1')], undefined],
  ['the cluster signs nothing', daemon('n2', { signed: 50 }, { missedInRow: 9 }), [daemon('n1')], undefined],
  ['the validator is jailed', daemon('n2', {}, { missedInRow: 9, membership: 'jailed' }), [daemon('n1')], undefined],
  ['the master also lacks blocks', MISSING, [daemon('n1', { height: 90 })], 'behind'],
  ['the master runs another chain', MISSING, [daemon('n1', { height: 90 }, { id: 'fork' })], undefined],
  ['its own daemon is not in step', { ...MISSING, problem: 'it lacks blocks' }, [daemon('n1')], undefined],
  ['the chain waits for a signed vote', daemon('n2', { lacksVote: true }), [daemon('n1')], 'missed-votes'],
  ['the hashes differ, and nothing shows which is right', daemon('n2'), [OTHER_HASH], undefined],
  ['a third daemon has its hash', daemon('n2'), [OTHER_HASH, daemon('n3')], 'result-mismatch'],
  ['a later block confirms its hash', daemon('n2', { height: 101 }), [OTHER_HASH], 'result-mismatch'],
  ['the hashes differ, and the chain stalls', STALLED, [OTHER_HASH], 'result-mismatch'],
  ['a third daemon has the hash of the master', STALLED, [OTHER_HASH, daemon('n3', { result: 'bad' })], undefined],
])('[PL1] what a standby holds against its master when %s', (_, own, others, error) => {
  const results = new Map([[100, 'good']])
  expect(engineFault('n1' as NodeId, { own, others, results, from: 10 })?.error).toBe(error)
})

test('[PL1] the blocks that a takeover costs do not count against the new master', () => {
  expect(engineFault('n1' as NodeId, { own: MISSING, others: [], results: new Map(), from: 97 })).toBeNull()
})

test.each([
  ['has no peers beside one that has some', 0, daemon('n2'), 'it has no peers, and that of n2 has'],
  ['has no peers, like the other', 0, daemon('n2', { peers: 0 }), null],
  ['has no peers beside one that lacks blocks', 0, daemon('n2', { height: 99 }), null],
  ['has peers', 1, daemon('n2'), null],
])('[SG4] the daemon of a master that %s', (_, peers, other, why) => {
  expect(cutOffBeside({ chain: 'chain', height: 100, peers, isMaster: true }, [other])).toBe(why)
})

test('[SG4] a daemon that is far ahead disables a standby only if it has peers, and no third daemon agrees with the standby', () => {
  const beside = (...others: NodeEngine[]) =>
    cutOffBeside({ chain: 'chain', height: 100, peers: 9, isMaster: false }, others)
  expect(beside(daemon('n1', { height: 999 }))).toContain('gets no blocks')
  expect(beside(daemon('n1', { height: 999, peers: 0 }))).toBeNull()
  expect(beside(daemon('n1', { height: 999 }), daemon('n3'))).toBeNull()
})
