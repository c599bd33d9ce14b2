/** SG1 to SG3: what a cluster signs for a foreign engine, whichever node leads. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Hash } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { SignPlace, SignRequest } from '@baton/shared/formats/log/sign-state'
import { expect, test } from 'vitest'
import { violations } from '../../support/world/checks.ts'
import type { Host } from '../../support/world/host.ts'
import { clusterRecovers, loseDisks, smallWorld } from '../../support/world/lost-disks.ts'
import { epochOf, settledWorld, submitsUntilAcknowledged, syncSetOf } from '../../support/world/settled.ts'
import type { World } from '../../support/world/world.ts'

const [A, B] = ['a', 'b'].map((letter) => letter.repeat(64) as Hash) as [Hash, Hash]
const ANSWERED_MS = 100

/** The engines of all nodes: they ask, and note what is signed. */
class TestEngine {
  readonly signed: number[] = []
  #requests = 0
  readonly #world: World

  constructor(world: World) {
    this.#world = world
    world.engines = { signed: (_host, request) => this.#note(request) }
  }

  /** Whether the node lets its engine have this signature. */
  asks(host: Host, height: number, step: SignRequest['step'], block: Hash | null): boolean {
    const content = sha256(Buffer.from(`${step} ${block}`))
    const ask = { height, round: 0, step, block, content, date: Uint8Array.of(1) }
    return this.#isAnswered((request) => host.feed({ kind: 'signRequest', request, ask }))
  }

  tells(host: Host, place: SignPlace): boolean {
    return this.#isAnswered((request) => host.feed({ kind: 'signedBefore', request, place, lock: null }))
  }

  #isAnswered(feed: (request: number) => void): boolean {
    this.#requests += 1
    feed(this.#requests)
    this.#world.run(ANSWERED_MS)
    return this.signed.includes(this.#requests)
  }

  #note(request: number): null {
    this.signed.push(request)
    return null
  }
}

function failover(world: World): Host {
  const epoch = epochOf(world, 'c1')
  const { node } = world.masterOf('c1')!
  world.kill(node)
  expect(world.run(10_000, () => epochOf(world, 'c1') > epoch && world.masterOf('c1') !== null)).toBe(true)
  return world.masterOf('c1')!
}

test('[SG1, SG2, GU2] a new master signs nothing else for a place, and keeps to the block that its predecessor has precommitted', () => {
  const world = settledWorld({ clusters: 4, nodes: 3, signs: true })
  const engine = new TestEngine(world)
  const first = world.masterOf('c1')!
  expect(engine.asks(first, 7, 'prevote', A)).toBe(true)
  expect(engine.asks(first, 7, 'precommit', A)).toBe(true)
  const next = failover(world)
  expect(engine.asks(next, 7, 'prevote', B)).toBe(false)
  expect(engine.asks(next, 7, 'precommit', A)).toBe(true)
  expect(engine.asks(next, 8, 'prevote', B)).toBe(true)
  expect(engine.asks(world.nodesOf('c1').find((host) => host.alive && host !== next)!, 9, 'prevote', B)).toBe(false)
  expect(violations(world)).toEqual([])
})

test('[SG1, GU2] a signature waits until the standby has its entry', () => {
  const world = settledWorld({ clusters: 4, nodes: 2, signs: true })
  const engine = new TestEngine(world)
  const master = world.masterOf('c1')!
  const standby = world.nodesOf('c1').find((host) => host !== master)!
  world.freeze(standby.node)
  expect(engine.asks(master, 7, 'prevote', A)).toBe(false)
  world.thaw(standby.node)
  world.run(ANSWERED_MS)
  expect(engine.signed).toHaveLength(1)
})

test('[SG1, GU6] compaction keeps the newest signature, also while the engine is idle', () => {
  const world = settledWorld({ clusters: 4, nodes: 2, signs: true })
  const engine = new TestEngine(world)
  expect(engine.asks(world.masterOf('c1')!, 7, 'prevote', A)).toBe(true)
  const { index } = world.masterOf('c1')!.state.log.signatures.at(-1)!
  for (let n = 0; n < 2 * LIMITS.logHeightsKept; n++) submitsUntilAcknowledged(world, 1)
  for (const { state } of world.nodesOf('c1')) expect(state.guard.base.index).toBeGreaterThan(index)
  expect(engine.asks(failover(world), 7, 'prevote', B)).toBe(false)
})

test('[SG3, RG6] a cluster that has lost its disks signs nothing until an operator says what it has signed at most', () => {
  const world = smallWorld({ clusters: 4, nodes: 2, signs: true })
  const engine = new TestEngine(world)
  expect(engine.asks(world.masterOf('c1')!, 7, 'prevote', A)).toBe(true)
  loseDisks(world, 'c1')
  const host = clusterRecovers(world, 'c1')
  expect(engine.asks(host, 9, 'prevote', A)).toBe(false)
  expect(engine.tells(host, { height: 8, round: 5, step: 'precommit' })).toBe(true)
  expect(engine.asks(host, 8, 'prevote', A)).toBe(false)
  expect(engine.asks(host, 9, 'prevote', A)).toBe(true)
  expect(engine.tells(host, { height: 8, round: 9, step: 'precommit' })).toBe(false)
})

test('[SG4, RG4] a standby whose engine is behind gives its place to an ordinary node whose engine is ready', () => {
  const world = settledWorld({ clusters: 1, nodes: 3, signs: true })
  const master = world.masterOf('c1')!
  const others = world.nodesOf('c1').filter((host) => host !== master)
  const standby = others.find(({ node }) => syncSetOf(world, 'c1').includes(node))!
  const ordinary = others.find((host) => host !== standby)!
  standby.feed({ kind: 'engine', ready: false })
  world.run(10_000, () => !syncSetOf(world, 'c1').includes(standby.node))
  expect(syncSetOf(world, 'c1').toSorted()).toEqual([master.node, ordinary.node].sort())
  expect(failover(world)).toBe(ordinary)
})
