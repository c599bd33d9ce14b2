/** A node that claims gets the running height before it has the grant. */

import type { NodeId } from '@baton/shared/base/ids'
import type { NodeInput } from '@baton/shared/core/node/io'
import { isClaiming } from '@baton/shared/core/node/peers/claimants'
import { isLeading } from '@baton/shared/core/node/state'
import { expect, test } from 'vitest'
import { violations } from '../../support/world/checks.ts'
import { settledWorld, submitsUntilAcknowledged } from '../../support/world/settled.ts'
import type { World } from '../../support/world/world.ts'

function votesTo(world: World, node: string): readonly string[] {
  const host = world.host(node)
  const clusters: string[] = []
  const feed = host.feed.bind(host)
  host.feed = (input: NodeInput) => {
    if (input.kind === 'vote') clusters.push(input.vote.cluster)
    feed(input)
  }
  return clusters
}

function ask(world: World, from: string): void {
  const master = world.host('c2-n1')
  const message = {
    t: 'wantHeight',
    height: master.state.chain.tip.height + 1,
    round: 0,
    has: [],
    relay: false,
  } as const
  master.feed({ kind: 'peer', from: from as NodeId, message })
}

test('[GU7] a claimant signs nothing, and votes for the block under way in the step in which it becomes master', () => {
  const world = settledWorld()
  // RG2: before the first block, a successor first asks the other members.
  submitsUntilAcknowledged(world, 1)
  world.run(50)
  // Without c4, no height ends before c1 votes. The next proposer is c2.
  while (world.masterOf('c1')!.state.chain.tip.height % 4 !== 0) {
    submitsUntilAcknowledged(world, 1)
    world.run(50)
  }
  for (const { node } of world.nodesOf('c4')) world.kill(node)
  world.kill('c1-n1')
  world.submit('c2-n1', 'under way')
  world.clog('c1-n2', 'c1-n3')
  const heir = world.host('c1-n2')
  const hasProposal = () => [...heir.state.heights.early.values()].flat().some(({ kind }) => kind === 'proposal')
  expect(world.run(1_000, hasProposal)).toBe(true)
  expect([isClaiming(heir.state), heir.state.log.acts]).toEqual([true, []])
  expect(world.run(1_000, () => isLeading(heir.state))).toBe(true)
  const prevote = { kind: 'vote', type: 'prevote', round: 0, block: expect.any(String) }
  expect(heir.state.log.acts.map(({ content }) => content)).toContainEqual(expect.objectContaining(prevote))
  expect(violations(world)).toEqual([])
})

test('[GU7] a master sends its own acts to the last claimant of a cluster, and only for a moment', () => {
  const world = settledWorld()
  const [replaced, last] = [votesTo(world, 'c1-n2'), votesTo(world, 'c1-n3')]
  world.run(100)
  ask(world, 'c1-n2')
  ask(world, 'c1-n3')
  submitsUntilAcknowledged(world, 1)
  world.run(world.host('c2-n1').state.config.election.suspectAfterMs)
  expect([replaced, new Set(last)]).toEqual([[], new Set(['c2'])])
  const before = last.length
  submitsUntilAcknowledged(world, 1)
  expect(last).toHaveLength(before)
  // It has not claimed, so it keeps nothing.
  expect(world.host('c1-n3').state.heights.early.size).toBe(0)
})
