/** Observers, and clusters that begin or end to vote. The invariants of the world check every act against the voters of its height. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { ClusterId, Height, Round } from '@baton/shared/base/ids'
import { verifyProposedBlock } from '@baton/shared/core/node/inbox/blocks'
import { isLeading, tipHeight } from '@baton/shared/core/node/state'
import { hasLeft } from '@baton/shared/core/node/voters'
import { expect, test } from 'vitest'
import { buildProposal } from '../../support/unpaused.ts'
import { changingWorld, executes, makes, reaches } from '../../support/world/changing.ts'
import { describeWorld, violations } from '../../support/world/checks.ts'
import { blockOf, certificateIn } from '../../support/world/decoded.ts'
import { clusterRecovers, loseDisks } from '../../support/world/lost-disks.ts'
import { admit, eject, promote } from '../../support/world/plan.ts'
import {
  actsUnder,
  allIsWell,
  eventsOf,
  killCluster,
  recoveryEnds,
  startCluster,
} from '../../support/world/recovering.ts'
import { epochOf, submitsUntilAcknowledged, syncSetOf } from '../../support/world/settled.ts'
import type { World } from '../../support/world/world.ts'

/** The heights of the acts in the log of a cluster's master, under any epoch. */
function actsOf(world: World, cluster: string): readonly number[] {
  const epochs = Array.from({ length: epochOf(world, cluster) }, (_, n) => n + 1)
  return epochs.flatMap((epoch) => actsUnder(world.masterOf(cluster)!, epoch))
}

function stalls(world: World): boolean {
  world.run(500)
  const { tip } = world.watch.voters
  return !world.run(3_000, () => world.watch.voters.tip > tip)
}

test('[MB21] an observer has a standby, decides each height itself, switches, and signs nothing', () => {
  const world = changingWorld()
  reaches(world, makes(world, admit('c5')) + 5)
  expect(syncSetOf(world, 'c5')).toEqual(['c5-n1', 'c5-n2'])
  world.kill('c5-n1')
  const standby = world.host('c5-n2')
  expect(world.run(5_000, () => eventsOf(standby, 'decided').length > 2)).toBe(true)
  expect(actsOf(world, 'c5')).toEqual([])
  allIsWell(world)
})

test('[MB21] an observer is not missed, and replaces no voter', () => {
  const world = changingWorld()
  makes(world, admit('c5'))
  for (const cluster of ['c4', 'c5']) killCluster(world, cluster)
  submitsUntilAcknowledged(world, 2)
  startCluster(world, 'c5')
  killCluster(world, 'c3')
  expect(stalls(world)).toBe(true)
  allIsWell(world)
})

test('[MB21] a voter neither keeps the block of an observer, nor waits for one', () => {
  const world = changingWorld({ heartbeatBlockMs: 1_000 })
  makes(world, admit('c5'))
  world.run(100)
  const [voter, { node: from, cluster, state }] = [world.masterOf('c1')!, world.masterOf('c5')!]
  const { chain, peers } = voter.state
  const lastCommit = certificateIn(voter.store.block(chain.tip.height)!.certificate)
  const input = { proposer: 'c2' as ClusterId, time: chain.tip.time, transactions: [], masterships: [], lastCommit }
  const { block } = buildProposal(chain, input, { hash: sha256, reader: voter.store })
  const act = { cluster, ...state.guard.token, height: block.header.height, round: 0 as Round, validRound: -1 }
  const proposal = { ...act, block: block.hash, signature: new Uint8Array(64) }
  const facts = world.inboxes.verifyAtOnce(voter, verifyProposedBlock(world.inboxes.context(voter), block, chain))
  if (!facts.ok) throw new Error(facts.why)
  voter.feed({ kind: 'proposal', from, proposal, block, facts: facts.value, clock: 0 })
  voter.feed({ kind: 'arriving', peer: from, lane: 'chain' })
  world.run(1)
  expect([voter.state.log.bodies.size, voter.state.peers.delays]).toEqual([0, peers.delays])
})

test.each(['lives', 'is killed'])('[MB20] a newcomer votes from its first height on, while its master %s', (master) => {
  const world = changingWorld()
  makes(world, admit('c5'))
  // From that height on, nothing is decided without the newcomer.
  killCluster(world, 'c4')
  const from = executes(world, promote('c5'))
  if (master === 'is killed') world.kill('c5-n1')
  reaches(world, from + 5)
  expect(Math.min(...actsOf(world, 'c5'))).toBe(from)
  expect(eventsOf(world.host('c5-n2'), 'standing-changed').at(-1)).toMatchObject({ standing: 'voter', height: from })
  allIsWell(world)
})

test.each(['lives', 'is killed'])(
  '[MB20, MB22] a member votes up to its last height and then stops, while its master %s',
  (master) => {
    const world = changingWorld({ clusters: 5, changes: [] })
    // Up to that height, nothing is decided without it.
    killCluster(world, 'c4')
    const from = executes(world, { kind: 'leaves', cluster: 'c5' })
    if (master === 'is killed') world.kill('c5-n1')
    reaches(world, from + 5)
    const former = world.masterOf('c5')!
    expect(Math.max(...actsOf(world, 'c5'))).toBe(from - 1)
    expect(eventsOf(former, 'standing-changed')).toMatchObject([{ standing: 'former', height: from }])
    world.run(3_000)
    expect([former.state.consensus.kind, former.state.log.catchUp]).toEqual(['idle', null])
    expect(violations(world)).toEqual([])
  },
)

test('[MB22, MB24] the master of a former member restarts without the answers of other clusters', () => {
  const world = changingWorld({ clusters: 5, changes: [] })
  makes(world, eject('c5'))
  world.run(500)
  killCluster(world, 'c5')
  startCluster(world, 'c5')
  expect(
    world.run(5_000, () => world.masterOf('c5') !== null),
    describeWorld(world),
  ).toBe(true)
  expect(hasLeft(world.masterOf('c5')!.state)).toBe(true)
})

test('[MB23] an observer recovers by a block that names its token, and keeps that row as a voter', () => {
  const world = changingWorld()
  makes(world, admit('c5'))
  loseDisks(world, 'c5')
  const host = clusterRecovers(world, 'c5')
  recoveryEnds(world, host)
  const row = { cluster: 'c5', epoch: epochOf(world, 'c5'), recovering: true }
  expect(host.state.chain.tokens.observers).toMatchObject([row])
  const from = makes(world, promote('c5'))
  const { state, store } = world.masterOf('c1')!
  reaches(world, from + 2)
  expect(blockOf(store.block(from as Height)!.bytes).credentials).toEqual([])
  expect(state.chain.nextTokens.entries.at(-1)).toMatchObject(row)
  expect(Math.min(...actsOf(world, 'c5'))).toBe(from)
  allIsWell(world)
})

test('[MB23] the recovery of an observer outlasts H + 1 if the proposers up to there did not know of it', () => {
  const world = changingWorld({ clusters: 7, nodes: 1, changes: [admit('c8')], heartbeatBlockMs: 60_000 })
  const from = executes(world, admit('c8'))
  while (world.watch.voters.tip < from) submitsUntilAcknowledged(world, 1)
  world.run(1_000)
  const horizon = world.watch.voters.tip + 1
  for (const height of [horizon, horizon + 1]) {
    const unaware = `c${(height % 7) + 1}-n1`
    world.cut(unaware, 'c8-n1')
    world.cutEdge(unaware)
  }
  loseDisks(world, 'c8')
  const host = clusterRecovers(world, 'c8')
  expect(world.run(1_000, () => host.state.recovery?.horizon !== null)).toBe(true)
  while (world.watch.voters.tip <= horizon) submitsUntilAcknowledged(world, 1)
  recoveryEnds(world, host)
  expect(eventsOf(host, 'recovery-horizon')).toMatchObject([{ height: horizon }])
  expect(eventsOf(host, 'recovery-ended')).toMatchObject([{ height: horizon + 2 }])
  expect(violations(world)).toEqual([])
})

test('[MB23] the acknowledgement of an observer does not end the recovery of a voter', () => {
  const world = changingWorld()
  makes(world, admit('c5'))
  killCluster(world, 'c4')
  loseDisks(world, 'c1')
  const host = clusterRecovers(world, 'c1')
  world.run(2_000)
  expect([...host.state.recovery!.acks.keys()].sort()).toEqual(['c2', 'c3', 'c5'])
  expect(host.state.recovery!.horizon).toBeNull()
  startCluster(world, 'c4')
  recoveryEnds(world, host)
  allIsWell(world)
})

test('[MB23] a recovery that lacks the acknowledgement of a voter ends when that voter is ejected', () => {
  const world = changingWorld({ clusters: 5, changes: [] })
  // c1 never hears c5, but the other four decide blocks.
  for (const a of world.nodesOf('c1')) for (const b of world.nodesOf('c5')) world.cut(a.node, b.node)
  loseDisks(world, 'c1')
  const host = clusterRecovers(world, 'c1')
  world.run(2_000)
  expect(host.state.recovery!.horizon).toBeNull()
  const from = executes(world, eject('c5'))
  recoveryEnds(world, host)
  expect(eventsOf(host, 'recovery-horizon')).toMatchObject([{ height: from - 1 }])
  allIsWell(world)
})

test('[MB24] a restarted master whose voters have left catches up, and asks the present ones', () => {
  const world = changingWorld({ nodes: 1, changes: [admit('c5'), admit('c6')] })
  killCluster(world, 'c1')
  makes(world, admit('c5'), promote('c5'), eject('c2'), admit('c6'), promote('c6'), eject('c3'))
  world.run(500)
  for (const former of ['c2', 'c3']) killCluster(world, former)
  const host = world.host('c1-n1')
  // A claim would bring it blocks too (GU7).
  world.cutEdgeAndCarriers(host.node)
  world.start(host.node)
  expect(
    world.run(10_000, () => isLeading(host.state)),
    describeWorld(world),
  ).toBe(true)
  expect(['c2', 'c3'].map((cluster) => hasLeft(host.state, cluster as ClusterId))).toEqual([true, true])
  killCluster(world, 'c4')
  reaches(world, tipHeight(host.state) + 5)
  world.mendEdge(host.node)
  allIsWell(world)
})

test('[MB43] a leaving member that alone has its last block hands it over, however long it was cut off', () => {
  const leaves = { kind: 'leaves', cluster: 'c5' } as const
  const world = changingWorld({ clusters: 5, nodes: 1, changes: [leaves] })
  world.kill('c4-n1')
  const last = executes(world, leaves) - 1
  const others = ['c1-n1', 'c2-n1', 'c3-n1']
  const precommits = () => {
    const { consensus } = world.host('c5-n1').state
    return consensus.kind === 'running' && consensus.height === last && consensus.progress.step === 'precommit'
  }
  expect(world.run(5_000, precommits)).toBe(true)
  for (const other of others) world.clogOneWay('c5-n1', other)
  world.run(100)
  for (const other of others) world.cut('c5-n1', other)
  world.run(10_000)
  expect(['c1-n1', 'c5-n1'].map((node) => tipHeight(world.host(node).state))).toEqual([last - 1, last])
  for (const other of others) world.mend('c5-n1', other)
  const { id } = world.submit('c1-n1', 'key')
  expect(world.run(10_000, () => world.acknowledged.has(id))).toBe(true)
  expect(violations(world)).toEqual([])
})
