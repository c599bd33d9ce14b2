/** RG2, RG13: fixed scripts in which the registry and the whole sync set have forgotten something, and one other party has not. */
import type { Height, Round } from '@baton/shared/base/ids'
import { proposer } from '@baton/shared/core/chain/consensus/proposer'
import { isLeading, tipHeight } from '@baton/shared/core/node/state'
import { votersNow, votersOf } from '@baton/shared/core/node/voters'
import type { Host } from '../../support/world/host.ts'
import { actsIn } from '../../support/world/invariants/recovery-ends.ts'
import { eject } from '../../support/world/plan.ts'
import { Programs } from '../../support/world/programs.ts'
import { playLaterBlocks } from './later-blocks.ts'
import { followAdvice, operate } from './operator.ts'
import type { Play } from './play.ts'
import type { Scene } from './scenes.ts'

const RECORDS = { loadEveryMs: 1e9, records: { everyMs: 100, checkpoints: 0, bytesKept: 16_000_000 } }

export const STALE_SCENES = {
  lateLongerLog: {
    title: '[RG2, RG13] a returning master reads the longer log of an ordinary node that links late',
    network: [1, 3],
    play(play) {
      const { world, master, standby } = play
      const ordinary = ordinaryNode(play)
      const putBack = snapshot(play, [master, standby])
      // A master that finds its mastership on its disk asks every node.
      play.kill([master, ordinary])
      play.demand('a failover works', () => play.master === standby)
      play.start([master])
      play.demand('the old master is the standby', () => play.registry.syncSet.includes(master.node))
      play.start()
      play.demand('the cluster is whole', () => play.isWhole())
      play.run(50)
      putBack()
      for (const { node } of [master, standby]) world.cut(ordinary.node, node)
      loseRegistry(play)
      play.run(8_000)
      for (const { node } of [master, standby]) world.mend(ordinary.node, node)
      play.demandVote('the member votes again')
      const isRead = ({ event }: Host['events'][number]) =>
        event.kind === 'guard-log-taken' && event.peer === ordinary.node
      play.demand('RG2 no longer log is cut unread', () => play.master.events.some(isRead), 0)
    },
  },
  archiveBeforeReturn: beyondTheLogs('before the nodes have read it', 0),
  archiveAfterReturn: beyondTheLogs('after the nodes have read it', 8_000),
  archiveInRecovery: beyondTheLogs('and its master recovers before the standby links', 8_000, 10_000),
  archiveAfterLogs: beyondTheLogs('and its recovering master has read both logs before the archive', 0, 1_500),
  archiveThenRestart: beyondTheLogs(
    'and its recovering master restarts after it has fetched the archive',
    0,
    1_500,
    (play) => {
      const { master } = play
      play.demand('the master has the archive', () => master.disk.tip === master.archive!.tip)
      play.kill([master])
      // Without an arbiter, the master resumes its recovering epoch.
      play.world.cutEdge()
      play.start()
      play.run(2_000)
      play.world.mendEdge()
    },
  ),
  archiveThenSuccessor: beyondTheLogs(
    'and a successor gets the changed log of its recovering master',
    0,
    10_000,
    (play) => {
      const { master, standby } = play
      play.kill([master])
      operate(play, { act: 'fence', nodes: [master.node] })
      play.demand('the other node recovers', () => isLeading(standby.state))
      play.start()
      playLaterBlocks(play.world, master)
    },
  ),
  archiveLeavesAlone: {
    title:
      '[RG2, RT11] a member with stale logs needs an operator if an archive ends with the block that leaves it alone',
    network: [2, 2],
    spec: { loadEveryMs: 1e9 },
    play(play) {
      const { world, hosts, standby } = play
      const putBack = snapshot(play, hosts)
      world.members.change(eject('c2'))
      const isLastOfTwo = ({ state, disk } = standby) =>
        disk.tip === tipHeight(state) && votersOf(state, tipHeight(state)).length === 2 && votersNow(state).length === 1
      world.run(10_000, () => isLastOfTwo())
      play.demand('the standby has the last block of two voters', isLastOfTwo, 0)
      for (const host of hosts) host.archive = Object.assign(standby.disk.copy(), { entries: [] })
      play.kill(otherHosts(play))
      play.demandVote('a block that no archive has')
      putBack()
      play.deciding.stop()
      const since = world.now
      play.start()
      for (const host of hosts) playLaterBlocks(world, host)
      play.run(8_000)
      loseRegistry(play)
      demandOperator(play, since)
    },
  },
  archivedPrecommit: {
    title: '[RG2, RT11] the only member needs no operator if an archive has the block of its last precommit',
    network: [1, 2],
    spec: { loadEveryMs: 1e9 },
    play(play) {
      const { world, master, standby } = play
      play.demandVote('the chain runs')
      play.run(300)
      const height = master.disk.tip + 1
      world.submit(master.node, 'archived')
      world.run(1_000, () => master.state.log.decided.has(height) || master.state.chain.tip.height === height)
      play.kill([standby])
      play.demand('the master has the block', () => master.disk.tip === height)
      standby.archive = Object.assign(master.disk.copy(), { entries: [] })
      play.kill([master])
      play.demand(
        'the log of the standby ends with the precommit',
        () => standby.disk.entries.at(-1)!.kind === 'vote',
        0,
      )
      play.start([standby])
      playLaterBlocks(world, standby)
      play.demand('the standby has the block', () => standby.disk.tip === height, 10_000)
      play.demand(
        'RC3 the cluster falls back',
        () => play.master === standby && play.registry.recovery === null,
        70_000,
      )
      play.demandVote('RG2 the member votes again without an operator')
    },
  },
  unexecutedArchive: {
    title:
      '[RC3, RT11] a successor needs an operator if the changed log that it gets has a fetched block that is not executed',
    network: [1, 2],
    spec: { loadEveryMs: 1e9, sliceMs: 0.1 },
    play(play) {
      const { world, hosts, master, standby } = play
      const putBack = snapshot(play, hosts)
      const { tip } = standby.disk
      world.submit(master.node, 'archived')
      play.demand('the standby has one more block', () => standby.disk.tip === tip + 1)
      master.archive = Object.assign(standby.disk.copy(), { entries: [] })
      play.demandVote('a block that no archive has')
      putBack()
      play.deciding.stop()
      world.cut(master.node, standby.node)
      play.start()
      playLaterBlocks(world, master)
      loseRegistry(play)
      const since = world.now
      world.run(20_000, () => master.state.log.decided.size > 0 || master.disk.tip > tip)
      const { index, hash } = master.state.guard.last
      world.run(100, () => master.hasDurably(index, hash))
      play.kill([master])
      play.demand('the block is logged, and not executed', () => master.disk.tip === tip, 0)
      master.archive = null
      master.slowness = { ...master.slowness, sliceMs: 1_000 }
      operate(play, { act: 'fence', nodes: [master.node] })
      world.mend(master.node, standby.node)
      play.demand('the other node recovers', () => isLeading(standby.state))
      play.start()
      play.forbid('RC3 stale logs end no recovery', 10_000, () => play.registry.recovery === null)
      master.slowness = { ...master.slowness, sliceMs: 0 }
      demandOperator(play, since)
    },
  },
  markAmidFetched: {
    title:
      '[RG2, RC4] the only member restarts without an operator after a recovery that has read a log amid fetched blocks',
    network: [1, 2],
    spec: { loadEveryMs: 1e9, sliceMs: 0.1 },
    play(play) {
      const { world, hosts, master, standby } = play
      const putBack = snapshot(play, hosts)
      for (let blocks = 0; blocks < 8; blocks++) play.demandVote('the chain runs')
      play.run(1_000)
      master.archive = Object.assign(standby.disk.copy(), { entries: [] })
      putBack()
      world.cut(master.node, standby.node)
      master.slowness = { ...master.slowness, sliceMs: 200 }
      play.start()
      playLaterBlocks(world, master)
      play.demand(
        'the recovering master has the archive',
        () => isLeading(master.state) && master.state.log.decided.size > 0,
      )
      world.mend(master.node, standby.node)
      play.demand('both nodes have the blocks', () => hosts.every(({ disk }) => disk.tip === master.archive!.tip))
      master.slowness = { ...master.slowness, sliceMs: 0 }
      for (let steps = 0; steps < 3 && !play.run(8_000, () => play.isWhole()); steps++) followAdvice(play)
      play.demand('the cluster is whole', () => play.isWhole())
      play.run(2_000)
      play.kill()
      play.start()
      play.forbid('RG2 the master keeps its log', 5_000, () => hasRaised(master, 'log-outdated'))
      play.demandVote('the member votes again')
    },
  },
  staleRecords: {
    title: '[RG2, WL4] a master waits for an operator, and keeps its records, if the arbiter knows a longer log',
    network: [2, 2],
    spec: RECORDS,
    play(play) {
      const { master } = play
      loseLaterEntries(play, play.hosts)
      play.start()
      play.demand('RG2 the arbiter refuses the master', () => master.state.election.hasStaleDisk, 2_000)
      demandOperator(play)
      play.demand('RG2 the master keeps its log', () => !hasRaised(master, 'log-outdated'), 0)
    },
  },
  unheldTail: {
    title: '[RG2] a current standby takes over from a stale master that had reported entries which were never held',
    network: [1, 2],
    play(play) {
      const { world, master, standby } = play
      play.demandVote('the chain runs')
      const copy = master.disk.copy()
      play.demandVote('the chain runs')
      play.run(300)
      world.cutEdgeAndCarriers(standby.node)
      world.clogOneWay(master.node, standby.node)
      world.submit(master.node, 'never held')
      play.run(400)
      play.kill([master])
      master.putBack(copy)
      world.mend(master.node, standby.node)
      world.cutEdge(master.node)
      play.start()
      play.run(100)
      world.mendEdge(standby.node)
      play.run(100)
      world.mendEdge(master.node)
      play.demand('the arbiter refuses the master', () => master.state.election.hasStaleDisk, 2_000)
      play.demand('RG2 the standby takes over', () => play.master === standby, 5_000)
      play.demandVote('the member votes again')
    },
  },
  lateRefusal: {
    title: '[RG2, WL4] a master that leads by its disk gives up when the refusal of the arbiter arrives',
    network: [1, 2],
    spec: RECORDS,
    play(play) {
      const { world, master } = play
      loseLaterEntries(play, play.hosts)
      // Until the answer, the cluster is within the limit of stale disks.
      world.watch.records.mayLose(play.cluster)
      startBeforeSlowAnswers(play, 150)
      world.run(2_000, () => isLeading(master.state))
      play.demand('the master leads before the answer', () => isLeading(master.state), 0)
      world.setEdgeAdversity({ loss: 0, duplication: 0, slowness: 1 })
      play.demand('RG2 the master gives up its log', () => hasRaised(master, 'log-outdated'), 2_000)
      demandOperator(play)
      const isRead = play.master === master || hasRaised(master, 'legacy-handed-over')
      play.demand('RC3 a log that was given up is not cut unread', () => isRead, 0)
    },
  },
  lateIntactStandby: lateIntactLog('its standby', 2, ({ standby }) => standby),
  lateIntactNode: lateIntactLog('an ordinary node', 3, ordinaryNode),
  soleLateSession: lateArbiter('the only member', 1, {}, linkLate),
  recordsLateSession: lateArbiter('a cluster with records', 2, RECORDS, linkLate),
  soleLateAnswer: lateArbiter('the only member', 1, {}, answerLate),
  arbiterAfterResume: {
    title: '[RG2] a master that leads by its stale disk recovers as soon as its arbiter links',
    network: [1, 2],
    spec: { loadEveryMs: 1e9 },
    play(play) {
      const { world, hosts, master } = play
      loseLaterEntries(play, hosts)
      for (const { node } of hosts) world.cutEdge(node)
      play.start()
      play.demand('the master leads by its disk', () => isLeading(master.state))
      for (const { node } of hosts) world.mendEdge(node)
      play.demand('RG2 the arbiter grants a recovery', () => play.registry.recovery !== null, 500)
      demandOperator(play)
    },
  },
  marksOfPredecessor: {
    title: '[RC3] a successor counts the logs that an earlier recovering master has marked as read',
    network: [2, 2],
    spec: RECORDS,
    play(play) {
      const { hosts, master, standby } = play
      play.demandVote('the chain runs')
      play.kill()
      play.start([master])
      play.demand('the master waits for its standby', () => hasRaised(master, 'claimRefused'))
      operate(play, { act: 'fence', nodes: [standby.node] })
      play.demand('the master has read its own log', () => master.state.log.transferMarks.length > 0)
      play.run(300)
      play.kill([master])
      play.start([standby])
      for (let steps = 0; steps < 3 && !play.run(8_000, () => play.master === standby); steps++) followAdvice(play)
      play.demand('the standby recovers', () => isLeading(standby.state) && standby.state.recovery !== null)
      play.start(hosts)
      play.demand('RC3 both logs end the recovery', () => play.registry.recovery === null, 10_000)
      play.demandVote('the member votes again')
    },
  },
  foundedAgain: {
    title: '[RG2] a cluster that was founded again, and has changed its master unseen, contradicts no vote',
    network: [2, 2],
    play(play) {
      const { world, hosts } = play
      const others = otherHosts(play)
      const links = hosts.flatMap((one) => others.map((other) => [one.node, other.node] as const))
      play.demandVote('the chain runs')
      world.submit(play.master.node, 'under way')
      play.run(6)
      play.kill()
      for (const link of links) world.cut(...link)
      for (const { node } of others) world.cutEdge(node)
      play.run(150)
      world.watch.givesUpBlocks()
      for (const { node } of hosts) world.wipe(node)
      world.directory.wipe()
      loseRegistry(play)
      play.demand('the cluster is founded again', () => play.deciding.state.registry.status === 'founded')
      play.demand('it is whole', () => play.isWhole())
      play.kill([play.master])
      play.demand('it has its second epoch', () => play.registry.epoch === 2)
      world.submit(play.master.node, 'another')
      play.run(1_000)
      for (const link of links) world.mend(...link)
      play.demandVote('the member votes again')
      play.demand('RG2 no vote is contradicted', () => world.watch.consent.forgotten.acts === 0, 0)
    },
  },
  compactedLongerLog: {
    title: '[RG2, RG13] a returning master gives up its log if an ordinary node has compacted beyond its end',
    network: [2, 3],
    spec: { logHeightsKept: 8 },
    play(play) {
      const { master, standby } = play
      const ordinary = ordinaryNode(play)
      const putBack = snapshot(play, [master, standby])
      const end = master.state.guard.last.index
      for (let blocks = 0; blocks < 16; blocks++) play.demandVote('the chain runs')
      play.demand('the ordinary node has compacted beyond the copies', () => ordinary.state.guard.base.index > end, 0)
      leaveVoteOpen(play)
      putBack()
      loseRegistry(play)
      // Otherwise the certificates of the other member would show that the log is stale.
      play.demand('the master has the blocks', () => master.disk.tip >= ordinary.disk.tip)
      play.start(otherHosts(play))
      play.demand('RG2 the master gives up its log', () => hasRaised(master, 'log-outdated'), 15_000)
    },
  },
  resumedFirstEpoch: {
    title: '[RG2] a master that resumes its first epoch does not vote while only unsure masters answer',
    network: [2, 2],
    play(play) {
      const { world, hosts, master } = play
      const others = otherHosts(play)
      const unsure = world.masterOf(others[0]!.cluster)!
      const putBack = snapshot(play, [...hosts, unsure])
      play.demandVote('a block that only the other standby keeps')
      play.run(300)
      play.kill(others)
      putBack()
      // Without registries, no epoch changes, and the other master waits for the log of its standby.
      world.cutEdge()
      play.start([...hosts, unsure])
      play.demand('the master leads again', () => master.state.guard.role.kind === 'leading')
      world.submit(master.node, 'another')
      play.forbid('RG2 no vote without a sure answer', 10_000, () => hasOpenVote(master))
      play.start(others)
      play.demandVote('the member votes again')
    },
  },
  lastCopyOfVote: {
    title: '[RC3] a recovering master keeps a vote that only a log outside the sync set has',
    network: [2, 3],
    play(play) {
      const { master, standby, cluster } = play
      const ordinary = ordinaryNode(play)
      const putBack = snapshot(play, [master, standby])
      leaveVoteOpen(play)
      putBack()
      const actsOf = ({ disk }: Host) => [...actsIn(cluster, disk.entries).keys()]
      const lost = actsOf(ordinary).filter((act) => !actsOf(standby).includes(act))
      play.demand('the sync set has lost a vote', () => lost.length > 0, 0)
      play.start([standby, ordinary])
      play.demand('the log is handed over', () => hasRaised(ordinary, 'legacy-handed-over'))
      const isKept = () => lost.every((act) => actsOf(play.master).includes(act))
      play.demand('RC3 no vote is cut unread', isKept, 0)
    },
  },
  shortLogFirst: {
    title:
      '[RC3] the log of the sync set replaces the short log of a recovering master, which has an unreleased proposal',
    network: [2, 2],
    spec: { loadEveryMs: 1e9, recoverAfterMs: 2_000 },
    play(play) {
      const { world, master: old, standby: current, cluster } = play
      const actsOf = ({ disk }: Host) => [...actsIn(cluster, disk.entries).keys()]
      const hasTurn = ({ state } = old) =>
        proposer(votersNow(state), (tipHeight(state) + 1) as Height, 0 as Round) === cluster
      do {
        play.demandVote('the chain runs')
        play.run(100)
      } while (!hasTurn())
      play.kill(otherHosts(play))
      world.clog(old.node, current.node)
      const before = actsOf(old)
      world.submit(old.node, 'unreleased')
      play.demand('the master proposes', () => actsOf(old).some((act) => !before.includes(act)), 200)
      const copy = old.disk.copy()
      play.kill([old])
      world.mend(old.node, current.node)
      play.demand('a failover works', () => play.master === current)
      world.submit(current.node, 'released')
      play.start([old])
      play.demand('the member votes alone', () => play.isWhole() && play.hosts.every(hasOpenVote))
      play.run(1_000)
      play.kill()
      old.putBack(copy)
      const released = actsOf(current).filter((act) => !actsOf(old).includes(act))
      const unreleased = actsOf(old).filter((act) => !actsOf(current).includes(act))
      play.demand('each log has an act that the other lacks', () => released.length > 0 && unreleased.length > 0, 0)
      play.start([old])
      play.demand('the old disk recovers', () => isLeading(old.state) && old.state.recovery !== null)
      play.run(300)
      play.start([current])
      play.demand('the log is handed over', () => hasRaised(current, 'legacy-handed-over'), 5_000)
      play.demand(
        'RC3 a short log keeps out no current one',
        () => released.every((act) => actsOf(old).includes(act)),
        0,
      )
    },
  },
} satisfies Record<string, Scene>

/**
 * @param registryMs how long the nodes run before the control plane does
 * @param apartMs how long master and standby then have no link
 * @param then what happens when they have it again
 */
function beyondTheLogs(when: string, registryMs: number, apartMs = 0, then?: Scene['play']): Scene {
  return {
    title: `[RG2, RT11] the only member needs an operator if an archive is one block ahead of its logs, ${when}`,
    network: [1, 2],
    spec: { loadEveryMs: 1e9 },
    play(play) {
      const { world, hosts, master, standby } = play
      const putBack = snapshot(play, hosts)
      const { tip } = standby.disk
      world.submit(master.node, 'archived')
      play.demand('the standby has one more block', () => standby.disk.tip === tip + 1)
      for (const host of hosts) host.archive = Object.assign(standby.disk.copy(), { entries: [] })
      play.demandVote('a block that no archive has')
      putBack()
      play.deciding.stop()
      if (apartMs > 0) world.cut(master.node, standby.node)
      play.start()
      for (const host of hosts) playLaterBlocks(world, host)
      play.run(registryMs)
      loseRegistry(play)
      const since = world.now
      play.run(apartMs)
      if (apartMs > 0) world.mend(master.node, standby.node)
      then?.(play)
      demandOperator(play, since)
    },
  }
}

function lateIntactLog(whose: string, nodes: number, pick: (play: Play) => Host): Scene {
  return {
    title: `[RG2, WL4] a master with a stale disk needs no operator if ${whose} has every record, and links late`,
    network: [2, nodes],
    spec: RECORDS,
    play(play) {
      const intact = pick(play)
      const stale = play.hosts.filter((host) => host !== intact)
      loseLaterEntries(play, stale)
      for (const { node } of stale) play.world.cut(intact.node, node)
      play.start()
      play.run(play.random.pick([200, 3_000]))
      for (const { node } of stale) play.world.mend(intact.node, node)
      play.demand('RG2 the cluster is whole without an operator', () => play.isWhole(), 10_000)
      play.demandVote('the member votes again')
    },
  }
}

function lateArbiter(who: string, clusters: number, spec: Scene['spec'] & {}, start: Scene['play']): Scene {
  const how = start === linkLate ? 'links' : 'answers'
  return {
    title: `[RG2] the master of ${who} does not lead by its stale disk if the arbiter ${how} 200 ms late`,
    network: [clusters, 2],
    spec,
    play(play) {
      const { master } = play
      loseLaterEntries(play, play.hosts)
      const since = play.world.now
      start(play)
      const hasResumed = () => master.events.some(({ event }) => event.kind === 'promoted' && event.resumed)
      play.forbid('RG2 the master waits for the arbiter', 2_000, hasResumed)
      demandOperator(play, since)
    },
  }
}

function linkLate(play: Play): void {
  for (const { node } of play.hosts) play.world.cutEdge(node)
  play.start()
  play.run(200)
  for (const { node } of play.hosts) play.world.mendEdge(node)
}

/** The master has its view of the registry before it has read the log of its standby. */
function startBeforeSlowAnswers(play: Play, slowness: number): void {
  const { world, master, standby } = play
  world.cut(master.node, standby.node)
  play.start()
  play.run(100)
  world.setEdgeAdversity({ loss: 0, duplication: 0, slowness })
  world.mend(master.node, standby.node)
}

function answerLate(play: Play): void {
  startBeforeSlowAnswers(play, 40)
  play.run(200)
  play.world.setEdgeAdversity({ loss: 0, duplication: 0, slowness: 1 })
}

/** The cluster does not vote until an operator follows the advice. */
function demandOperator(play: Play, since = play.world.now): void {
  // Twice `recoverAfter`, unless there is no fallback to wait for (WL4).
  const quietMs = play.world.programs === null ? 70_000 : 10_000
  const votes = () => play.world.watch.votedAt.get(play.cluster)! > since
  play.forbid('RG2 nothing is given up without an operator', quietMs, votes)
  for (let steps = 0; steps < 3 && !play.run(8_000, votes); steps++) followAdvice(play)
  play.demandVote('the member votes again')
}

/** Stops the cluster, and puts back disks of these hosts that are shorter than the arbiter knows them. */
function loseLaterEntries(play: Play, hosts: readonly Host[]): void {
  const { programs } = play.world
  if (programs instanceof Programs) {
    programs.isCalm = true
    programs.startOn(play.master)
  }
  const putBack = snapshot(play, hosts)
  // Another member would show the loss by the votes in a block, so there only records are lost.
  if (play.world.clusters.length === 1) for (let blocks = 0; blocks < 8; blocks++) play.demandVote('the chain runs')
  play.run(1_000)
  const hasAll = (host: Host, { index, hash } = play.master.state.guard.last) => host.hasDurably(index, hash)
  play.world.run(1_000, () => play.hosts.every((host) => hasAll(host)))
  putBack()
}

/** Returns what stops all nodes, and boots these from the copies. */
function snapshot(play: Play, hosts: readonly Host[]): () => void {
  play.demandVote('the chain runs')
  play.run(300)
  const copies = hosts.map(({ disk }) => disk.copy())
  return () => {
    play.kill()
    play.run(150)
    play.world.watch.givesUpBlocks()
    for (const [at, host] of hosts.entries()) host.putBack(copies[at]!)
  }
}

/** Stops the other member of two, so that the next vote decides nothing. */
function leaveVoteOpen(play: Play): void {
  play.kill(otherHosts(play))
  play.world.submit(play.master.node, 'open')
  play.demand('the member votes alone', () => play.hosts.every(hasOpenVote))
  play.run(300)
}

function hasOpenVote({ state: { log, chain } }: Host): boolean {
  return log.acts.some(({ content }) => content.kind === 'vote' && content.height > chain.tip.height)
}

function ordinaryNode({ hosts, master, standby }: Play): Host {
  return hosts.find((host) => host !== master && host !== standby)!
}

function otherHosts({ stage, hosts }: Play): readonly Host[] {
  return stage.hosts.filter((host) => !hosts.includes(host))
}

function hasRaised({ events }: Host, kind: Host['events'][number]['event']['kind']): boolean {
  return events.some(({ event }) => event.kind === kind)
}

function loseRegistry(play: Play): void {
  const to = play.deciding.another(null)
  play.stopAllBut(to)
  play.point(to)
  play.world.authorities.set(play.cluster, to)
  play.world.watch.consent.struck(to, true)
  play.start()
}
