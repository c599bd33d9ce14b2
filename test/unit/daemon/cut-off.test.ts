import type { Instant, NodeId, UnixMs } from '@baton/shared/base/ids'
import type { Split } from '@baton/shared/wire/split'
import { expect, test } from 'vitest'
import { isCutOff, whyStale } from '../../../node-runtime/src/daemon/status/cut-off.ts'
import { reasonsOf } from '../../../node-runtime/src/daemon/status/health.ts'
import { NO_ALERTS } from '../../support/samples/no-alerts.ts'
import { settledWorld } from '../../support/world/settled.ts'
import type { World } from '../../support/world/world.ts'

const LIMIT_MS = 500

/** What the node tells clients, and the codes of its health. */
function saidBy(world: World, node: string, split: Split | null = null) {
  const { state, clock } = world.host(node)
  const now = clock.now() as Instant
  const links = { isHeard: (peer: NodeId) => state.peers.links.has(peer) }
  const well = { authorityConnected: true, authorityRefuses: null, revoked: null, majority: null, ...NO_ALERTS }
  const reasons = reasonsOf({ ...well, split, state, links, now, wallNow: 0 as UnixMs, patienceMs: LIMIT_MS })
  return { cutOff: isCutOff(state, links, now), codes: reasons.map(({ code }) => code) }
}

const WELL = { cutOff: false, codes: [] }

test('[API9] a follower whose master is silent says so while its link is still open', () => {
  const world = settledWorld()
  world.clog('c1-n1', 'c1-n3')
  world.run(LIMIT_MS + 200)
  expect(world.host('c1-n3').state.peers.links.has('c1-n1' as never)).toBe(true)
  expect(saidBy(world, 'c1-n3')).toEqual({ cutOff: true, codes: ['not-following'] })
  expect([saidBy(world, 'c1-n2'), saidBy(world, 'c2-n3')]).toEqual([WELL, WELL])
})

test('[API9] a master that reaches neither its standby nor the arbiter is cut off while its links are still open', () => {
  const world = settledWorld()
  for (const node of world.hosts.keys()) if (node !== 'c1-n1') world.clog('c1-n1', node)
  world.cutEdge('c1-n1')
  world.submit('c1-n1', 'key')
  world.run(2 * LIMIT_MS)
  expect(saidBy(world, 'c1-n1')).toEqual({ cutOff: true, codes: ['stalled'] })
})

test('[API9] a master and its followers are cut off when they reach too few masters, and not before', () => {
  const world = settledWorld()
  const cutFrom = (cluster: string) => {
    for (const own of world.nodesOf('c1')) for (const other of world.nodesOf(cluster)) world.cut(own.node, other.node)
    world.run(100)
    return [saidBy(world, 'c1-n1'), saidBy(world, 'c1-n3')]
  }
  expect(cutFrom('c2')).toEqual([WELL, WELL])
  expect(cutFrom('c3')).toEqual(Array(2).fill({ cutOff: true, codes: ['no-quorum'] }))
  expect(saidBy(world, 'c4-n1')).toEqual(WELL)
})

test('[SP2] once the control plane has named a split, a node reports that instead of its signs', () => {
  const world = settledWorld()
  for (const node of world.hosts.keys()) if (node !== 'c1-n3') world.cut('c1-n3', node)
  world.run(LIMIT_MS + 200)
  const split = { state: 'continues', sites: [], side: [], running: [] } as const
  const lost = { state: 'side-lost', sites: [], clusters: [], lost: [] } as const
  const codesOf = (node: string) => [null, split, lost].map((told) => saidBy(world, node, told).codes)
  expect(codesOf('c1-n3')).toEqual([['no-quorum', 'not-following'], ['cut-off'], ['side-lost']])
  expect(codesOf('c2-n1')).toEqual([[], ['split'], []])
})

test('[API25] a node says why it cannot know the present state, and one lying master does not make it say so', () => {
  const { state, clock } = settledWorld().host('c1-n3')
  const said = (changed: object, { isHeard = true, hasDeparted = false } = {}) =>
    whyStale({ ...state, ...changed }, { isHeard: () => isHeard }, clock.now() as Instant, hasDeparted)
  const ahead = (...masters: string[]) => ({
    peers: { ...state.peers, heights: new Map(masters.map((node) => [node, 1_000])) },
  })
  expect([said({}), said(ahead('c2-n1')), said(ahead('c2-n1', 'c3-n1'))]).toEqual([null, null, 'behind'])
  expect(said({}, { isHeard: false })).toBe('cut-off')
  expect(said({ results: { ...state.results, differing: { at: 1, told: 0 } } })).toBe('other-chain')
  expect(said({}, { hasDeparted: true })).toBe('former-member')
})
