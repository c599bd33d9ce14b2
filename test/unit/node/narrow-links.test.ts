/** Whole networks whose two sites share a narrow wire: the chain goes on, nobody loses a place, and little is sent twice. */
import type { NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { times } from '../../checks/long.ts'
import { seedOr } from '../../checks/seed.ts'
import { describeWorld, unsettled, violations } from '../../support/world/checks.ts'
import { Host } from '../../support/world/host.ts'
import type { WorldOptions } from '../../support/world/network.ts'
import { Random } from '../../support/world/random.ts'
import { settledWorld, submitsUntilAcknowledged, syncSetOf } from '../../support/world/settled.ts'
import type { World } from '../../support/world/world.ts'

const WIDE = 1_000

/** The masters of c1 and c2 are at site x, those of c3 and c4 at y, and each standby is at the other site. */
function twoSites(delayMs = 15, options: Partial<WorldOptions> = {}): World {
  const world = settledWorld({ nodes: 2, commitMs: 2, wire: { mbit: WIDE, delayMs }, ...options })
  submitsUntilAcknowledged(world, 1)
  return world
}

const tipOf = (world: World, node: string) => world.host(node).state.chain.tip.height
const eventsOf = (world: World, kind: string, since: number) =>
  [...world.hosts.values()].flatMap(({ events }) =>
    events.filter(({ at, event }) => at >= since && event.kind === kind),
  )

/** Writes the records at once. Returns their bytes, and the longest time without a block until every running node has them. */
function burst(world: World, records: number, valueBytes: number) {
  const written = Array.from({ length: records }, (_, n) => world.submit('c1-n1', `k${n}`, 'v'.repeat(valueBytes)))
  const running = [...world.hosts.values()].filter(({ alive }) => alive)
  const { id } = written.at(-1)!
  let [tip, grewAt, longestGapMs] = [0, world.now, 0]
  const isDone = () => {
    const highest = Math.max(...running.map(({ state }) => state.chain.tip.height))
    longestGapMs = Math.max(longestGapMs, world.now - grewAt)
    if (highest > tip) [tip, grewAt] = [highest, world.now]
    return world.acknowledged.has(id) && running.every(({ store }) => store.transaction(id) !== null)
  }
  expect(world.run(300_000, isDone), describeWorld(world)).toBe(true)
  return { bytes: written.reduce((sum, { bytes }) => sum + bytes.length, 0), longestGapMs }
}

function narrow(world: World, mbit: number): void {
  world.wire!.mbit = mbit
  world.wire!.received.clear()
}

function expectUndisturbed(world: World, since: number): void {
  expect(eventsOf(world, 'guard-suspect', since)).toEqual([])
  expect(eventsOf(world, 'promoted', since)).toEqual([])
  expect(violations(world)).toEqual([])
}

/** Narrows the wire for a burst, which must cost no standby and reach each node at most three times. */
function survivesBurst(world: World, mbit: number, records: number, valueBytes: number): { longestGapMs: number } {
  const since = world.now
  narrow(world, mbit)
  const { bytes, longestGapMs } = burst(world, records, valueBytes)
  expectUndisturbed(world, since)
  for (const [node, received] of world.wire!.received) expect(received / bytes, node).toBeLessThan(3)
  return { longestGapMs }
}

const random = new Random(seedOr(1))
const DRAWN = Array.from({ length: times(40, 1) }, () => {
  const valueBytes = random.pick([3_000, 10_000, 32_000])
  const records = Math.ceil(random.between(300_000, 900_000) / valueBytes)
  return { mbit: random.pick([1, 2, 5, 20]), delayMs: random.pick([1, 15, 40]), records, valueBytes }
})

describe('a burst', () => {
  test.each([
    { mbit: 2, delayMs: 15, records: 20, valueBytes: 30_000 },
    { mbit: 10, delayMs: 40, records: 20, valueBytes: 30_000 },
    { mbit: 0.5, delayMs: 15, records: 10, valueBytes: 30_000 },
    ...DRAWN,
  ])(
    '[FL1 FL2 FL3 FL4] of $records × $valueBytes bytes over $mbit Mbit/s and $delayMs ms costs no standby, and each node gets it at most three times',
    ({ mbit, delayMs, records, valueBytes }) => {
      const world = twoSites(delayMs, { heartbeatBlockMs: 60_000 })
      world.run(LIMITS.delayedStepMs)
      expect(survivesBurst(world, mbit, records, valueBytes).longestGapMs).toBeLessThan(15_000)
    },
  )

  test('[FL3] over a wire that has just been wide and busy costs no standby', () => {
    const world = twoSites()
    burst(world, 60, 30_000)
    survivesBurst(world, 20, 30, 30_000)
  })

  test('[FL3] is decided when every remaining vote is needed', () => {
    const world = twoSites()
    for (const { node } of world.nodesOf('c2')) world.kill(node)
    survivesBurst(world, 2, 10, 30_000)
  })
})

describe('a stalled height', () => {
  /** c1 proposes a large block, and has no link to c2. The clusters c3 and c4 cannot vote, because their standbys are dead. */
  function stalled(): { world: World; proposalsTo: (node: string) => readonly string[] } {
    const world = twoSites(15, { durability: 'required' })
    while ((tipOf(world, 'c1-n1') + 1) % 4 !== 0) submitsUntilAcknowledged(world, 1)
    world.run(300)
    for (const node of ['c3-n2', 'c4-n2']) world.kill(node)
    world.cut('c1-n1', 'c2-n1')
    const fed = vi.spyOn(Host.prototype, 'feed')
    onTestFinished(() => fed.mockRestore())
    world.submit('c1-n1', 'large', 'v'.repeat(30_000))
    world.run(10_000)
    const proposalsTo = (node: string) =>
      fed.mock.calls.flatMap(([input], call) =>
        input.kind === 'proposal' && fed.mock.contexts[call] === world.host(node) ? [input.from] : [],
      )
    return { world, proposalsTo }
  }

  test('[FL2] brings each master the proposal once, from its proposer or else from one other master', () => {
    const { world, proposalsTo } = stalled()
    expect([proposalsTo('c3-n1'), proposalsTo('c4-n1')]).toEqual([['c1-n1'], ['c1-n1']])
    expect(proposalsTo('c2-n1')).toEqual([expect.stringMatching(/^c[34]-n1$/)])
    expect(violations(world)).toEqual([])
  })
})

describe('a catch-up', () => {
  /** `away` miss 1.8 MB of blocks, and so many heights that the log of their master no longer has these blocks. */
  function behind(away: readonly string[]): { world: World; bytes: number } {
    const world = twoSites(15, { nodes: 3 })
    for (const node of away) world.kill(node)
    const { bytes } = burst(world, 60, 30_000)
    const compacted = tipOf(world, 'c1-n1') + 1.5 * LIMITS.logHeightsKept
    while (tipOf(world, 'c1-n1') < compacted) submitsUntilAcknowledged(world, 1)
    world.run(20_000)
    narrow(world, 2)
    return { world, bytes }
  }

  test('[GU5] takes the blocks from another cluster at the same site, not from the master beyond the wire', () => {
    const { world, bytes } = behind(['c1-n2'])
    const target = tipOf(world, 'c1-n1')
    world.start('c1-n2')
    expect(world.run(10_000, () => tipOf(world, 'c1-n2') >= target)).toBe(true)
    expect(world.wire!.received.get('c1-n2' as NodeId)).toBeLessThan(bytes / 4)
    expect(world.run(10_000, () => unsettled(world).length === 0)).toBe(true)
  })

  test('[FL1 FL2 FL3] beyond the wire gets each block once, leaves a share of the wire, and does not delay the chain', () => {
    const { world, bytes } = behind(['c1-n2'])
    for (const { node, site } of world.hosts.values()) if (site === 'y' && node !== 'c1-n2') world.cut('c1-n2', node)
    const [since, target] = [world.now, tipOf(world, 'c1-n1')]
    world.start('c1-n2')
    while (tipOf(world, 'c1-n2') < target && world.now < since + 120_000) {
      submitsUntilAcknowledged(world, 1, 600)
      world.run(500)
    }
    const received = world.wire!.received.get('c1-n2' as NodeId)!
    expect(tipOf(world, 'c1-n2')).toBeGreaterThanOrEqual(target)
    expect(received / bytes).toBeLessThan(1.5)
    expect((received * 8) / (world.now - since) / 1_000, 'Mbit/s').toBeLessThan(1.3)
    expectUndisturbed(world, since)
  })
})

test('[FL1] nodes that catch up over one wire at the same time do not delay the chain', () => {
  const away = ['c1-n2', 'c2-n2', 'c3-n2', 'c4-n2']
  const world = twoSites(15, { nodes: 3 })
  for (const node of away) world.kill(node)
  burst(world, 20, 30_000)
  world.run(2_000)
  narrow(world, 2)
  const [since, target] = [world.now, tipOf(world, 'c1-n1')]
  for (const node of away) world.start(node)
  while (away.some((node) => tipOf(world, node) < target)) {
    submitsUntilAcknowledged(world, 1, 600)
    expect(world.now).toBeLessThan(since + 30_000)
  }
  expectUndisturbed(world, since)
})

describe('pretended progress', () => {
  test('[FL3] of a proposer delays its round by a bounded time', () => {
    const world = twoSites()
    const turn = `c${((tipOf(world, 'c1-n1') + 1) % 4) + 1}`
    const [liar, height] = [world.masterOf(turn)!.node, tipOf(world, 'c1-n1') + 1]
    for (const { node } of world.nodesOf(turn)) world.freeze(node)
    const pretend = () => {
      for (const host of world.hosts.values())
        host.feed({ kind: 'peer', from: liar, message: { t: 'delayed', height } })
      world.after(100, pretend)
    }
    pretend()
    const { id } = world.submit('c1-n1', 'waits')
    expect(world.run(LIMITS.delayedStepMs - 100, () => world.acknowledged.has(id))).toBe(false)
    expect(world.run(1_000, () => world.acknowledged.has(id))).toBe(true)
  })

  test('[FL3] does not keep a standby in the sync set whose link has stopped in the middle of a block', () => {
    const world = twoSites()
    // Only in its own turn does a master send the block to its standby (FL7).
    while ((tipOf(world, 'c1-n1') + 1) % 4 !== 0) submitsUntilAcknowledged(world, 1)
    world.run(300)
    narrow(world, 0.5)
    world.submit('c1-n1', 'large', 'v'.repeat(30_000))
    const moves = ({ role } = world.host('c1-n1').state.guard) =>
      role.kind === 'leading' && role.followers.get('c1-n2' as NodeId)?.movedAt !== undefined
    expect(world.run(10_000, moves)).toBe(true)
    world.clog('c1-n1', 'c1-n2')
    expect(world.run(700, () => syncSetOf(world, 'c1').length === 1)).toBe(true)
  })
})
