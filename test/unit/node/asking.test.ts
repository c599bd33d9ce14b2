/** Whole clusters whose arbiter asks a master instead of waiting for `masterTtl`. */

import type { ClusterId } from '@baton/shared/base/ids'
import { TIMING_PRESETS } from '@baton/shared/formats/genesis/genesis'
import { describe, expect, test } from 'vitest'
import { violations } from '../../support/world/checks.ts'
import { epochOf, settledWorld, submitsUntilAcknowledged, syncSetOf } from '../../support/world/settled.ts'
import type { World } from '../../support/world/world.ts'

const MASTER = 'c1-n1'
const STANDBY = 'c1-n2'
const THIRD = 'c1-n3'

/** One cluster, whose arbiter is past its grace time. */
function cluster(preset: 'fast' | 'lan', majorities: number): World {
  const world = settledWorld({ clusters: 1, majorities, policy: TIMING_PRESETS[preset] })
  world.run(3_000)
  expect(syncSetOf(world, 'c1')).toEqual([MASTER, STANDBY])
  return world
}

function claimsOf(world: World, node: string): number {
  return world.host(node).events.filter(({ event }) => event.kind === 'claimSent').length
}

describe.each([
  ['the authority', 0],
  ['arbiter nodes', 1],
])('under %s', (_, majorities) => {
  test.each(['fast', 'lan'] as const)('[RG3] %s: a frozen master is replaced soon after it is suspected', (preset) => {
    const world = cluster(preset, majorities)
    world.freeze(MASTER)
    expect(world.run(1.5 * TIMING_PRESETS[preset].suspectAfterMs + 30, () => epochOf(world, 'c1') === 2)).toBe(true)
    submitsUntilAcknowledged(world, 1)
    expect(violations(world)).toEqual([])
  })

  test('[RG3] fast: a standby that is cut off from a healthy master is refused, and leaves the sync set', () => {
    const world = cluster('fast', majorities)
    world.clog(MASTER, STANDBY)
    // Without an answer to its pre-vote the standby claims. Arbiter nodes need this link, and there the third node objects to the pre-vote.
    if (majorities === 0) world.clog(THIRD, STANDBY)
    submitsUntilAcknowledged(world, 1)
    world.run(2_000)
    expect(claimsOf(world, STANDBY) > 0).toBe(majorities === 0)
    expect([epochOf(world, 'c1'), syncSetOf(world, 'c1').includes(STANDBY)]).toEqual([1, false])
    expect(violations(world)).toEqual([])
  })
})

test('[RG3] fast: a master whose control plane is 100 ms away has the time to answer', () => {
  const world = cluster('fast', 0)
  world.setEdgeAdversity({ loss: 0, duplication: 0, slowness: 25 })
  world.run(3_000)
  for (const peer of [MASTER, THIRD]) world.clog(peer, STANDBY)
  world.kill(THIRD)
  submitsUntilAcknowledged(world, 1)
  expect([claimsOf(world, STANDBY) > 0, epochOf(world, 'c1')]).toEqual([true, 1])
})

test.each([
  ['fast', 1],
  ['fast', 7.5],
  ['lan', 7.5],
  ['lan', 25],
] as const)(
  '[RG3] %s, %s times the distance: a silent master costs one claim and two round trips',
  (preset, slowness) => {
    const world = cluster(preset, 0)
    world.setEdgeAdversity({ loss: 0, duplication: 0, slowness })
    for (const node of [MASTER, STANDBY, THIRD]) world.reconnect(node)
    world.run(5_000)
    const { suspectAfterMs } = TIMING_PRESETS[preset]
    const { events, state } = world.host(STANDBY)
    world.freeze(MASTER)
    world.run(2_000, () => world.masterOf('c1' as ClusterId)?.node === STANDBY)
    const timeOf = (kind: string) => events.findLast(({ event }) => event.kind === kind)!.at
    expect(claimsOf(world, STANDBY)).toBe(1)
    const roundTripMs = state.election.authority.roundTripMs!
    // The question can lead the suspicion by half of `suspectAfter` at most.
    const waitMs = Math.max(suspectAfterMs / 2, roundTripMs)
    expect(timeOf('promoted') - timeOf('suspected')).toBeLessThan(waitMs + 2 * roundTripMs + 3)
    expect(violations(world)).toEqual([])
  },
)

test('[RG3, EL2] fast: a master that wakes up in time for the question keeps its place', () => {
  const world = cluster('fast', 0)
  world.freeze(MASTER)
  world.run(1_000, () => world.host(STANDBY).state.election.question !== null)
  world.run(15)
  world.thaw(MASTER)
  world.run(2_000)
  expect(world.host(MASTER).events.map(({ event }) => event.kind)).toContain('ownStall')
  expect([epochOf(world, 'c1'), syncSetOf(world, 'c1')]).toEqual([1, [MASTER, STANDBY]])
})

test('[EL1] fast: a standby that pauses for longer than suspectAfter stays in the sync set', () => {
  const world = cluster('fast', 0)
  const { version } = world.authorities.get('c1' as ClusterId)!.view()!
  world.freeze(STANDBY)
  world.after(300, () => world.thaw(STANDBY))
  submitsUntilAcknowledged(world, 1)
  world.run(1_000)
  expect(world.authorities.get('c1' as ClusterId)!.view()).toMatchObject({ version })
})

test('[RG3] fast sends no more reports than lan', () => {
  const [fast, lan] = (['fast', 'lan'] as const).map((preset) => {
    const world = cluster(preset, 0)
    const sent = () => world.nodesOf('c1').reduce((sum, { state }) => sum + state.election.counters.report, 0)
    const before = sent()
    world.run(3_000)
    return sent() - before
  })
  expect([fast, lan]).toEqual([15, 15])
})
