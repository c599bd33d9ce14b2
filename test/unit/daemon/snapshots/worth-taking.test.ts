/** When a node asks a peer for its state, and when it executes the blocks that it lacks. */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { LIMITS } from '@baton/shared/base/limits'
import type { ChainState } from '@baton/shared/core/chain/chain'
import { createStateTree } from '@baton/shared/core/chain/state/state-tree'
import type { ChainReader } from '@baton/shared/core/chain/store'
import type { ElectionState } from '@baton/shared/core/mastership/election/types'
import { afterAll, afterEach, beforeEach, expect, test, vi } from 'vitest'
import { StateQuestions } from '../../../../node-runtime/src/daemon/chain/snapshots/state-questions.ts'
import { StateTaker } from '../../../../node-runtime/src/daemon/chain/snapshots/state-taker.ts'
import { startJobs, testNode } from '../../../support/test-node.ts'
import { changeState } from '../../../support/unpaused.ts'
import { clusterRecovers, smallWorld } from '../../../support/world/lost-disks.ts'
import { KEEPS_ALL, stateOf } from './donor.ts'

const HEIGHT = 100_000
const MIN = LIMITS.stateAheadMin
const folder = mkdtempSync(join(tmpdir(), 'baton-worth-'))
beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())
afterAll(() => rmSync(folder, { recursive: true }))

/** A node with so many entries. Its function says whether it asks for a state. */
function nodeWith(
  entries: number,
  store?: Pick<ChainReader, 'bucketLeaves'>,
): (lacks: number, missed?: number, election?: ElectionState) => boolean {
  const tree = createStateTree(sha256, 256)
  const changes = Array.from({ length: entries }, (_, at) => [`r/${at}`, new Uint8Array(1)] as const)
  const writes = changeState(sha256, tree, changes, { bucketLeaves: () => null })
  const buckets = new Map(writes.map(({ bucket, leaves }) => [bucket, leaves]))
  const chain = { tree, tip: { height: HEIGHT } } as ChainState
  return (lacks, missed = 0, election) => {
    const node = testNode({
      config: { dataFolder: folder },
      state: () => ({ ...stateOf(chain, HEIGHT + lacks), ...(election && { election }) }),
      store: store ?? { bucketLeaves: (bucket: number) => buckets.get(bucket) ?? null },
      links: () => ({ open: () => [{ node: 'c1-1', protocol: 7 }] }),
      send: () => true,
      carried: { missedBlocks: missed },
    })
    const taker = new StateTaker(node, new StateQuestions(node), { restart() {}, copies: KEEPS_ALL })
    node.jobs.start()
    vi.advanceTimersByTime(1)
    node.jobs.stop()
    return taker.isTaking
  }
}

test('[LE20] a node without data takes the state when it lacks 2,000 blocks', () => {
  const takes = nodeWith(0)
  expect([takes(MIN - 1), takes(MIN)]).toEqual([false, true])
})

test('[LE20] a node executes the blocks that the chain has made while it took its state, however many they are', () => {
  const takes = nodeWith(0)
  const missed = 3 * MIN
  expect([missed, missed + MIN - 1, missed + MIN].map((lacks) => takes(lacks, missed))).toEqual([false, false, true])
})

test('[LE20] the larger its own state, the more blocks a node executes rather than taking another', () => {
  const takes = nodeWith(500 * LIMITS.stateEntriesPerBlock)
  expect([takes(MIN + 450), takes(MIN + 550)]).toEqual([false, true])
})

test('[LE20] a node that cannot read its own state takes that of a peer', () => {
  const takes = nodeWith(500 * LIMITS.stateEntriesPerBlock, {
    bucketLeaves() {
      throw new Error('database disk image is malformed')
    },
  })
  expect(takes(MIN)).toBe(true)
})

test('[RT7, DG4] a node that can only go on with a state asks for it every ten seconds, and says who gives none', async () => {
  const state = stateOf({ tree: createStateTree(sha256, 256), tip: { height: 0 } } as ChainState, 100)
  const [ask, note] = [vi.fn(async () => new Uint8Array(0)), vi.fn()]
  const node = testNode({
    config: { dataFolder: folder },
    state: () => ({ ...state, results: { verifying: null, differing: null } }),
    links: () => ({ open: () => [{ node: 'c1-1', protocol: 7 }] }),
    work: { note },
    notices: {},
  })
  new StateTaker(node, { ask } as never, { restart() {}, copies: { ...KEEPS_ALL, hasDropped: () => true } })
  startJobs(node)
  await vi.advanceTimersByTimeAsync(180_000)
  ask.mockClear()
  await vi.advanceTimersByTimeAsync(11_000)
  expect(ask).toHaveBeenCalled()
  expect(note).toHaveBeenLastCalledWith('snapshot', 'c1-1: it gives no state: see its log')
})

test('[GU5, LE20] peers that give no proof of a state keep a node from fetching blocks for 15 s in all', async () => {
  const chain = { tree: createStateTree(sha256, 256), tip: { height: 0 } } as ChainState
  const ask = vi.fn(() => new Promise((_, fail) => setTimeout(fail, LIMITS.stateProofMs, new Error('no proof'))))
  const node = testNode({
    config: { dataFolder: folder },
    state: () => stateOf(chain, MIN),
    store: { bucketLeaves: () => null },
    links: () => ({ open: () => ['c2-1', 'c3-1', 'c4-1'].map((node) => ({ node, protocol: 7, certificate: {} })) }),
    notices: {},
  })
  const taker = new StateTaker(node, { ask } as never, { restart() {}, copies: KEEPS_ALL })
  startJobs(node)
  let withoutBlocks = 0
  for (let second = 0; second < 100; second++) {
    await vi.advanceTimersByTimeAsync(1_000)
    withoutBlocks += Number(taker.isTaking)
  }
  expect(ask).toHaveBeenCalledTimes(4)
  expect(withoutBlocks).toBe(14)
})

test('[RT7, RG6] an ordinary node with a log takes a state beside a master, also a stalled one, but not while it waits to recover', () => {
  const world = smallWorld({ clusters: 4, nodes: 3 })
  const electionOf = (node: string) => world.host(node).state.election
  const takes = (election: ElectionState) => nodeWith(0)(MIN, 0, election)
  const following = electionOf('c1-n3')
  const stalled = new Map([...following.peers].map(([node, peer]) => [node, { ...peer, asMaster: null }]))
  expect([following, { ...following, peers: stalled }].map(takes)).toEqual([true, true])

  const emptied = ['c1-n1', 'c1-n2']
  for (const node of emptied) world.kill(node)
  world.run(1_000)
  const waiting = electionOf('c1-n3')
  const unable = { ...waiting, config: { ...waiting.config, noFailover: true } }
  expect([waiting, unable].map(takes)).toEqual([false, true])
  for (const node of emptied) world.wipe(node)
  for (const node of emptied) world.start(node)
  world.run(500)
  expect([...emptied, 'c1-n3'].map(electionOf).map(takes)).toEqual([true, true, false])
  expect(clusterRecovers(world, 'c1').node).toBe('c1-n3')
  expect(takes(electionOf('c1-n3'))).toBe(true)
})
