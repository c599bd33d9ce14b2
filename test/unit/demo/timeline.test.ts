import { expect, test } from 'vitest'
import type { NodeFiles } from '../../../node-runtime/src/operator/network/init.ts'
import { switchFigures } from '../../../node-runtime/src/trial/demo/figures.ts'
import { HEIGHTS_KEPT, Timeline } from '../../../node-runtime/src/trial/local-network/timeline.ts'

const NODE = { node: 'c1-y1', cluster: 'c1', site: 'y' } as NodeFiles
const PEER = { node: 'c2-x1', cluster: 'c2', site: 'x' } as NodeFiles

function recorded(): Timeline {
  const timeline = new Timeline()
  timeline.record(PEER, { event: 'decided', height: 7, at: 100 })
  timeline.record(NODE, { event: 'decided', height: 7, at: 102 })
  timeline.record(PEER, { event: 'suspected', at: 201 })
  timeline.record(NODE, { event: 'claiming', epoch: 2, at: 205 })
  timeline.record(NODE, { event: 'promoted', epoch: 2, at: 220 })
  timeline.record(PEER, { event: 'decided', height: 8, at: 260 })
  timeline.record(PEER, { event: 'decided', height: 9, at: 290 })
  return timeline
}

test('the times of a switch count from the fault, and only for its cluster', () => {
  const timeline = recorded()
  expect(timeline.detectedAtMs('c1', 200)).toBe(205)
  expect(timeline.grantedAtMs('c1', 2, 200)).toBe(220)
  expect(timeline.grantedAtMs('c1', 3, 200)).toBeUndefined()
  expect(timeline.promotions(0).map(({ node, epoch }) => [node, epoch])).toEqual([['c1-y1', 2]])
  expect([1, 2].map((epoch) => timeline.isPromotedAbove('c1', epoch))).toEqual([true, false])
  expect(timeline.isPromotedAbove('c2', 1)).toBe(false)
})

test('a height is decided when the first node decides it', () => {
  const timeline = recorded()
  expect(timeline.decidedAtMs(7)).toBe(100)
  // c1-y1 decided 7 at 102, but the network had decided it before the fault at 101.
  expect(timeline.nextDecision(101)).toEqual({ height: 8, atMs: 260 })
  expect(timeline.nextDecision(290)).toBeUndefined()
})

test('a demo that runs for days keeps the times of its last heights only', () => {
  const timeline = new Timeline()
  for (let height = 1; height <= HEIGHTS_KEPT + 1; height++)
    timeline.record(PEER, { event: 'decided', height, at: height })
  timeline.record(NODE, { event: 'decided', height: 1, at: 1 })
  expect([timeline.decidedAtMs(1), timeline.decidedAtMs(1, 'c2')]).toEqual([undefined, undefined])
  expect([timeline.decidedAtMs(2), timeline.decidedAtMs(2, 'c2')]).toEqual([2, 2])
})

test('the longest gap includes the time up to the end of the span', () => {
  const timeline = recorded()
  expect(timeline.longestGapMs(100, 300)).toBe(160)
  expect(timeline.longestGapMs(290, 400)).toBe(110)
})

test('a recovery ends only for its own cluster and epoch', () => {
  const timeline = recorded()
  timeline.record(NODE, { event: 'recovery-began', epoch: 3, at: 300 })
  timeline.record(PEER, { event: 'recovery-ended', epoch: 3, at: 310 })
  timeline.record(NODE, { event: 'recovery-ended', epoch: 2, at: 320 })
  expect(timeline.recoveredAtMs('c1', 3)).toBeUndefined()
  timeline.record(NODE, { event: 'recovery-ended', epoch: 3, at: 330 })
  expect(timeline.recoveredAtMs('c1', 3)).toBe(330)
})

test('a cluster votes again when a block is decided with its vote, not when others decided that block without it', () => {
  const timeline = recorded()
  timeline.record(PEER, { event: 'decided', height: 10, at: 300 })
  timeline.record({ ...PEER, cluster: 'c1' as never }, { event: 'decided', height: 10, at: 340 })
  const fault = { case: 'kill', atMs: 200, healedAtMs: 400, lostMasters: [{ cluster: 'c1', epoch: 1 }] }
  const commits = new Map([[10, [{ cluster: 'c1', epoch: 2, at: 'c1' }]]])
  expect(switchFigures(fault, timeline, commits)).toMatchObject([{ outageMs: 140 }])
})
