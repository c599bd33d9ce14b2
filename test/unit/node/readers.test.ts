import type { Height } from '@baton/shared/base/ids'
import { tipHeight } from '@baton/shared/core/node/state'
import { expect, test } from 'vitest'
import { violations } from '../../support/world/checks.ts'
import type { Host } from '../../support/world/host.ts'
import type { WorldOptions } from '../../support/world/network.ts'
import { settledWorld, submitsUntilAcknowledged } from '../../support/world/settled.ts'
import type { World } from '../../support/world/world.ts'

/** Far below the propose timeout. */
const SOON_MS = 100
const TURNS = 4

const idleWorld = (options: Partial<WorldOptions> = {}) => settledWorld({ heartbeatBlockMs: 60_000, ...options })

function ask(host: Host, height = tipHeight(host.state) + 1): void {
  host.feed({ kind: 'reader', height: height as Height })
}

/** Returns the height of the write, which the host has executed. */
function written(world: World, host: Host): number {
  const { id } = world.submit(host.node, 'key')
  expect(world.run(5_000, () => host.store.transaction(id) !== null)).toBe(true)
  return tipHeight(host.state)
}

test.each(['c1-n1', 'c1-n2', 'c1-n3'])(
  '[LE33] a reader at %s gets the next block at once, whoever proposes',
  (node) => {
    const world = idleWorld()
    const host = world.host(node)
    for (let turn = 0; turn < TURNS; turn++) {
      // Three blocks in each pass, so that every member proposes the empty one.
      written(world, host)
      const height = written(world, host)
      ask(host)
      expect(world.run(SOON_MS, () => tipHeight(host.state) > height)).toBe(true)
    }
    expect(violations(world)).toEqual([])
  },
)

test('[LE33] a reader does not wait for a member that is gone', () => {
  const world = idleWorld({ nodes: 2 })
  for (const { node } of world.nodesOf('c4')) world.kill(node)
  world.run(3_000)
  const host = world.host('c1-n2')
  for (let turn = 0; turn < TURNS; turn++) {
    written(world, host)
    const height = written(world, host)
    ask(host)
    expect(world.run(SOON_MS, () => tipHeight(host.state) > height)).toBe(true)
  }
})

test('[LE33] readers and lying nodes add one empty block to a block with transactions, and no more', () => {
  const world = idleWorld({ nodes: 2 })
  const [host, liar] = [world.host('c1-n1'), world.host('c2-n2')]
  const height = written(world, host)
  for (let pass = 0; pass < 20; pass++) {
    for (const each of world.hosts.values()) {
      ask(each)
      if (each === liar) continue
      for (const ahead of [1, 2, 1_000]) world.inject(liar, each.node, { t: 'wantBlock', height: height + ahead })
    }
    world.run(SOON_MS)
  }
  expect(tipHeight(host.state)).toBe(height + 1)
})

test('[LE33] nobody times out on a proposer that ignores readers, as programs before 0.6.0 do', () => {
  const world = idleWorld({
    nodes: 2,
    tamper: (_, to, message) => (message.t === 'wantBlock' && to.startsWith('c4-') ? null : message),
  })
  const host = world.host('c1-n1')
  // Only the messages of a traitor are tampered with.
  host.traitor = true
  let ignored = 0
  for (let turn = 0; turn < 2 * TURNS; turn++) {
    submitsUntilAcknowledged(world, 1)
    const height = written(world, host)
    ask(host)
    world.run(1_000)
    if (tipHeight(host.state) === height) ignored++
    expect(host.state.consensus.kind).toBe('waiting')
    expect(host.state.heights.leaderless.size).toBe(0)
  }
  expect(ignored).toBeGreaterThan(0)
})
