/** A master that lacks messages asks for them, whatever other nodes say about themselves. */

import type { ClusterId, Height, Ms, Round } from '@baton/shared/base/ids'
import { repairMs } from '@baton/shared/core/node/heights/height'
import type { NodeInput } from '@baton/shared/core/node/io'
import { expect, test } from 'vitest'
import { settledWorld } from '../../support/world/settled.ts'

test('[NW1] a peer that falsely reports a higher decided height does not keep a node from asking the others', () => {
  const world = settledWorld()
  // Two of four clusters decide nothing, so the master of c1 waits for messages.
  for (const { node } of [...world.nodesOf('c3'), ...world.nodesOf('c4')]) world.kill(node)
  const height = Number.MAX_SAFE_INTEGER as Height
  world.host('c1-n1').feed({ kind: 'blocks', from: 'c2-n1' as never, request: 0, height, blocks: [] })
  const other = world.host('c2-n1')
  const asked: number[] = []
  const feed = other.feed.bind(other)
  other.feed = (input: NodeInput) => {
    if (input.kind === 'peer' && input.from === 'c1-n1' && input.message.t === 'wantHeight') asked.push(world.now)
    feed(input)
  }
  world.submit('c1-n1', 'waits')
  world.run(10_000)
  expect(asked.length).toBeGreaterThan(5)
})

test('[NW1, RG6] a master asks less often with each round, but five times within recoverAfter', () => {
  const world = settledWorld({ policy: { recoverAfterMs: 10_000 } })
  const master = world.host('c1-n1')
  world.submit(master.node, 'key')
  expect(world.run(1_000, () => master.state.consensus.kind === 'running')).toBe(true)
  const inRound = (round: number) => ({
    ...master.state,
    consensus: { ...master.state.consensus, round: round as Round },
  })
  expect([0, 3, 20].map((round) => repairMs(inRound(round), 'repairAgain'))).toEqual([250, 1_000, 2_000])
})

test('[NW1, RG6] a master asks five times within the shortest recoverAfter of any member', () => {
  const world = settledWorld({ clusters: 2, nodes: 2, policy: { recoverAfterMs: 30_000 } })
  const master = world.host('c1-n1')
  world.submit(master.node, 'key')
  expect(world.run(1_000, () => master.state.consensus.kind === 'running')).toBe(true)
  const { config, consensus } = master.state
  const waitIf = (cluster: string, recoverAfterMs: number) => {
    const known = config.policies.get(cluster as ClusterId)!
    const policy = { ...known.policy, recoverAfterMs: recoverAfterMs as Ms }
    const policies = new Map(config.policies).set(cluster as ClusterId, { ...known, policy })
    const state = { ...master.state, config: { ...config, policies }, consensus: { ...consensus, round: 99 as Round } }
    return repairMs(state, 'repairAgain')
  }
  expect([waitIf('c1', 5_000), waitIf('c2', 5_000), waitIf('c2', 60_000)]).toEqual([1_000, 1_000, 6_000])
})
