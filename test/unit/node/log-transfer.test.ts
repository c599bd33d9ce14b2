import {
  type ClusterId,
  type Hash,
  type Height,
  type LogIndex,
  type NodeId,
  sameToken,
  type Token,
} from '@baton/shared/base/ids'
import { NO_FACTS } from '@baton/shared/core/node/facts'
import { nodeStep } from '@baton/shared/core/node/machine'
import { learnedAt } from '@baton/shared/core/node/peers/screen'
import { bindingActs, isWhole, logsRead } from '@baton/shared/core/node/recovery/binding-acts'
import { missingLogs } from '@baton/shared/core/node/recovery/ending'
import type { NodeState } from '@baton/shared/core/node/state'
import { encodeContent } from '@baton/shared/formats/log/content-codec'
import type { LogTransfer } from '@baton/shared/formats/peer-messages'
import type { LastClean } from '@baton/shared/formats/registry-view'
import { expect, test } from 'vitest'
import { describeWorld } from '../../support/world/checks.ts'
import { contextOf } from '../../support/world/context.ts'
import { blockOf } from '../../support/world/decoded.ts'
import type { Host } from '../../support/world/host.ts'
import {
  actsUnder,
  allIsWell,
  eventsOf,
  killCluster,
  loseSyncSet,
  recovers,
  recoveryEnds,
  startCluster,
  untilTurnOfC1,
  worldToRecover,
} from '../../support/world/recovering.ts'
import { epochOf, submitsUntilAcknowledged } from '../../support/world/settled.ts'
import type { World } from '../../support/world/world.ts'

/** The block that c1 precommits at `height` according to this node's log; null when there is none. */
function precommitOf(host: Host, height: Height): string | null {
  for (const { content } of host.state.log.acts) {
    if (content.kind === 'vote' && content.type === 'precommit' && content.height === height) return content.block
  }
  return null
}

/**
 * c1 proposes and precommits a block, but no other cluster gets the precommit. Then c1 loses master and standby. The
 * others have no polka and cannot decide without c1, because c4 is down. The third node of c1 was down and knows
 * nothing of the height.
 */
function unseenPrecommit(): {
  readonly world: World
  readonly height: Height
  readonly block: string
  readonly oldDisk: Host['disk']
} {
  const world = worldToRecover()
  const height = untilTurnOfC1(world)
  const oldDisk = world.host('c1-n1').disk.copy()
  killCluster(world, 'c4')
  world.kill('c1-n3')
  world.clog('c2-n1', 'c3-n1')
  world.submit('c1-n1', 'locked')
  const old = world.host('c1-n1')
  expect(
    world.run(1_000, () => precommitOf(old, height) !== null),
    describeWorld(world),
  ).toBe(true)
  const block = precommitOf(old, height)!
  const { signatures } = world.watch
  for (const node of world.hosts.keys()) if (!node.startsWith('c1')) world.cut('c1-n1', node)
  expect(world.run(100, () => world.watch.signatures > signatures)).toBe(true)
  expect(precommitOf(world.host('c1-n2'), height)).toBe(block)
  loseSyncSet(world)
  for (const node of world.hosts.keys()) if (!node.startsWith('c1')) world.mend('c1-n1', node)
  world.mend('c2-n1', 'c3-n1')
  world.start('c1-n3')
  return { world, height, block, oldDisk }
}

test.each(['c1-n1', 'c1-n2'])(
  '[RC3 GU7] only %s returns: its precommit, which no other cluster has seen, binds the new master after the fallback',
  (node) => {
    const { world, height, block } = unseenPrecommit()
    const host = recovers(world, 'c1-n3')
    world.run(2_000)
    expect(host.state.recovery?.horizon).toBeNull()
    expect(actsUnder(host, 2)).toEqual([])
    world.start(node)
    recoveryEnds(world, host, 5_000)
    expect(eventsOf(host, 'legacy-taken').map(({ from }) => from)).toEqual([node])
    expect(eventsOf(world.host(node), 'legacy-handed-over').length).toBe(1)
    expect(world.watch.fallbacks).toBe(1)
    expect(
      world.run(5_000, () => host.state.chain.tip.height >= height),
      describeWorld(world),
    ).toBe(true)
    expect(host.store.block(height)?.hash).toBe(block)
    expect(actsUnder(host, 2)[0]).toBe(height)
    startCluster(world, 'c4')
    allIsWell(world)
  },
)

test.each([
  { first: 'c1-n1', second: 'c1-n2' },
  { first: 'c1-n2', second: 'c1-n1' },
])('[RC3 RG2] $first returns before $second: the log with more acts binds, not that of the old disk', (order) => {
  const { world, height, block, oldDisk } = unseenPrecommit()
  world.host('c1-n1').putBack(oldDisk)
  const host = recovers(world, 'c1-n3')
  world.run(2_000)
  world.start(order.first)
  world.run(800)
  world.start(order.second)
  recoveryEnds(world, host, 5_000)
  expect(eventsOf(host, 'legacy-taken').map(({ from }) => from)).toEqual([order.first, order.second])
  decides(world, host, height, block)
})

test('[RC3 RG2] a recovering master of the last clean sync set keeps its own acts when it gets the log of a stale disk', () => {
  const { world, height, block, oldDisk } = unseenPrecommit()
  world.host('c1-n1').putBack(oldDisk)
  recovers(world, 'c1-n3')
  world.kill('c1-n3')
  world.start('c1-n2')
  const host = recovers(world, 'c1-n2')
  world.start('c1-n1')
  recoveryEnds(world, host, 5_000)
  expect(eventsOf(host, 'legacy-taken').map(({ from }) => from)).toEqual(['c1-n1'])
  decides(world, host, height, block)
})

test('[RC3 RC1] the recovering token of another cluster keeps the height with which the transferred logs recorded it', () => {
  const world = worldToRecover()
  loseSyncSet(world, 'c2')
  recoveryEnds(world, recovers(world, 'c2-n3'))
  const acknowledged = learnedAt(world.host('c1-n1').state, 'c2' as ClusterId)
  submitsUntilAcknowledged(world, 1)
  killCluster(world, 'c1')
  killCluster(world, 'c4')
  world.wipe('c1-n3')
  world.start('c1-n3')
  const host = recovers(world, 'c1-n3')
  expect(learnedAt(host.state, 'c2' as ClusterId)).toBeGreaterThan(acknowledged)
  startCluster(world, 'c1')
  recoveryEnds(world, host)
  expect(learnedAt(host.state, 'c2' as ClusterId)).toBe(acknowledged)
})

/** The recovery has ended by all logs, and the block of the unseen precommit is decided. */
function decides(world: World, host: Host, height: Height, block: string): void {
  expect(world.watch.fallbacks).toBe(0)
  expect(
    world.run(5_000, () => host.state.chain.tip.height >= height),
    describeWorld(world),
  ).toBe(true)
  expect(host.store.block(height)?.hash).toBe(block)
  startCluster(world, 'c4')
  allIsWell(world)
}

test('[RC3] a node of the last clean sync set that becomes the recovering master itself lacks only the log of the other one', () => {
  const { world, height, block } = unseenPrecommit()
  recovers(world, 'c1-n3')
  world.kill('c1-n3')
  // It is outside the sync set by now, so it must wait for recoverAfter like any other node, and learn of the grant.
  world.start('c1-n2')
  const host = recovers(world, 'c1-n2')
  world.run(2_000)
  expect(missingLogs(host.state)).toEqual(['c1-n1'])
  world.start('c1-n1')
  recoveryEnds(world, host, 1_000)
  expect(epochOf(world, 'c1')).toBe(3)
  decides(world, host, height, block)
})

test('[RC3 RG2] a log that was read stays read after a restart of the recovering master', () => {
  const { world, height, block } = unseenPrecommit()
  const host = recovers(world, 'c1-n3')
  world.run(1_000)
  world.start('c1-n1')
  expect(world.run(5_000, () => eventsOf(host, 'legacy-taken').length > 0)).toBe(true)
  world.kill(host.node)
  world.kill('c1-n1')
  world.start(host.node)
  world.run(1_000)
  expect(missingLogs(host.state)).toEqual(['c1-n2'])
  world.start('c1-n2')
  recoveryEnds(world, host, 1_000)
  world.run(20)
  // A follower dates each mark by its entry. So the marks of one recovery never count for a later one.
  const { state } = world.host('c1-n2')
  const readAfter = (clean: number) => logsRead(state, { token: epoch(clean), syncSet: [] }).map(({ from }) => from)
  expect([readAfter(1), readAfter(2), readAfter(3)]).toEqual([['c1-n1', 'c1-n2'], ['c1-n2'], []])
  decides(world, host, height, block)
})

test('[RC3 EL6] a log that was cut for one recovering master is not shown to the next one', () => {
  const { world, height } = unseenPrecommit()
  const first = recovers(world, 'c1-n3')
  world.start('c1-n2')
  const returned = world.host('c1-n2')
  // The master dies, and loses its disk, between the log transfer and the end of recovery.
  world.cutEdge('c1-n3')
  expect(world.run(5_000, () => returned.state.log.crossed !== null)).toBe(true)
  expect(sameToken(returned.state.log.crossed!, first.state.guard.token)).toBe(true)
  world.kill('c1-n3')
  world.host('c1-n3').wipe()
  const second = recovers(world, 'c1-n2')
  world.run(2_000)
  expect(second.state.recovery).not.toBeNull()
  expect(actsUnder(second, 3)).toEqual([])
  world.mendEdge('c1-n3')
  startCluster(world, 'c4')
  recoveryEnds(world, second)
  expect(eventsOf(second, 'recovery-horizon')[0]!.height).toBeGreaterThanOrEqual(height)
  allIsWell(world)
})

test('[RC3 EL6] an emptied disk of a node of the last clean sync set does not end the recovery', () => {
  const { world } = unseenPrecommit()
  const host = recovers(world, 'c1-n3')
  world.host('c1-n1').wipe()
  world.start('c1-n1')
  world.run(5_000)
  expect(host.state.recovery).not.toBeNull()
  expect(actsUnder(host, 2)).toEqual([])
  expect(eventsOf(world.host('c1-n1'), 'legacy-handed-over')).toEqual([])
  startCluster(world, 'c4')
  recoveryEnds(world, host)
  allIsWell(world)
})

test('[RC3 GU1] a log may be cut only after its entries are held by the new master', () => {
  const world = worldToRecover({ nodes: 4 })
  killCluster(world, 'c4')
  loseSyncSet(world)
  const host = recovers(world, world.host('c1-n3').state.guard.last.index > 0 ? 'c1-n3' : 'c1-n4')
  const standby = 'c1-n4'
  const syncSet = () => (host.state.guard.role.kind === 'leading' ? host.state.guard.role.required.syncSet : [])
  expect(
    world.run(5_000, () => syncSet().includes(standby as NodeId)),
    describeWorld(world),
  ).toBe(true)
  world.cutEdge(host.node)
  world.clog(host.node, standby)
  world.start('c1-n1')
  const returned = world.host('c1-n1')
  expect(world.run(2_000, () => eventsOf(host, 'legacy-taken').length > 0)).toBe(true)
  // Shorter than the time after which the standby suspects its master.
  world.run(200)
  expect(returned.state.log.crossed).toBeNull()
  expect(returned.state.guard.role).toMatchObject({ kind: 'following', master: null })
  world.mend(host.node, standby)
  expect(world.run(2_000, () => returned.state.log.crossed !== null)).toBe(true)
  world.mendEdge(host.node)
  recoveryEnds(world, host)
  startCluster(world, 'c4')
  allIsWell(world)
})

test('[RC3] a log that was shown is marked on disk before it is cut, and is not shown again after a restart', () => {
  const { world } = unseenPrecommit()
  const host = recovers(world, 'c1-n3')
  world.cutEdge('c1-n3')
  world.start('c1-n2')
  const returned = world.host('c1-n2')
  expect(world.run(5_000, () => eventsOf(returned, 'legacy-handed-over').length > 0)).toBe(true)
  world.run(100)
  world.kill('c1-n2')
  world.start('c1-n2')
  world.run(1_000)
  expect(returned.state.log.crossed).toMatchObject({ epoch: 2 })
  expect(eventsOf(returned, 'legacy-handed-over')).toHaveLength(1)
  expect(eventsOf(host, 'legacy-taken')).toHaveLength(1)
  world.mendEdge('c1-n3')
  recoveryEnds(world, host)
  startCluster(world, 'c4')
  allIsWell(world)
})

test('[RC3] only a complete log of a node of the last clean sync set counts', () => {
  const clean = { token: epoch(3), syncSet: ['c1-n1' as NodeId] }
  expect(isWhole({ crossed: null, lastToken: epoch(3) }, clean)).toBe(true)
  expect(isWhole({ crossed: epoch(3), lastToken: epoch(2) }, clean)).toBe(true)
  expect(isWhole({ crossed: epoch(4), lastToken: epoch(3) }, clean)).toBe(false)
  expect(isWhole({ crossed: null, lastToken: epoch(4) }, clean)).toBe(false)
  expect(isWhole({ crossed: null, lastToken: epoch(0) }, clean)).toBe(false)

  const { world } = unseenPrecommit()
  const host = recovers(world, 'c1-n3')
  world.run(500)
  const { last } = world.host('c1-n1').state.guard
  const message = {
    t: 'legacy',
    token: host.state.guard.token,
    crossed: null,
    lastToken: epoch(1),
    height: host.state.chain.tip.height,
    first: true,
    after: { index: last.index, hash: last.hash },
    entries: [],
    last: true,
  } as const
  const show = (from: string, change: Partial<LogTransfer> = {}) => {
    const input = { kind: 'peer', from: from as NodeId, message: { ...message, ...change } } as const
    const { links } = host.state.peers
    const state = { ...host.state, peers: { ...host.state.peers, links: new Map(links).set(input.from, host.cluster) } }
    const { events, send } = nodeStep(state, input, contextOf(world, host))
    const taken = events.some((event) => event.kind === 'legacy-taken')
    const released = send.some((one) => one.kind === 'peer' && one.message.t === 'legacyAck' && one.message.done)
    return { taken, released }
  }
  expect(show('c1-n1')).toEqual({ taken: true, released: true })
  expect(show('c1-n9')).toEqual({ taken: false, released: true })
  expect(show('c1-n1', { lastToken: epoch(2) })).toEqual({ taken: false, released: true })
  // Lower heights are compacted in that log, so this master must reach the height first.
  expect(show('c1-n1', { height: message.height + 1 })).toEqual({ taken: false, released: false })
  expect(show('c1-n1', { token: epoch(1) })).toEqual({ taken: false, released: false })
})

test('[RC3] two nodes transfer their logs at the same time without restarting each other', () => {
  const { world } = unseenPrecommit()
  const host = recovers(world, 'c1-n3')
  world.run(500)
  const context = contextOf(world, host)
  const links = new Map(host.state.peers.links)
    .set('c1-n1' as NodeId, host.cluster)
    .set('c1-n2' as NodeId, host.cluster)
  let state: NodeState = { ...host.state, peers: { ...host.state.peers, links } }
  const show = (from: NodeId, part: 'first' | 'last') => {
    const { base, entries } = world.host(from).disk
    const half = Math.floor(entries.length / 2)
    const isFirst = part === 'first'
    const end = isFirst ? base : entries[half - 1]!
    const message = {
      t: 'legacy',
      token: state.guard.token,
      crossed: null,
      lastToken: epoch(1),
      height: state.chain.tip.height,
      first: isFirst,
      after: { index: end.index, hash: end.hash },
      entries: isFirst ? entries.slice(0, half) : entries.slice(half),
      last: !isFirst,
    } as const
    const step = nodeStep(state, { kind: 'peer', from, message }, context)
    state = step.state
    return step.events.some((event) => event.kind === 'legacy-taken')
  }
  expect(show('c1-n1' as NodeId, 'first')).toBe(false)
  expect(show('c1-n2' as NodeId, 'first')).toBe(false)
  expect(show('c1-n1' as NodeId, 'last')).toBe(true)
})

/** A prevote for no block in this round, or for the block that is named. */
type Prevote = number | { readonly round: number; readonly block: Hash }

/** The step in which a recovering master gets a log with these prevotes. */
function offerLog(
  world: World,
  host: Host,
  state: NodeState,
  from: NodeId,
  lastToken: Token,
  prevotes: readonly Prevote[],
) {
  const { last, token } = state.guard
  const { height } = state.chain.tip
  const entries = prevotes.map((prevote, at) => {
    const { round, block } = typeof prevote === 'number' ? { round: prevote, block: null } : prevote
    const body = encodeContent({
      kind: 'vote',
      height: (height + 1) as Height,
      round: round as never,
      type: 'prevote',
      block,
    })
    const index = (last.index + 1 + at) as LogIndex
    return { index, token: lastToken, kind: 'vote', body, previous: last.hash, hash: last.hash }
  })
  const offer = { t: 'legacy', token, crossed: null, lastToken, height, after: last }
  const message = { ...offer, entries, first: true, last: true } as LogTransfer
  const linked = nodeStep(state, { kind: 'link', peer: from, cluster: host.cluster, up: true }, contextOf(world, host))
  return nodeStep(linked.state, { kind: 'peer', from, message }, contextOf(world, host))
}

/** A recovering master, and its state after it gets a log with prevotes in these rounds. */
function showingLogs() {
  const { world } = unseenPrecommit()
  const host = recovers(world, 'c1-n3')
  world.run(500)
  const show = (state: NodeState, from: NodeId, ...rounds: number[]) =>
    offerLog(world, host, state, from, epoch(1), rounds).state
  return { host, show }
}

test('[RC3] the first log that counts does not replace later acts that the recovering master has', () => {
  const { host, show } = showingLogs()
  // This node is not in the mark, so its acts are kept, and no log is read.
  const ahead = show(host.state, 'c1-n9' as NodeId, 5, 6)
  expect(missingLogs(ahead)).toEqual(['c1-n1', 'c1-n2'])
  const state = show(ahead, 'c1-n1' as NodeId, 5)
  expect(missingLogs(state)).toEqual(['c1-n2'])
  expect(bindingActs(state).map(({ content }) => content.round)).toEqual([5, 6])
})

test('[RC3] of two logs that each have an act which the other lacks, the second is not taken and stays missing', () => {
  const { host, show } = showingLogs()
  const first = show(host.state, 'c1-n1' as NodeId, 5, 6)
  const second = (...rounds: number[]) => {
    const state = show(first, 'c1-n2' as NodeId, ...rounds)
    return { missing: missingLogs(state), binding: bindingActs(state).map(({ content }) => content.round) }
  }
  expect(second(5)).toEqual({ missing: [], binding: [5, 6] })
  expect(second(5, 6, 7)).toEqual({ missing: [], binding: [5, 6, 7] })
  expect(second(5, 7)).toEqual({ missing: ['c1-n2'], binding: [5, 6] })
})

interface OfferedLog {
  readonly from: string
  readonly prevotes: readonly Prevote[]
  /** Default: the last clean epoch. */
  readonly endsIn?: number
}

const SHORT: OfferedLog = { from: 'c1-n1', prevotes: [5, 6] }
const CURRENT: OfferedLog = { from: 'c1-n2', prevotes: [5, 7] }
const SHORT_BINDS = { missing: ['c1-n2'], binding: [5, 6], released: true }

/** A master that recovers from epoch 2. The arbiter has found the log of c1-n1 short. */
function besideShortLog(mark: Partial<LastClean> = {}, clusters = 4) {
  const world = worldToRecover({ clusters })
  world.host('c1-n1').feed({ kind: 'resign', to: null, leaving: false })
  world.run(500)
  killCluster(world, 'c4')
  loseSyncSet(world)
  // RG6: no other member can report that the sync set is silent.
  if (clusters === 1)
    world.authorities.get(world.host('c1-n1').cluster)!.operate({ act: 'fence', nodes: ['c1-n1', 'c1-n2'] as NodeId[] })
  const host = recovers(world, 'c1-n3')
  world.run(500)
  const { election, guard, log, chain } = host.state
  expect([election.view!.lastClean!.token, guard.token]).toMatchObject([epoch(2), epoch(3)])
  const lastClean = { token: epoch(2), syncSet: ['c1-n2' as NodeId], short: ['c1-n1' as NodeId], ...mark }
  // A vote may name this block.
  const block = blockOf(host.store.block(chain.tip.height)!.bytes)
  const bodies = new Map(log.bodies).set(block.hash, { block, facts: NO_FACTS, logged: guard.last.index })
  const marked: NodeState = {
    ...host.state,
    log: { ...log, bodies },
    election: { ...election, view: { ...election.view!, lastClean } },
  }
  const offer = (state: NodeState, { from, prevotes, endsIn = 2 }: OfferedLog) =>
    offerLog(world, host, state, from as NodeId, epoch(endsIn), prevotes)
  /** The logs that are then missing, the rounds that bind, and whether the second sender may cut its log at once. */
  const after = (first: OfferedLog, second: OfferedLog) => {
    const { state, send } = offer(offer(marked, first).state, second)
    return {
      missing: missingLogs(state),
      binding: bindingActs(state).map(({ content }) => content.round),
      released: send.some(
        (one) => one.kind === 'peer' && one.to === second.from && one.message.t === 'legacyAck' && one.message.done,
      ),
    }
  }
  return { after, known: block.hash, unknown: guard.last.hash }
}

test('[RC3] a short log that came first does not keep out a log of the sync set that differs from it, and is then missing', () => {
  const { after } = besideShortLog()
  expect(after(SHORT, CURRENT)).toMatchObject({ missing: ['c1-n1'], binding: [5, 7] })
  expect(after(CURRENT, SHORT)).toMatchObject({ missing: ['c1-n1'], binding: [5, 7] })
})

test('[RC3] a log of the sync set that ends before the last clean epoch does not replace a short log', () => {
  expect(besideShortLog().after(SHORT, { ...CURRENT, endsIn: 1 })).toEqual(SHORT_BINDS)
})

test('[RC3] a log of the sync set that allows no fallback does not replace a short log', () => {
  expect(besideShortLog({ needsAll: true }).after(SHORT, CURRENT)).toEqual(SHORT_BINDS)
})

test('[RC3] in the only member, which has no witnesses, a log of the sync set does not replace a short log', () => {
  expect(besideShortLog({}, 1).after(SHORT, CURRENT)).toEqual(SHORT_BINDS)
})

test('[RC3 GU7] a log of the sync set that contradicts itself replaces no short log, and its sender keeps it', () => {
  const { after, known, unknown } = besideShortLog()
  const kept = { ...SHORT_BINDS, released: false }
  const withVoteFor = (block: Hash, round: number) => after(SHORT, { ...CURRENT, prevotes: [5, 7, { round, block }] })
  expect(withVoteFor(known, 8)).toMatchObject({ binding: [5, 7, 8] })
  expect(withVoteFor(known, 7), 'two votes in one round').toEqual(kept)
  expect(withVoteFor(unknown, 8), 'a vote without its block').toEqual(kept)
})

function epoch(number: number): Token {
  return { generation: 0, epoch: number } as Token
}

test('[RC3 GU7] transferred entries replace earlier ones, which the clean epoch may have given up; an incomplete transfer has no effect', () => {
  const world = worldToRecover()
  const { state } = world.host('c1-n1')
  const vote = { kind: 'vote', height: 9 as Height, round: 0 as never, type: 'prevote', block: null } as const
  const at = (index: number) => ({ index: index as never, content: vote })
  const mark = { from: 'c1-n2' as NodeId, height: 8 as Height, reach: 8, token: state.guard.token }
  const begin = { ...mark, part: 'begin', index: 5 as never } as const
  const clean = { token: epoch(0), syncSet: [mark.from] }
  const acts = [at(3), at(6), at(9)]
  expect(bindingActs({ ...state, log: { ...state.log, acts, transferMarks: [] } })).toEqual(acts)
  const half = { ...state, log: { ...state.log, acts, transferMarks: [begin] } }
  expect(bindingActs(half)).toEqual(acts.slice(1))
  expect(logsRead(half, clean)).toEqual([])
  const whole = {
    ...half,
    log: { ...half.log, transferMarks: [begin, { ...begin, part: 'end', index: 7 as never } as const] },
  }
  expect(bindingActs(whole)).toEqual(acts.slice(1))
  expect(logsRead(whole, clean)).toMatchObject([{ from: 'c1-n2', index: 7 }])
  const again = {
    ...whole,
    log: { ...whole.log, transferMarks: [...whole.log.transferMarks, { ...begin, index: 8 as never }] },
  }
  expect(bindingActs(again)).toEqual(acts.slice(2))
  expect(logsRead(again, clean)).toEqual([])
})
