/** Stops of nodes in a simulated network: to whom a master hands over, and whether the answer to "can this node stop?" comes true. */
import type { Instant, NodeId, UnixMs } from '@baton/shared/base/ids'
import { type StopFacts, stopObstacle } from '@baton/shared/core/node/moves/can-stop'
import { describe, expect, test } from 'vitest'
import { describeWorld, violations } from '../../support/world/checks.ts'
import type { WorldOptions } from '../../support/world/network.ts'
import { operate } from '../../support/world/recovering.ts'
import { epochOf, settledWorld, syncSetOf } from '../../support/world/settled.ts'
import type { World } from '../../support/world/world.ts'

const HOUR = 3_600_000
const alone = (options: Partial<WorldOptions> = {}) => ready(settledWorld({ clusters: 1, nodes: 2, ...options }))
const master = (world: World) => world.masterOf('c1')!
const standby = (world: World) => syncSetOf(world, 'c1').find((node) => node !== master(world).node)!
const pause = (world: World, ms: number) =>
  operate(world, 'c1', { act: 'pause', until: (master(world).clock.wall() + ms) as UnixMs })

function ready(world: World): World {
  expect(world.run(10_000, () => syncSetOf(world, 'c1').length > 1)).toBe(true)
  world.run(1_500)
  return world
}

function switched(options: Partial<WorldOptions>): World {
  const world = alone(options)
  master(world).feed({ kind: 'resign', to: null, leaving: false })
  expect(world.run(1_000, () => epochOf(world, 'c1') === 2)).toBe(true)
  return ready(world)
}

function obstacle(world: World, node: string, more: Partial<StopFacts> = {}): string | null {
  const { state, clock } = master(world)
  const facts = {
    now: clock.now(),
    wallClock: clock.wall() as UnixMs,
    arbiters: null,
    share: null,
    turn: null,
    ...more,
  }
  return stopObstacle(state, node as NodeId, facts)
}

/** Whether the cluster acknowledges a write after the node has ended, even without a handover. */
function bearsStop(world: World, node: string): boolean {
  world.kill(node)
  world.run(3_000)
  if (world.masterOf('c1') === null) return false
  const { id } = world.submit(master(world).node, 'after', 'the stop')
  return world.run(3_000, () => world.acknowledged.has(id))
}

describe('a master', () => {
  const limits = { settleTimeMs: { settleTimeMs: 60_000 }, switchesPerHour: { settleTimeMs: 1, switchesPerHour: 1 } }

  test.each(Object.entries(limits))('[EL8] that shuts down hands over at once, despite %s', (_, policy) => {
    const world = switched({ policy })
    master(world).feed({ kind: 'resign', to: null, leaving: true })
    expect(world.run(50, () => world.masterOf('c1')?.node === 'c1-n1')).toBe(true)
    expect(violations(world)).toEqual([])
  })

  test.each(Object.entries(limits))(
    '[EL12] that has stalled stays master while %s holds its standby back',
    (_, policy) => {
      const world = switched({ policy })
      const stalled = master(world)
      stalled.feed({ kind: 'stalled', ms: 5_000 as never })
      expect(world.run(3_000, () => stalled.state.election.role.kind !== 'master')).toBe(false)
    },
  )

  test('[EL12] hands over again when settleTime is over', () => {
    const world = switched({ policy: { settleTimeMs: 10_000 } })
    world.run(10_000)
    master(world).feed({ kind: 'resign', to: null, leaving: false })
    expect(world.run(50, () => epochOf(world, 'c1') === 3)).toBe(true)
  })

  test.each<[string, (world: World) => void]>([
    ['switches are paused', (world) => pause(world, HOUR)],
    ['the registry is frozen', (world) => operate(world, 'c1', { act: 'freeze' })],
    ['the arbiter is out of reach', (world) => world.cutEdge()],
  ])('[EL12] that shuts down while %s signs no resignation, and waits for nothing', (_, fault) => {
    const world = alone()
    fault(world)
    world.run(100)
    const leaving = master(world)
    leaving.feed({ kind: 'resign', to: null, leaving: true })
    world.run(1)
    expect(leaving.state.election.role.kind).toBe('stopped')
    world.run(100)
    expect(world.host('c1-n2').state.election.handedOver).toBeNull()
  })

  test('[EL13] tells of a pause without the name of the operator and the reason', () => {
    const world = alone()
    pause(world, HOUR)
    world.run(1_000)
    expect(obstacle(world, 'c1-n1')).toBe('the arbiter would refuse c1-n2: switches are paused')
  })

  test('[EL12] does not resign to a node whose certificate has expired', () => {
    const world = alone()
    const { expiresAt } = master(world).state.election.view!.members.find(({ node }) => node === 'c1-n2')!
    expect(obstacle(world, 'c1-n1', { wallClock: expiresAt! })).toMatch(/would refuse c1-n2: the certificate/)
  })
})

describe('whether a node can stop', () => {
  const ordinary = (world: World) => ['c1-n2', 'c1-n3'].find((node) => node !== standby(world))!
  const killOrdinary = (world: World) => world.kill(ordinary(world))
  const well = () => {}
  /** The registry cannot restore itself without the ordinary node. */
  const freeze = (world: World) => {
    killOrdinary(world)
    operate(world, 'c1', { act: 'freeze' })
  }
  /** For the master, the standby, and the ordinary node if one runs. */
  const CASES: [string, Partial<WorldOptions>, (world: World) => void, readonly boolean[]][] = [
    ['two nodes', {}, well, [true, true]],
    ['three nodes', { nodes: 3 }, well, [true, true, true]],
    ['no control plane', { nodes: 3 }, (world) => world.cutEdge(), [false, false, true]],
    ['a pause', {}, (world) => pause(world, HOUR), [false, true]],
    ['a pause that is over', {}, (world) => pause(world, 500), [true, true]],
    ['a frozen registry', { nodes: 3 }, freeze, [false, false]],
    ['two nodes that are both required', { durability: 'required' }, well, [false, false]],
    ['two of three required', { nodes: 3, durability: 'required' }, well, [true, true, true]],
    ['two of three required, one lost', { nodes: 3, durability: 'required' }, killOrdinary, [false, false]],
    [
      'arbiter nodes without control plane',
      { nodes: 3, majorities: 1 },
      (world) => world.cutEdge(),
      [true, true, true],
    ],
    ['arbiter nodes, one lost', { nodes: 3, majorities: 1 }, killOrdinary, [false, false]],
  ]

  test.each(CASES)(
    '[EL13] with %s, the answer is yes exactly if writes go on after the stop',
    (_, options, fault, answers) => {
      for (const [place, isYes] of answers.entries()) {
        const world = alone(options)
        fault(world)
        world.run(2_000)
        const node = [master(world).node, standby(world), ordinary(world)][place]!
        const arbiters = options.majorities === 1 ? world.nodesOf('c1').map((host) => host.node) : null
        const why = obstacle(world, node, { arbiters })
        expect({ node, isYes: why === null }, why ?? describeWorld(world)).toEqual({ node, isYes })
        expect({ node, bears: bearsStop(world, node) }).toEqual({ node, bears: isYes })
      }
    },
  )

  test('[EL13] a master cannot stop until its restarted standby has the log and the place again', () => {
    const world = alone()
    world.kill('c1-n2')
    world.start('c1-n2')
    expect(world.run(100, () => obstacle(world, 'c1-n1') !== null)).toBe(true)
    expect(world.run(10_000, () => obstacle(world, 'c1-n1') === null)).toBe(true)
    expect(bearsStop(world, 'c1-n1')).toBe(true)
  })

  test('[EL13] an arbiter that has fallen silent is out of reach, although its link is open', () => {
    const world = alone()
    const { clock, state } = master(world)
    const answeredAt = (clock.now() - state.election.config.masterTtlMs) as Instant
    const election = { ...state.election, authority: { ...state.election.authority, answeredAt } }
    const facts = { now: clock.now(), wallClock: 0 as UnixMs, arbiters: null, share: null, turn: null }
    expect(stopObstacle({ ...state, election }, 'c1-n1' as NodeId, facts)).toMatch(/arbiter is out of reach/)
  })

  test('[EL13] enough holders of shares must be left', () => {
    const world = alone({ nodes: 3 })
    const share = { holders: ['c1-n1', 'c1-n2', 'c1-n3'] as NodeId[], threshold: 2 }
    expect(obstacle(world, 'c1-n1', { share })).toBeNull()
    const lost = ordinary(world)
    world.kill(lost)
    world.run(100)
    expect(obstacle(world, 'c1-n1', { share })).toBe(
      `too few holders of the key's shares would be left: ${lost} is down or not ready`,
    )
  })

  test('[EL13] a master whose standby has no engine in step cannot stop, nor the standby of such a master', () => {
    for (const [behind, other] of [
      ['c1-n2', 'c1-n1'],
      ['c1-n1', 'c1-n2'],
    ] as const) {
      const world = alone()
      world.host(behind).feed({ kind: 'engine', ready: false })
      world.run(200)
      expect(obstacle(world, other)).not.toBeNull()
    }
  })
})

test('[EL13] the turn of a node ends when it is revoked', () => {
  const world = alone({ nodes: 3 })
  const turn = { node: 'c1-n3' as NodeId, until: (master(world).clock.now() + HOUR) as Instant }
  expect(obstacle(world, 'c1-n1', { turn })).toBe('c1-n3 has the turn to stop')
  master(world).feed({ kind: 'revoked', nodes: [turn.node] })
  world.run(100)
  expect(obstacle(world, 'c1-n1', { turn })).toBeNull()
})

test.each([
  [['resync', 'differs-from-network'], null],
  [['resync'], expect.stringContaining('no majority')],
  [['differs-from-network', 'no-majority'], expect.stringContaining('no majority')],
])(
  '[EL13, MJ1] an unelectable arbiter node counts only if it votes and waits for its rebuild: %j',
  (faults, expected) => {
    const { state, clock } = master(alone({ nodes: 3, majorities: 1 }))
    const [standby, third] = ['c1-n2', 'c1-n3'] as [NodeId, NodeId]
    const peer = state.election.peers.get(third)!
    const peers = new Map(state.election.peers).set(third, {
      ...peer,
      heartbeat: { ...peer.heartbeat!, electable: false },
    })
    const facts = {
      now: clock.now(),
      arbiters: ['c1-n1', standby, third],
      share: null,
      turn: null,
      faultsOf: () => faults,
    }
    expect(stopObstacle({ ...state, election: { ...state.election, peers } }, standby, facts as never)).toEqual(
      expected,
    )
  },
)
