/** Nodes whose blocks or commits take longer than a heartbeat may be late. */

import type { Instant, LogIndex, Round } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { proposer } from '@baton/shared/core/chain/consensus/proposer'
import { stateRoot } from '@baton/shared/core/chain/state/state-tree'
import { heartbeatOf } from '@baton/shared/core/mastership/election/reporting'
import type { ElectionState } from '@baton/shared/core/mastership/election/types'
import { beginStep } from '@baton/shared/core/node/current-step'
import { receiveProposal } from '@baton/shared/core/node/heights/height'
import { postponesTimer } from '@baton/shared/core/node/heights/slices'
import type { Trying } from '@baton/shared/core/node/heights/types'
import { releaseAck } from '@baton/shared/core/node/log/withheld-ack'
import { LastWords } from '@baton/shared/core/node/mastership/last-words'
import { votersNow } from '@baton/shared/core/node/voters'
import { TIMING_PRESETS } from '@baton/shared/formats/genesis/genesis'
import type { AppendAck } from '@baton/shared/formats/log/types'
import type { Proposal } from '@baton/shared/formats/votes/messages'
import { expect, test } from 'vitest'
import { epochOf, settledWorld, submitsUntilAcknowledged, syncSetOf } from '../../support/world/settled.ts'
import type { World } from '../../support/world/world.ts'

const TROUBLE = ['suspected', 'ownStall', 'guard-suspect', 'timedOut', 'catching-up', 'commitWithoutBlock']

/** The events that show an impatient node, from now on. */
function watchTrouble(world: World, kinds = TROUBLE): () => string[] {
  const since = world.now
  return () =>
    [...world.hosts.values()].flatMap(({ node, events }) =>
      events.flatMap(({ at, event }) => (at >= since && kinds.includes(event.kind) ? [`${node} ${event.kind}`] : [])),
    )
}

function submit(world: World, count: number): void {
  for (let at = 0; at < count; at++) world.submit('c1-n1', `key-${world.now}-${at}`)
}

test('[EL11] a block that takes seconds to execute costs no master and no standby its place', () => {
  const world = settledWorld({ clusters: 1, nodes: 2, sliceMs: 20 })
  const [began, trouble] = [world.now, watchTrouble(world)]
  submitsUntilAcknowledged(world, 100)
  expect(world.now - began).toBeGreaterThan(2_000)
  expect(trouble()).toEqual([])
  expect([epochOf(world, 'c1'), syncSetOf(world, 'c1').length]).toEqual([1, 2])
})

test('[EL11] a proposer closes its block in time when transactions are slow', () => {
  const world = settledWorld({ nodes: 2, sliceMs: 10 })
  const since = world.now
  submitsUntilAcknowledged(world, 150)
  const decided = world
    .host('c1-n1')
    .events.flatMap(({ at, event }) => (at > since && event.kind === 'decided' ? [event] : []))
  expect(decided.length).toBeGreaterThan(2)
  expect(decided[0]).toMatchObject({ round: 0 })
})

test('[EL11] between two slices, the state is that of the tip', () => {
  const world = settledWorld({ clusters: 1, nodes: 2, sliceMs: 1 })
  const host = world.host('c1-n1')
  submit(world, 20)
  const seen = new Set<string>()
  world.run(500, () => {
    const { heights, chain } = host.state
    if (heights.paused?.kind === 'executing') seen.add(`${stateRoot(chain.tree) === chain.tip.parts?.state}`)
    return false
  })
  expect([...seen]).toEqual(['true'])
})

test('[EL11] a master that tries a block for long neither times out nor fetches what the others have decided meanwhile', () => {
  const world = settledWorld({ nodes: 2, sliceMs: 0.01 })
  const height = world.host('c1-n1').store.tip() + 1
  submit(world, 20)
  const trying = () => [...world.hosts.values()].find(({ state }) => state.heights.paused?.kind === 'trying')
  expect(world.run(1_000, () => trying() !== undefined)).toBe(true)
  const slow = trying()!
  const since = world.now
  slow.slowness.sliceMs = 100
  expect(world.run(10_000, () => slow.store.tip() >= height)).toBe(true)
  const events = slow.events.filter(({ at }) => at >= since)
  expect(events.find(({ event }) => event.kind === 'decided')!.at - since).toBeGreaterThan(
    slow.state.config.timeouts.proposeMs,
  )
  expect(events.map(({ event }) => event.kind).filter((kind) => TROUBLE.includes(kind))).toEqual([])
})

/** A master in the middle of a trial, and the proposal that it tries. */
function inTrial() {
  const world = settledWorld({ nodes: 2, sliceMs: 0.01 })
  submit(world, 20)
  const trying = () => [...world.hosts.values()].find(({ state }) => state.heights.paused?.kind === 'trying')
  expect(world.run(1_000, () => trying() !== undefined)).toBe(true)
  const host = trying()!
  const { input } = host.state.heights.paused as Trying
  /** What is paused after this proposal alone, and whether the timers of the height wait for it. */
  const after = (change: Partial<Proposal>) => {
    const proposal = { ...input.proposal, ...change }
    const from = world.masterOf(proposal.cluster)!.node
    const state = { ...host.state, heights: { ...host.state.heights, paused: null } }
    const step = beginStep(state, { ...host.context(), isSliceOver: () => true })
    receiveProposal(step, { ...input, from, proposal })
    return [step.state.heights.paused?.kind, postponesTimer(step, 'consensus:propose')]
  }
  const turnAt = (round: number) => proposer(votersNow(host.state), input.proposal.height, round as Round)
  const round = ([1, 2] as Round[]).find((one) => turnAt(one) !== host.state.config.election.cluster)!
  return { after, later: { round, cluster: turnAt(round) } }
}

test('[EL11 LE36] a proposal out of turn is not tried, and one of a later round holds up no timeout', () => {
  const { after, later } = inTrial()
  expect(after({})).toEqual(['trying', true])
  expect(after({ cluster: later.cluster })).toEqual([undefined, false])
  expect(after(later)).toEqual(['trying', false])
})

test('[EL11] a master that freezes between two slices is replaced as fast as an idle one', () => {
  const world = settledWorld({ clusters: 1, nodes: 2, sliceMs: 1 })
  world.run(3_000)
  const master = world.masterOf('c1')!
  submit(world, 20)
  expect(world.run(1_000, () => master.state.heights.paused?.kind === 'executing')).toBe(true)
  world.freeze(master.node)
  const { suspectAfterMs, heartbeatMs } = TIMING_PRESETS.lan
  expect(world.run(1.5 * suspectAfterMs + 2 * heartbeatMs, () => epochOf(world, 'c1') === 2)).toBe(true)
})

/** The standby takes ten times as long for a block as its master, and clients keep the master busy. */
function slowStandby() {
  const world = settledWorld({ clusters: 1, nodes: 2, sliceMs: 1 })
  const [master, standby] = [world.host('c1-n1'), world.host('c1-n2')]
  standby.slowness.sliceMs = 9
  const isBusyUntil = (ms: number, done: () => boolean) =>
    world.run(ms, () => {
      if (master.mempool.size === 0) submit(world, 6)
      return done()
    })
  return { world, master, standby, isBusyUntil }
}

test('[EL11] a slow standby stays in the sync set, and at most three blocks behind', () => {
  const { world, master, standby, isBusyUntil } = slowStandby()
  const [first, trouble] = [master.store.tip(), watchTrouble(world)]
  expect(isBusyUntil(5_000, () => master.store.tip() - standby.store.tip() > 3)).toBe(false)
  expect(master.store.tip() - first).toBeGreaterThan(15)
  expect(trouble()).toEqual([])
})

test('[EL11 GU1] a withheld acknowledgement leaves only under its token, and while the log has its entry', () => {
  const { standby, isBusyUntil } = slowStandby()
  expect(isBusyUntil(5_000, () => standby.state.log.withheldAck !== null)).toBe(true)
  const { state, store } = standby
  const ack = state.log.withheldAck!
  const sent = (withheldAck: AppendAck) => {
    const between = { ...state, heights: { ...state.heights, paused: null }, log: { ...state.log, withheldAck } }
    const step = beginStep(between, { log: store } as never)
    releaseAck(step)
    return step.send.length
  }
  const earlier = { ...ack, token: { ...ack.token, epoch: 0 as never } }
  const cut = { ...ack, durable: { ...ack.durable, hash: state.guard.base.hash } }
  expect([sent(ack), sent(earlier), sent(cut)]).toEqual([1, 0, 0])
})

test.each(['lan', 'fast'] as const)(
  '[EL11] a master that is late reads what has waited before it finds its standby silent: %s',
  (preset) => {
    const world = settledWorld({ clusters: 1, nodes: 2, policy: TIMING_PRESETS[preset] })
    const [master, standby] = [world.host('c1-n1'), world.host('c1-n2')]
    const trouble = watchTrouble(world, ['guard-suspect'])
    standby.slowness.diskMs = 450
    submit(world, 1)
    world.run(300)
    standby.slowness.diskMs = 0
    world.freeze(master.node)
    world.run(300)
    world.thaw(master.node)
    world.run(1_000)
    expect(trouble()).toEqual([])
  },
)

function fastCluster() {
  const world = settledWorld({ clusters: 1, nodes: 2, policy: TIMING_PRESETS.fast })
  world.run(3_000)
  return { world, master: world.masterOf('c1')! }
}

test('[EL11] a master whose commits take longer than `suspectAfter` is not suspected', () => {
  const { world, master } = fastCluster()
  const trouble = watchTrouble(world, ['suspected'])
  master.slowness.diskMs = LIMITS.backgroundSyncMs - 20
  submitsUntilAcknowledged(world, 1)
  expect([trouble(), epochOf(world, 'c1')]).toEqual([[], 1])
})

test('[EL11 RG3] a master answers the arbiter while its disk syncs', () => {
  const { world, master } = fastCluster()
  master.slowness.diskMs = LIMITS.backgroundSyncMs - 20
  submit(world, 1)
  expect(world.run(100, () => master.committing)).toBe(true)
  const trouble = watchTrouble(world, ['claimRefused'])
  world.clogOneWay(master.node, 'c1-n2')
  world.run(LIMITS.backgroundSyncMs - 30)
  expect(trouble()).not.toEqual([])
  expect(epochOf(world, 'c1')).toBe(1)
})

test('[EL11] a master whose disk hangs is replaced at most `backgroundSyncMs` later than a frozen one', () => {
  const { world, master } = fastCluster()
  master.slowness.diskMs = 60_000
  submit(world, 1)
  const { suspectAfterMs, heartbeatMs } = TIMING_PRESETS.fast
  const withinMs = LIMITS.backgroundSyncMs + 1.5 * suspectAfterMs + 4 * heartbeatMs
  expect(world.run(withinMs, () => epochOf(world, 'c1') === 2)).toBe(true)
})

test('[EL11 EL5] a heartbeat is repeated as it was, and only while the steps that wait for the disk leave it true', () => {
  const { master } = fastCluster()
  const { state } = master
  const { election } = state
  const now = master.clock.now()
  const said = { kind: 'peer', to: [...election.peers.keys()][0]!, message: heartbeatOf(election, now) } as const
  const words = new LastWords()
  words.note(said)
  const again = (change: Partial<ElectionState>, ms = 0) =>
    words.again({ ...state, election: { ...election, ...change } }, (now + ms) as Instant, {
      since: now,
      isAsked: false,
    })
  const longer = (by: number) => ({
    log: { ...election.log, durableIndex: (election.log.durableIndex + by) as LogIndex },
  })
  expect(again(longer(1))).toEqual([said])
  expect(again(longer(-1))).toEqual([])
  expect(again({ role: { kind: 'follower' } })).toEqual([])
  expect(again({ own: { ...election.own!, token: { ...election.own!.token, epoch: 2 as never } } })).toEqual([])
  expect(again({ unsureSince: now })).toEqual([])
  expect(again({ log: { ...election.log, complete: false } })).toEqual([])
  expect(again({}, LIMITS.backgroundSyncMs)).toEqual([])
})
