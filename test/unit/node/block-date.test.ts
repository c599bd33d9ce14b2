/** The dates of blocks, in a network whose clocks differ. */

import type { Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { decodeCertificate } from '@baton/shared/core/chain/codec/certificate'
import { UNDATED } from '@baton/shared/core/node/heights/types'
import type { NodeInput } from '@baton/shared/core/node/io'
import { expect, test } from 'vitest'
import { describeWorld } from '../../support/world/checks.ts'
import { blockOf } from '../../support/world/decoded.ts'
import { settledWorld, submitsUntilAcknowledged } from '../../support/world/settled.ts'
import type { World } from '../../support/world/world.ts'

const YEAR_MS = 365 * 24 * 3_600_000

function setClocks(world: World, cluster: string, offsetMs: number): void {
  for (const { node } of world.nodesOf(cluster)) world.host(node).clock.offsetMs = offsetMs
}

/** Decides `count` blocks, and returns who proposed each, its date, and the round that decided it. */
function nextBlocks(world: World, count: number) {
  const { store, state } = world.host('c2-n1')
  const first = state.chain.tip.height + 1
  while (world.host('c2-n1').state.chain.tip.height < first + count) submitsUntilAcknowledged(world, 1)
  return Array.from({ length: count }, (_, at) => {
    const { bytes, certificate } = store.block((first + at) as Height)!
    const { header } = blockOf(bytes)
    const decided = decodeCertificate(certificate)
    return { by: header.proposer as string, time: header.time, round: decided.ok ? decided.value.round : null }
  })
}

test('[NW6] a member whose clock is a year ahead does not date the chain, and still proposes blocks', () => {
  const world = settledWorld({ nodes: 2 })
  setClocks(world, 'c1', YEAR_MS)
  const blocks = nextBlocks(world, 48)
  expect(Math.max(...blocks.map(({ time }) => time))).toBeLessThan(world.now + LIMITS.blockAheadMs)
  // It tries its own clock after 1, 2, 4 … other turns, and each such turn costs a round.
  expect(blocks.filter(({ by }) => by === 'c1').length).toBeGreaterThan(7)
  expect(blocks.filter(({ round }) => round !== 0).length).toBeLessThan(6)
})

test('[NW6] a corrected clock dates blocks again', () => {
  const world = settledWorld({ nodes: 2 })
  setClocks(world, 'c1', YEAR_MS)
  nextBlocks(world, 12)
  setClocks(world, 'c1', 0)
  nextBlocks(world, 40)
  expect(world.host('c1-n1').state.heights.dating).toMatchObject({ refused: 0, resting: 0 })
})

test('[NW6] before version 4, a chain that is already dated ahead goes on with that date, without lost rounds', () => {
  const world = settledWorld({ nodes: 2, rules: 3 })
  for (const cluster of ['c1', 'c2', 'c3', 'c4']) setClocks(world, cluster, YEAR_MS)
  const ahead = nextBlocks(world, 4).at(-1)!.time
  expect(ahead).toBeGreaterThan(YEAR_MS)
  for (const cluster of ['c1', 'c2', 'c3', 'c4']) setClocks(world, cluster, 0)
  const blocks = nextBlocks(world, 12).slice(1)
  expect(new Set(blocks.map(({ time, round }) => `${time} ${round}`)).size).toBe(1)
  expect(blocks[0]!.time).toBeLessThan(ahead + 60_000)
})

test('[NW6] members whose clocks are behind join the others when more than two thirds accept the date', () => {
  // Under version 4, a member that is a year behind proposes its own date, and loses that round.
  const world = settledWorld({ nodes: 2, rules: 3 })
  for (const cluster of ['c1', 'c2', 'c3']) setClocks(world, cluster, YEAR_MS)
  const blocks = nextBlocks(world, 12)
  expect(blocks.at(-1)!.time).toBeGreaterThan(YEAR_MS)
  expect(blocks.every(({ round }) => round === 0)).toBe(true)
})

test('[NW6] with one cluster down and the clock of another a year behind, the chain goes on', () => {
  const world = settledWorld({ nodes: 2 })
  for (const cluster of ['c1', 'c2']) setClocks(world, cluster, YEAR_MS)
  for (const { node } of world.nodesOf('c4')) world.kill(node)
  const blocks = nextBlocks(world, 40)
  expect(new Set(blocks.map(({ by }) => by))).toEqual(new Set(['c1', 'c2', 'c3']))
  expect(blocks.at(-1)!.time).toBeLessThan(world.now + LIMITS.blockAheadMs)
})

test('[NW6] a member whose program does not know this rule loses only its own turns', () => {
  const world = settledWorld({ nodes: 2 })
  setClocks(world, 'c1', YEAR_MS)
  const old = world.host('c1-n1')
  const feed = old.feed.bind(old)
  old.feed = (input: NodeInput) => {
    if (input.kind === 'transactions') old.state = { ...old.state, heights: { ...old.state.heights, dating: UNDATED } }
    // Nor does it refuse a date.
    feed(input.kind === 'proposal' ? { ...input, clock: Number.MAX_SAFE_INTEGER } : input)
  }
  const blocks = nextBlocks(world, 24)
  expect(new Set(blocks.map(({ by }) => by))).toEqual(new Set(['c2', 'c3', 'c4']))
  expect(Math.max(...blocks.map(({ round }) => round ?? Number.POSITIVE_INFINITY))).toBe(1)
  expect(blocks.at(-1)!.time).toBeLessThan(world.now + LIMITS.blockAheadMs)
})

test('[NW6] a member that insists on a far date never gets it, also while the others need its vote', () => {
  const world = settledWorld({ nodes: 2 })
  for (const { node } of world.nodesOf('c3')) world.kill(node)
  const rival = world.host('c4-n1')
  const feed = rival.feed.bind(rival)
  rival.feed = (input, ...rest) => {
    rival.state = { ...rival.state, heights: { ...rival.state.heights, dating: UNDATED } }
    // It finds the blocks of the others invalid.
    if (input.kind === 'proposal')
      feed({ ...input, block: { ...input.block, header: { ...input.block.header, time: -1 } } }, ...rest)
    else feed(input.kind === 'transactions' ? { ...input, time: 9e15 } : input, ...rest)
  }
  world.submit('c1-n1', 'k')
  const { state } = world.host('c1-n1')
  const round = () => {
    const { consensus } = world.host('c1-n1').state
    return consensus.kind === 'running' ? consensus.round : 0
  }
  expect(
    world.run(600_000, () => round() > 24),
    describeWorld(world),
  ).toBe(true)
  expect(world.host('c1-n1').state.chain.tip).toEqual(state.chain.tip)
})

test('[NW6] a chain with a wrong date gets the right one when version 4 of the rules begins', () => {
  const world = settledWorld({ nodes: 2, rules: 1, activation: { rules: 4, from: 30 } })
  for (const cluster of ['c1', 'c2', 'c3', 'c4']) setClocks(world, cluster, YEAR_MS)
  nextBlocks(world, 2)
  for (const cluster of ['c1', 'c2', 'c3', 'c4']) setClocks(world, cluster, 0)
  world.vote()
  const isWrong = () => nextBlocks(world, 1)[0]!.time > YEAR_MS
  while (world.host('c2-n1').state.chain.tip.height < 26) expect(isWrong()).toBe(true)
  expect(nextBlocks(world, 8).at(-1)!.time).toBeLessThan(world.now + LIMITS.blockAheadMs)
})

test('[NW6] under version 4, a member whose clock is a year behind does not take the date back', () => {
  const world = settledWorld({ nodes: 2 })
  for (const cluster of ['c2', 'c3', 'c4']) setClocks(world, cluster, YEAR_MS)
  nextBlocks(world, 4)
  const blocks = nextBlocks(world, 48)
  expect(Math.min(...blocks.map(({ time }) => time))).toBeGreaterThan(YEAR_MS)
  expect(blocks.filter(({ round }) => round !== 0).length).toBeLessThan(6)
})
