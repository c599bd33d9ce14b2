/** What a write waits for, in simulated time: four members of two nodes at two sites, 15 ms apart. */

import type { ClusterId, Height, Ms, Round } from '@baton/shared/base/ids'
import { mayGiveReceipts } from '@baton/shared/core/node/heights/final'
import { nodeStep } from '@baton/shared/core/node/machine'
import { expect, test, vi } from 'vitest'
import { miscounting } from '../../sim/faults/miscounting.ts'
import { PEER_SAMPLES } from '../../support/samples/peer-samples.ts'
import { changingWorld, makes } from '../../support/world/changing.ts'
import { describeWorld } from '../../support/world/checks.ts'
import { contextOf } from '../../support/world/context.ts'
import { contentOf } from '../../support/world/decoded.ts'
import type { WorldOptions } from '../../support/world/network.ts'
import { admit } from '../../support/world/plan.ts'
import { eventsOf } from '../../support/world/recovering.ts'
import { clustersOf, epochOf, settledWorld, submitsUntilAcknowledged } from '../../support/world/settled.ts'
import type { World } from '../../support/world/world.ts'

const CROSSING_MS = 15
const TURNS = [0, 1, 2, 3]

function twoSites(blocks: number, options: Partial<WorldOptions> = {}): World {
  const world = settledWorld({ nodes: 2, wire: { mbit: 1_000, delayMs: CROSSING_MS }, ...options })
  for (let block = 0; block <= blocks; block++) {
    submitsUntilAcknowledged(world, 1)
    world.run(300)
  }
  // Past the start-up grace of the authorities.
  world.run(2_000)
  return world
}

/** Until this node has executed a write that a client has sent to it. */
function waitAt(world: World, node: string): number {
  const [from, signed] = [world.now, world.submit(node, 'key')]
  const isDone = () => world.answered.has(signed.id) && world.host(node).store.transaction(signed.id) !== null
  while (!world.run(100, isDone) && world.now - from < 10_000) world.resubmit(signed)
  expect(world.watch.found, describeWorld(world)).toEqual([])
  return world.now - from
}

const epochs = (world: World) => clustersOf(world).map((cluster) => epochOf(world, cluster))
const at = (world: World, site: string) => [...world.hosts.values()].filter((h) => h.site === site).map((h) => h.node)
const darkSites = (world: World) => [...world.hosts.values()].flatMap((host) => eventsOf(host, 'site-dark'))

function cutOff(world: World, site: string): void {
  for (const node of at(world, site)) {
    world.cutEdgeOneWay(node, 'requests')
    for (const other of world.hosts.values()) if (other.site !== site) world.clog(node, other.node)
  }
}

test.each(TURNS)('[GU2] a usual write crosses between the sites at most six times (turn %i)', (turn) => {
  expect(waitAt(twoSites(turn), 'c1-n1')).toBeLessThan(7 * CROSSING_MS)
})

test.each(TURNS)('[GU2, FL10] a silent standby holds up no answer of its master (turn %i)', (turn) => {
  const world = twoSites(turn)
  world.freeze('c1-n2')
  expect(waitAt(world, 'c1-n1')).toBeLessThan(350)
})

/** The standby falls silent before the write, or when it has stored its master's precommit. Nothing can remove it, so the decision is never held. */
test.each([
  { clusters: 4, durability: 'preferred', hasPrecommitted: false, answers: true },
  { clusters: 4, durability: 'required', hasPrecommitted: true, answers: true },
  { clusters: 4, durability: 'required', hasPrecommitted: false, answers: false },
  { clusters: 3, durability: 'preferred', hasPrecommitted: true, answers: false },
] as const)(
  '[GU2] a master without its standby answers from a certificate only where that is enough: $clusters members, $durability, own precommit: $hasPrecommitted',
  ({ hasPrecommitted, answers, ...options }) => {
    const world = twoSites(0, options)
    const [master, standby] = [world.host('c1-n1'), world.host('c1-n2')]
    const height = master.state.chain.tip.height + 1
    const told = vi.spyOn(world.watch, 'acknowledged')
    for (const { node } of [master, standby]) world.cutEdgeAndCarriers(node)
    // The certificate then needs the precommit of c1.
    if (hasPrecommitted) for (const { node } of world.nodesOf('c4')) world.freeze(node)
    const { id } = world.submit('c1-n1', 'key')
    const isStored = () =>
      standby.disk.entries.some((entry) => {
        const vote = contentOf(entry)
        const isPrecommit =
          vote.kind === 'vote' && vote.type === 'precommit' && vote.height === height && vote.block !== null
        return isPrecommit && standby.hasDurably(entry.index, entry.hash)
      })
    if (hasPrecommitted) expect(world.run(2_000, isStored)).toBe(true)
    world.clogOneWay(master.node, standby.node)
    world.run(2_000)
    expect(master.store.transaction(id)?.height).toBe(height)
    const ways = told.mock.calls.flatMap(([host, at, by]) => (host === master && at >= height ? [by] : []))
    expect([[...new Set(ways)], world.watch.found]).toEqual([answers ? ['certificate'] : [], []])
  },
)

test.each(TURNS)('[FL9] a write goes around a silent master, which is not replaced meanwhile (turn %i)', (turn) => {
  const world = twoSites(turn)
  world.freeze('c1-n1')
  expect(waitAt(world, 'c1-n2')).toBeLessThan(400)
  expect(world.host('c1-n2').state.guard.token.epoch).toBe(1)
})

test('[FL9] a write goes around a master with wrong results', () => {
  const world = twoSites(0)
  world.miscount('c1-n1', miscounting(world.application))
  waitAt(world, 'c1-n2')
  world.run(100)
  expect(waitAt(world, 'c1-n2')).toBeLessThan(400)
})

test('[GU2] a follower gives its own receipts of the last block only around its master, and never known to differ', () => {
  const world = twoSites(0)
  const standby = world.host('c1-n2')
  const mayGive = (below = 0) => mayGiveReceipts(standby.state, (standby.state.chain.tip.height - below) as Height)
  expect([mayGive(), mayGive(1)]).toEqual([false, true])
  world.freeze('c1-n1')
  world.run(200)
  expect(mayGive()).toBe(true)
  world.thaw('c1-n1')
  world.miscount('c1-n2', miscounting(world.application))
  world.submit('c1-n1', 'wrong')
  expect(world.run(1_000, () => eventsOf(standby, 'differs-from-master').length > 0)).toBe(true)
  expect([standby.state.peers.detour !== null, mayGive()]).toEqual([true, false])
})

test('[GU2] a standby passes on only a vote whose entry it has, from its master and under its token', () => {
  const world = twoSites(0)
  const standby = world.host('c1-n2')
  const { token, last, base } = standby.state.guard
  const act = PEER_SAMPLES.passOn.act
  const passes = (from: string, change: object) => {
    const message = { t: 'passOn', token, entry: last, act, ...change } as const
    const input = { kind: 'peer', from: world.host(from).node, message } as const
    return nodeStep(standby.state, input, contextOf(world, standby)).send.some(({ kind }) => kind === 'passedOn')
  }
  expect([
    passes('c1-n1', {}),
    passes('c1-n1', { entry: { ...last, index: last.index + 1 } }),
    passes('c1-n1', { entry: { ...last, hash: base.hash } }),
    passes('c1-n1', { token: { ...token, epoch: token.epoch - 1 } }),
    passes('c2-n1', {}),
  ]).toEqual([true, false, false, false, false])
})

test('[EL14] a dark site that is heard again is no longer dark', () => {
  const world = twoSites(0)
  const silence = () => world.host('c3-n1').state.peers.siteSilence
  cutOff(world, 'x')
  expect(world.run(400, () => silence()?.level === 'dark')).toBe(true)
  world.mend('c3-n1', 'c4-n2')
  world.mend('c3-n1', 'c3-n2')
  expect(world.run(60, () => silence() === null)).toBe(true)
})

test('[FL9] slow heartbeats make no node late', () => {
  const world = twoSites(0, { policy: { heartbeatMs: 150 as Ms } })
  expect(world.run(3_000, () => world.host('c1-n2').state.peers.detour !== null)).toBe(false)
})

test('[FL9] a follower without clients asks no other master for blocks', () => {
  const world = twoSites(0)
  world.freeze('c1-n1')
  world.run(300)
  expect(world.host('c1-n2').state.peers.detour).not.toBeNull()
  expect(world.host('c2-n1').state.peers.watchers.size).toBe(0)
})

test.each(TURNS)('[FL10] the turn of a silent member costs less than the propose timeout (turn %i)', (turn) => {
  const world = twoSites(turn)
  for (const node of ['c2-n1', 'c2-n2']) world.freeze(node)
  expect(waitAt(world, 'c1-n1')).toBeLessThan(world.host('c1-n1').state.config.timeouts.proposeMs + 6 * CROSSING_MS)
})

test('[FL10] only f voters may pass their turns, and an observer takes none of these places', () => {
  const world = changingWorld()
  makes(world, admit('c5'))
  const master = world.host('c1-n1')
  expect(world.run(10_000, () => master.state.peers.links.has(world.host('c5-n1').node))).toBe(true)
  const skippedAfter = (skipped: readonly string[], ...passing: readonly string[]) => {
    let { state } = master
    state = { ...state, heights: { ...state.heights, leaderless: new Set(skipped as ClusterId[]) } }
    for (const from of passing) {
      const message = { t: 'turn', height: (state.chain.tip.height + 1) as Height, takes: false } as const
      state = nodeStep(state, { kind: 'peer', from: world.host(from).node, message }, contextOf(world, master)).state
    }
    return [...state.heights.leaderless]
  }
  expect(skippedAfter([], 'c5-n1', 'c2-n1', 'c3-n1')).toEqual(['c2'])
  expect(skippedAfter(['c5'], 'c2-n1', 'c3-n1')).toEqual(['c5', 'c2'])
})

test.each([
  [0, ['c2']],
  [1, []],
])('[FL10] a pass counts only in the first f rounds (round %i)', (round, skipped) => {
  const world = twoSites(0)
  const master = world.host('c1-n1')
  world.submit(master.node, 'key')
  expect(world.run(1_000, () => master.state.consensus.kind === 'running')).toBe(true)
  const state = { ...master.state, consensus: { ...master.state.consensus, round: round as Round } }
  const message = { t: 'turn', height: (state.chain.tip.height + 1) as Height, takes: false } as const
  const passed = nodeStep(state, { kind: 'peer', from: world.host('c2-n1').node, message }, contextOf(world, master))
  expect([...passed.state.heights.leaderless]).toEqual(skipped)
})

test.each(TURNS)('[FL10] a member whose links have just closed loses its turn early (turn %i)', (turn) => {
  const world = twoSites(turn)
  for (const node of ['c2-n1', 'c2-n2']) world.kill(node)
  expect(waitAt(world, 'c1-n1')).toBeLessThan(350)
})

test('[FL10] a proposer that is far away keeps its turns', () => {
  const world = twoSites(8, { wire: { mbit: 1_000, delayMs: 60 } })
  expect(eventsOf(world.host('c1-n1'), 'roundEntered').filter(({ round }) => round > 0)).toEqual([])
})

test.each(TURNS)('[EL14] the masters at a dark site are replaced before they would be suspected (turn %i)', (turn) => {
  const world = twoSites(turn)
  const survivor = at(world, 'y').find((node) => node.startsWith('c1'))!
  cutOff(world, 'x')
  expect(waitAt(world, survivor)).toBeLessThan(world.host(survivor).state.election.config.suspectAfterMs)
})

test('[EL14] a site that is only paused is not dark, and keeps its masters', () => {
  const world = twoSites(0)
  for (const node of at(world, 'x')) world.freeze(node)
  world.run(400)
  for (const node of at(world, 'x')) world.thaw(node)
  world.run(3_000)
  expect([darkSites(world), epochs(world)]).toEqual([[], [1, 1, 1, 1]])
})

test('[EL14] behind a firewall that drops probes, no site is ever dark', () => {
  const world = twoSites(0, { dropsProbes: true })
  for (const node of at(world, 'x')) world.freeze(node)
  world.run(400)
  for (const node of at(world, 'x')) world.thaw(node)
  world.run(3_000)
  expect([darkSites(world), epochs(world)]).toEqual([[], [1, 1, 1, 1]])
})

test('[EL14] one host that answers nothing is not a dark site', () => {
  const world = twoSites(0)
  for (const other of world.hosts.keys()) if (other !== 'c1-n1') world.clog('c1-n1', other)
  world.run(2_000)
  expect(eventsOf(world.host('c1-n2'), 'site-dark')).toEqual([])
})
