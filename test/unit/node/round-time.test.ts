/** Timeouts and blocks follow what recent heights have taken under load, and nothing else. */

import type { NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { LAN_TIMEOUTS } from '@baton/shared/core/chain/consensus/timeouts'
import type { CurrentStep } from '@baton/shared/core/node/current-step'
import { repairMs } from '@baton/shared/core/node/heights/height'
import { noteRoundEntered } from '@baton/shared/core/node/heights/round-time'
import { endLag, noteHeight } from '@baton/shared/core/node/peers/peer-heights'
import { proposedBytes } from '@baton/shared/core/node/peers/traffic'
import { underLoadMs } from '@baton/shared/core/node/under-load'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { unsettled, violations } from '../../support/world/checks.ts'
import { NOTHING_MEASURED } from '../../support/world/gauges.ts'
import { Host } from '../../support/world/host.ts'
import type { WorldOptions } from '../../support/world/network.ts'
import { World } from '../../support/world/world.ts'

const SMALL = 1

function masters(options: Partial<WorldOptions> = {}): World {
  const world = new World({ clusters: 4, nodes: 1, heartbeatBlockMs: 600_000, ...options })
  expect(world.run(10_000, () => unsettled(world).length === 0)).toBe(true)
  blocks(world, 2, SMALL)
  return world
}

const stateOf = (world: World) => world.host('c1-n1').state
const roundTimeOf = (world: World) => stateOf(world).heights.roundTime.ms
const nextProposer = (world: World) => `c${((stateOf(world).chain.tip.height + 1) % 4) + 1}-n1`

function slowDown(world: World, processorMs: number): void {
  for (const { slowness } of world.hosts.values()) slowness.processorMs = processorMs
}

function measure(world: World): void {
  for (const host of world.hosts.values()) host.feed({ ...NOTHING_MEASURED, lateMs: host.slowness.processorMs })
}

/** Makes blocks of one record, one after the other. Returns the rounds in which they were decided. */
function blocks(world: World, count: number, valueBytes: number = LIMITS.loadedBytes): readonly number[] {
  const since = world.now
  for (let block = 0; block < count; block++) {
    const { id } = world.submit('c1-n1', `k${world.now}`, 'v'.repeat(valueBytes))
    expect(world.run(300_000, () => world.host('c1-n1').store.transaction(id) !== null)).toBe(true)
  }
  const { events } = world.host('c1-n1')
  return events.flatMap(({ at, event }) => (at > since && event.kind === 'decided' ? [event.round] : []))
}

/** A network whose hosts have been slow under load, and have just become fast. */
function afterLoad(): World {
  const world = masters()
  slowDown(world, 150)
  blocks(world, 6)
  while (nextProposer(world) !== 'c3-n1') blocks(world, 1)
  expect(roundTimeOf(world)).toBeGreaterThan(LAN_TIMEOUTS.proposeMs)
  slowDown(world, 0)
  return world
}

/** How long a write takes whose proposer is silent. */
function skipMs(world: World): number {
  world.freeze(nextProposer(world))
  const since = world.now
  expect(blocks(world, 1, SMALL)).toHaveLength(1)
  return world.now - since
}

describe('slow hosts under load', () => {
  test('[FL5] soon decide each height in its first round, and ask each other for nothing', () => {
    const world = masters()
    slowDown(world, 200)
    expect(Math.max(...blocks(world, 5))).toBeGreaterThan(0)
    const fed = vi.spyOn(Host.prototype, 'feed')
    onTestFinished(() => fed.mockRestore())
    expect(new Set(blocks(world, 8))).toEqual(new Set([0]))
    const questions = fed.mock.calls.filter(([input]) => input.kind === 'peer' && input.message.t === 'wantHeight')
    expect(questions).toHaveLength(0)
    expect(violations(world)).toEqual([])
  })

  test('[FL5] that know how late they are lose no round from the second height on', () => {
    const world = masters()
    slowDown(world, 200)
    measure(world)
    expect(blocks(world, 4).slice(1)).toEqual([0, 0, 0])
  })

  test('[FL1 FL4] on wide links make large blocks', () => {
    const world = masters({ wire: { mbit: 1_000, delayMs: 1 }, layout: 'four-company' })
    blocks(world, 4)
    slowDown(world, 100)
    const before = stateOf(world).chain.tip.height
    const { id } = Array.from({ length: 60 }, (_, n) => world.submit('c1-n1', `k${n}`, 'v'.repeat(10_000))).at(-1)!
    expect(world.run(300_000, () => world.acknowledged.has(id))).toBe(true)
    expect(stateOf(world).chain.tip.height - before).toBeLessThan(6)
  })

  test('[FL5 EL11] give a proposer more time to build its block', () => {
    const takenBy = (world: World) => {
      for (const { slowness } of world.hosts.values()) slowness.sliceMs = 20
      const height = stateOf(world).chain.tip.height + 1
      for (let n = 0; n < 40; n++) world.submit('c1-n1', `k${n}`)
      expect(world.run(60_000, () => stateOf(world).chain.tip.height >= height)).toBe(true)
      return 40 - world.host('c1-n1').mempool.size
    }
    const options = { sliceMs: 0.01 }
    const loaded = masters(options)
    slowDown(loaded, 300)
    blocks(loaded, 5)
    slowDown(loaded, 0)
    expect(takenBy(loaded)).toBeGreaterThan(1.5 * takenBy(masters(options)))
  })

  test.each([
    { cause: 'a proposal or a vote', byWork: false },
    { cause: 'its own work', byWork: true },
  ])('[FL5] a master that has waited long until $cause takes the load for gone: $byWork', ({ byWork }) => {
    const world = afterLoad()
    world.run(4 * roundTimeOf(world))
    const step = { state: stateOf(world), context: { now: world.now } } as CurrentStep
    noteRoundEntered(step, byWork)
    expect(step.state.heights.roundTime.ms).toBe(byWork ? 0 : roundTimeOf(world))
  })

  test.each([
    { ahead: 1, waits: 'a round' },
    { ahead: 2, waits: 'a moment' },
  ])('[FL5] wait $waits before they fetch blocks from a peer that is $ahead ahead', ({ ahead }) => {
    const world = afterLoad()
    const step = { state: stateOf(world), timers: [] } as unknown as CurrentStep
    endLag(step)
    noteHeight(step, 'c2-n1' as NodeId, step.state.chain.tip.height + ahead)
    expect(step.timers).toEqual([{ name: 'lag', after: ahead === 1 ? roundTimeOf(world) : 20 }])
  })

  test('[FL5] lengthen no wait beyond its bound', () => {
    const world = masters({ policy: { recoverAfterMs: 10_000, suspectAfterMs: 5_000, masterTtlMs: 10_000 } })
    slowDown(world, 800)
    blocks(world, 4)
    expect(roundTimeOf(world)).toBe(LIMITS.roundTimeMs)
    expect(repairMs(stateOf(world), 'repair')).toBe(2_000)
  })
})

describe('a silent proposer is skipped as soon as ever', () => {
  const SOON_MS = LAN_TIMEOUTS.proposeMs + 50

  test('[FL5] when the chain has been idle after a load', () => {
    const world = afterLoad()
    world.run(4 * roundTimeOf(world))
    expect(skipMs(world)).toBeLessThan(SOON_MS)
  })

  test('[FL5] three blocks after a load', () => {
    const world = afterLoad()
    blocks(world, 3, SMALL)
    expect(roundTimeOf(world)).toBe(0)
    expect(skipMs(world)).toBeLessThan(SOON_MS)
  })

  test('[FL5] under a light load whose heights are slow', () => {
    const world = masters()
    slowDown(world, 150)
    measure(world)
    blocks(world, 6, SMALL)
    expect(underLoadMs(stateOf(world), 'propose', 0)).toBe(0)
  })
})

describe('the round time stays short', () => {
  test.each([
    { clusters: 4, faulty: ['c2'] },
    { clusters: 10, faulty: ['c3', 'c4', 'c5'] },
  ])('[FL5] when $faulty of $clusters members propose late', ({ clusters, faulty }) => {
    const world = masters({ clusters })
    for (const cluster of faulty) world.host(`${cluster}-n1`).slowness.linkMs = 120
    const ms = new Map(faulty.map((cluster) => [world.host(`${cluster}-n1`).node, 240]))
    for (const host of world.hosts.values()) host.feed({ kind: 'roundTrips', ms })
    for (let block = 0; block < clusters + 6; block++) {
      expect(blocks(world, 1)).toEqual([0])
      expect(roundTimeOf(world)).toBeLessThan(50)
    }
  })

  test('[FL5] after an outage', () => {
    const world = masters()
    blocks(world, 5)
    for (const node of ['c3-n1', 'c4-n1']) world.freeze(node)
    world.after(20_000, () => {
      for (const node of ['c3-n1', 'c4-n1']) world.thaw(node)
    })
    blocks(world, 2)
    expect(roundTimeOf(world)).toBeLessThan(50)
  })

  test('[FL5] when most heights lose their first round', () => {
    const world = masters()
    for (let block = 0; block < 6; block++) {
      const turn = nextProposer(world)
      if (turn !== 'c1-n1') world.freeze(turn)
      blocks(world, 1)
      world.thaw(turn)
      world.run(50)
      expect(roundTimeOf(world)).toBeLessThan(50)
    }
  })
})

test('[FL4] a forgotten window counts for twice the largest recent block, and for no more than it once was', () => {
  const world = masters()
  const bytesIf = (lastUsedBytes: number) =>
    proposedBytes(stateOf(world), () => ({ windowBytes: 8_000, lastUsedBytes }))
  expect(bytesIf(1e6)).toBe(32_000)
  blocks(world, 1, 30_000)
  expect(bytesIf(1e6) / 60_000).toBeCloseTo(1, 1)
  expect(bytesIf(10_000)).toBe(40_000)
  expect(bytesIf(4_000)).toBe(32_000)
})
