/** PL1: masters that run and deliver badly, in the simulator's world. */
import type { ClusterId, Instant, NodeId, Round } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { addVote, allVotes } from '@baton/shared/core/chain/consensus/vote-keeper'
import { beginStep } from '@baton/shared/core/node/current-step'
import { tellLateVotes } from '@baton/shared/core/node/delivery/arrivals'
import { lateVotes } from '@baton/shared/core/node/delivery/faults'
import type { Arrivals } from '@baton/shared/core/node/delivery/types'
import { type NodeState, roundNow } from '@baton/shared/core/node/state'
import { assert, describe, expect, onTestFinished, test, vi } from 'vitest'
import { miscounting } from '../../sim/faults/miscounting.ts'
import { violations } from '../../support/world/checks.ts'
import { Clients } from '../../support/world/clients.ts'
import { contextOf } from '../../support/world/context.ts'
import { NOTHING_MEASURED } from '../../support/world/gauges.ts'
import { Links } from '../../support/world/links.ts'
import type { WorldOptions } from '../../support/world/network.ts'
import { Random } from '../../support/world/random.ts'
import { epochOf, settledWorld } from '../../support/world/settled.ts'
import type { World } from '../../support/world/world.ts'

/** With four members, c4 is down, so the chain needs the vote of c1. */
function measured(options: Partial<WorldOptions> = {}, isNeeded = true) {
  const world = settledWorld({ nodes: 2, codec: false, policy: { settleTimeMs: 60_000 }, ...options })
  if (isNeeded) for (const { node } of world.nodesOf('c4')) world.kill(node)
  new Clients(world, new Random(1), 500).start()
  world.moves.measure()
  world.run(3_000)
  return world
}

const errorsOf = (world: World) => world.host('c1-n2').state.election.view?.errors ?? []
const isMoved = (world: World) => world.run(30_000, () => world.masterOf('c1')?.node === 'c1-n2')

function loseUplink(world: World): void {
  world.host('c1-n1').uplinkLoss = 0.6
}

function hangApi(world: World, node = 'c1-n1'): void {
  world.host(node).isApiHung = true
}

describe.each([
  ['the control plane', {}],
  ['its own arbiter', { nodes: 3, majorities: 1 }],
])('a cluster with %s', (_, options) => {
  test.each([
    ['result-mismatch', (world: World) => world.miscount('c1-n1', miscounting(world.application))],
    ['not-serving', hangApi],
    ['late-votes', loseUplink],
  ])('[PL1, PL2] counts %s, and replaces its master within 30 s', (kind, strike) => {
    const world = measured(options)
    strike(world)
    expect(isMoved(world)).toBe(true)
    expect(errorsOf(world)).toMatchObject([{ node: 'c1-n1', score: 3, counts: { [kind]: expect.any(Number) } }])
    expect(violations(world)).toEqual([])
  })
})

test.each([true, false])(
  '[PL1] a master whose votes do not arrive is replaced within 30 s (needed: %s)',
  (isNeeded) => {
    const world = measured({ tamper: (_, __, message) => (message.t === 'vote' ? null : message) }, isNeeded)
    world.host('c1-n1').traitor = true
    expect(isMoved(world)).toBe(true)
    expect(errorsOf(world)).toMatchObject([{ from: 'standby', counts: { 'missed-votes': 3 } }])
  },
)

test('[PL1] a standby with wrong results accuses no master', () => {
  const world = measured()
  world.miscount('c1-n2', miscounting(world.application))
  world.run(20_000)
  expect([epochOf(world, 'c1'), errorsOf(world)]).toEqual([1, []])
})

test.each([3, 4])('[PL1, SP3] one of %i members that calls every vote missing moves no master', (clusters) => {
  const world = measured({ clusters }, false)
  const { guard, chain } = world.host('c1-n1').state
  const lie = { about: guard.token, lateMs: 9_000, standsOut: true, height: 9_999 as never, result: chain.tip.result }
  for (let second = 0; second < 15; second++) {
    world.inject(world.host('c3-n1'), world.host('c1-n2').node, { t: 'votesSeen', ...lie })
    world.run(1_000)
  }
  expect([epochOf(world, 'c1'), errorsOf(world)]).toEqual([1, []])
})

test.each([
  [['c1-n1'], []],
  [['c1-n1', 'c3-n1'], []],
  [['c1-n1'], ['c3-n1', 'c3-n2']],
])(
  '[PL1, FL3] a member that keeps %j waiting for a block or vote that it never sends, and has no link with %j, moves no master of theirs',
  (held, refused) => {
    const tamper: WorldOptions['tamper'] = (_, to, message) =>
      message.t === 'vote' || (message.t === 'proposal' && held.includes(to)) ? null : message
    const world = measured({ tamper }, false)
    for (const host of world.nodesOf('c4')) {
      host.traitor = true
      for (const node of refused) world.cut(host.node, node)
    }
    const { node: standby } = world.host('c1-n2')
    for (let ms = 0; ms < 40_000; ms += 100) {
      const liar = world.masterOf('c4') ?? world.host('c4-n1')
      const { guard, chain } = world.host('c1-n1').state
      const { height, result } = chain.tip
      for (const node of held) world.inject(liar, world.host(node).node, { t: 'delayed', height: height + 1 })
      world.inject(liar, standby, {
        t: 'votesSeen',
        about: guard.token,
        lateMs: 9_000,
        standsOut: true,
        height,
        result,
      })
      world.run(100)
    }
    expect([epochOf(world, 'c1'), errorsOf(world)]).toEqual([1, []])
  },
)

test('[PL1, EL2] hosts that stall together count no error, and switch nothing', () => {
  const world = measured()
  const hosts = [...world.hosts.values()].filter(({ alive }) => alive)
  for (let stall = 0; stall < 4; stall++) {
    for (const { node } of hosts) world.freeze(node)
    world.run(2_000)
    for (const { node } of hosts) world.thaw(node)
    world.run(4_000)
  }
  expect([['c1', 'c2', 'c3'].map((cluster) => epochOf(world, cluster)), errorsOf(world)]).toEqual([[1, 1, 1], []])
})

test('[PL3] an API that hangs on every node moves no master, and hides no other fault', () => {
  const world = measured()
  for (const node of ['c1-n1', 'c1-n2']) hangApi(world, node)
  world.run(15_000)
  expect([epochOf(world, 'c1'), errorsOf(world)]).toMatchObject([1, [{ score: 3 }]])
  world.miscount('c1-n1', miscounting(world.application))
  expect(isMoved(world)).toBe(true)
})

test('[PL1] two masters with wrong results are both replaced, although only one master agrees with their standbys', () => {
  const world = measured()
  for (const node of ['c1-n1', 'c2-n1']) world.miscount(node, miscounting(world.application))
  expect(
    world.run(45_000, () => ['c1', 'c2'].every((cluster) => world.masterOf(cluster)?.node === `${cluster}-n2`)),
  ).toBe(true)
})

test('[PL1] of two members, the one with a lossy line does not move the master of the other', () => {
  const world = measured({ clusters: 2 }, false)
  loseUplink(world)
  world.run(45_000)
  expect([epochOf(world, 'c1'), epochOf(world, 'c2')]).toEqual([2, 1])
})

test.each([1, 3])(
  '[PL1, GU2] a standby that passes votes on does not hide the lossy line of its master (seed %i)',
  (seed) => {
    const world = measured({ clusters: 2, seed, jitterMs: 10, layout: 'two-company' }, false)
    loseUplink(world)
    expect(isMoved(world)).toBe(true)
  },
)

test('[PL1, GU2] a slow ping makes no vote late that a standby has passed on', () => {
  const world = measured({ clusters: 2, layout: 'two-company', wire: { mbit: 1_000, delayMs: 3 } }, false)
  const { pingMs } = Links.prototype
  let extraMs = 1_500
  const spy = vi.spyOn(Links.prototype, 'pingMs').mockImplementation(function (this: Links, a, b) {
    const ms = pingMs.call(this, a, b)
    if (a.node !== 'c2-n1' || b.node !== 'c1-n1') return ms
    const slowMs = ms + extraMs
    extraMs = 0
    return slowMs
  })
  onTestFinished(() => spy.mockRestore())
  world.run(10_000)
  expect([extraMs, errorsOf(world)]).toEqual([0, []])
})

test('[PL1, GU2] the time that a standby has saved is added to a wait once, but none for a vote that another member repeats', () => {
  const world = settledWorld({ clusters: 3, nodes: 2, codec: false })
  const host = world.host('c1-n1')
  const [own, late] = [host.cluster, 'c2' as ClusterId]
  const { token } = world.masterOf(late)!.state.guard
  const tripTo = (node: string) =>
    node === 'c2-n1' ? { meanMs: 900, lastingMs: 1_010 } : { meanMs: 30, lastingMs: 10 }
  const usualTrips = new Map([...world.hosts.keys()].map((node) => [node as NodeId, tripTo(node)]))
  const toldMs = (from: string) => {
    const wait = { ms: 400, from: from as NodeId, type: 'prevote', proposer: own, opener: own } as const
    const arrivals = new Map([[late, { token, awaited: null, waits: Array(8).fill(wait), isFresh: true }]])
    const step = beginStep({ ...host.state, delivery: { ...host.state.delivery, arrivals } }, contextOf(world, host))
    for (const _look of [1, 2]) tellLateVotes(step, { ...NOTHING_MEASURED, usualTrips })
    return step.send.flatMap((one) =>
      one.kind === 'peer' && one.to === 'c2-n2' && one.message.t === 'votesSeen' ? one.message.lateMs : [],
    )
  }
  expect(['c2-n1', 'c2-n2', 'c3-n1'].map(toldMs)).toEqual([
    [400, 400],
    [900, 900],
    [400, 400],
  ])
})

describe('while no proposal arrives', () => {
  const [late, other] = ['c2' as ClusterId, 'c3' as ClusterId]

  /** The master of c1 in that round, to which a test adds what it has seen of c2. */
  function failingUntil(round: number, lastRoundOfC4 = Infinity) {
    const tamper: WorldOptions['tamper'] = ({ cluster }, _, message) =>
      message.t === 'proposal' || (message.t === 'vote' && cluster === 'c4' && message.vote.round > lastRoundOfC4)
        ? null
        : message
    const world = settledWorld({ clusters: 4, nodes: 2, codec: false, tamper })
    for (const host of world.hosts.values()) host.traitor = true
    const host = world.host('c1-n1')
    world.submit(host.node, 'key')
    expect(world.run(20_000, () => host.state.consensus.kind === 'running' && roundNow(host.state) === round)).toBe(
      true,
    )
    const { consensus, delivery, election, peers } = host.state
    assert(consensus.kind === 'running')
    const context = contextOf(world, host)
    const { token } = world.masterOf(late)!.state.guard
    const waits = Array(8).fill({ ms: 900, from: null, type: 'prevote', proposer: other, opener: other })
    const lateMs = (changed: Partial<NodeState> = {}, seen: Partial<Arrivals> = { waits }) => {
      const arrivals = new Map([[late, { token, awaited: null, waits: [], isFresh: true, ...seen }]])
      const step = beginStep({ ...host.state, ...changed, delivery: { ...delivery, arrivals } }, context)
      tellLateVotes(step, NOTHING_MEASURED)
      const told = step.send.flatMap((one) =>
        one.kind === 'peer' && one.message.t === 'votesSeen' ? one.message.lateMs : [],
      )
      return Math.max(0, ...told)
    }
    const withVoteOfC4 = (round: number) => {
      const vote = { ...allVotes(consensus.votes)[0]!, cluster: 'c4' as ClusterId, round: round as Round }
      return { consensus: { ...consensus, votes: addVote(consensus.votes, vote).keeper } }
    }
    return { height: consensus.height, now: context.now, election, peers, lateMs, withVoteOfC4 }
  }

  test('[PL1] the waits at a height that another member opens count only after more than f failed rounds, and only while f members do not vote', () => {
    const worlds = [failingUntil(1, -1), failingUntil(2, 1), failingUntil(2, 0)]
    expect(worlds.map(({ lateMs }) => lateMs())).toEqual([0, 0, 900])
  })

  test('[PL1] after more than f failed rounds, a member without a link is one of the f faults at once, although it has voted in this round', () => {
    const lateMsIn = (round: number) => {
      const { peers, lateMs, withVoteOfC4 } = failingUntil(round, -1)
      const links = new Map([...peers.links].filter(([, cluster]) => cluster !== 'c4'))
      return [peers, { ...peers, links }].map((peers) => lateMs({ ...withVoteOfC4(round), peers }))
    }
    expect([1, 2].map(lateMsIn)).toEqual([
      [0, 0],
      [0, 900],
    ])
  })

  test('[PL1] a member whose only vote is for a future round counts as absent', () => {
    const { lateMs, withVoteOfC4 } = failingUntil(2, -1)
    expect([2, 3].map((round) => lateMs(withVoteOfC4(round)))).toEqual([0, 900])
  })

  test.each([
    ['prevote', 0, late, 0],
    ['prevote', 0, other, 1],
    ['prevote', 2, late, 3],
    ['prevote', 2, other, 3],
    ['precommit', 0, late, 1],
    ['precommit', 0, other, 2],
    ['precommit', 2, late, 6],
    ['precommit', 2, other, 6],
  ] as const)(
    '[PL1, FL3] a missing %s of c2 in round %i, if %s opens the height, counts only after a hold of %i steps',
    (type, round, opener, steps) => {
      const { height, now, election, lateMs } = failingUntil(round)
      const lateMsAfter = (ms: number) => {
        const since = (now - ms) as Instant
        const awaited = { height, round: round as Round, type, proposer: opener, opener, since }
        return lateMs({ election: { ...election, awakeSince: since } }, { awaited })
      }
      const dueMs = steps * LIMITS.delayedStepMs + LIMITS.missedVoteMs
      expect([dueMs - 1, dueMs].map(lateMsAfter)).toEqual([0, dueMs])
    },
  )
})

test('[PL1] a master whose narrow line stalls the chain is replaced within 30 s, although another member is linked and never votes', () => {
  const tamper: WorldOptions['tamper'] = (_, __, message) =>
    message.t === 'vote' || message.t === 'proposal' ? null : message
  const wire = { mbit: 1_000, delayMs: 0, isUplink: true }
  const policy = { settleTimeMs: 60_000 }
  const world = settledWorld({ seed: 1, nodes: 2, jitterMs: 1, heartbeatBlockMs: 2_000, policy, wire, tamper })
  new Clients(world, new Random(1), 2_000).start()
  world.moves.measure()
  world.run(3_000)
  for (const host of world.nodesOf('c4')) host.traitor = true
  world.run(2_700)
  world.wire!.narrow.set(world.host('c1-n1'), 0.064)
  expect(isMoved(world)).toBe(true)
  expect(errorsOf(world)).toMatchObject([{ node: 'c1-n1', score: 3 }])
})

test('[PL1] while the chain stands, the slowness of a master is a fault only as long as it is seen', () => {
  const world = measured({}, false)
  const [{ node: master }, standby] = [world.host('c1-n1'), world.host('c1-n2')]
  const { chain, guard, peers } = standby.state
  const { now } = contextOf(world, standby)
  const slowness = { part: 'members', figure: 400, than: standby.node, thanFigure: 2, isSevere: true } as const
  const stands = { about: guard.token, lateMs: 0, standsOut: false, height: chain.tip.height, result: chain.tip.result }
  const testimony = { words: [stands, stands], needed: 2, isMissing: false }
  const lookedAt = peers.speeds.told.get(standby.node)!.at
  const faultIfSeen = (agoMs: number) => {
    const slow = new Map([[master, { ...slowness, forMs: 4_000, seenAt: (lookedAt - agoMs) as Instant }]])
    const state = { ...standby.state, peers: { ...peers, speeds: { ...peers.speeds, slow } } }
    return lateVotes(state, master, testimony, { now, isCatchingUp: false })?.error ?? null
  }
  expect([0, 3_000].map(faultIfSeen)).toEqual(['late-votes', null])
})

test('[PL1] a late member is compared with the prevotes of a third member in the turns of the observer, not in its own', () => {
  const world = settledWorld({ clusters: 3, nodes: 2, codec: false })
  const host = world.host('c1-n1')
  const [own, late, third] = [host.cluster, 'c2' as ClusterId, 'c3' as ClusterId]
  const arrivalsOf = (cluster: ClusterId, inItsTurnsMs: number, inObserversTurnsMs: number) => {
    const waits = (proposer: ClusterId, ms: number) =>
      Array(8).fill({ ms, from: null, type: 'prevote', proposer, opener: proposer })
    const { token } = world.masterOf(cluster)!.state.guard
    const both = [...waits(cluster, inItsTurnsMs), ...waits(own, inObserversTurnsMs)]
    return [cluster, { token, awaited: null, waits: both, isFresh: true }] as const
  }
  const usualTrips = new Map([...world.hosts.keys()].map((node) => [node as NodeId, { meanMs: 2, lastingMs: 2 }]))
  const standsOut = (thirdMs: number) => {
    const arrivals = new Map([arrivalsOf(late, 200, 200), arrivalsOf(third, 250, thirdMs)])
    const step = beginStep({ ...host.state, delivery: { ...host.state.delivery, arrivals } }, contextOf(world, host))
    tellLateVotes(step, { ...NOTHING_MEASURED, usualTrips })
    return step.send.flatMap((one) =>
      one.kind === 'peer' && one.to === 'c2-n2' && one.message.t === 'votesSeen' ? one.message.standsOut : [],
    )
  }
  expect([5, 250].map(standsOut)).toEqual([[true], [false]])
})

test('[PL1] a master whose narrow line delays only its own blocks is replaced within 30 s', () => {
  const world = settledWorld({ nodes: 2, codec: true, wire: { mbit: 1_000, delayMs: 0, isUplink: true } })
  const write = () => {
    world.submit('c2-n1', 'key', 'v'.repeat(7_000))
    world.after(500, write)
  }
  world.moves.measure()
  write()
  world.run(5_000)
  world.wire!.narrow.set(world.host('c1-n1'), 1)
  expect(isMoved(world)).toBe(true)
})
