/** RG2, RG13: fixed scripts in which the registry and the whole sync set have forgotten something, and one other party has not. */
import type { Host } from '../../support/world/host.ts'
import { actsIn } from '../../support/world/invariants/recovery-ends.ts'
import { playLaterBlocks } from './later-blocks.ts'
import { followAdvice } from './operator.ts'
import type { Play } from './play.ts'
import type { Scene } from './scenes.ts'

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
} satisfies Record<string, Scene>

/**
 * @param registryMs how long the nodes run before the control plane does
 * @param apartMs how long master and standby then have no link
 */
function beyondTheLogs(when: string, registryMs: number, apartMs = 0): Scene {
  return {
    title: `[RG2, RT11] the only member needs an operator if an archive shows that its disks are stale, ${when}`,
    network: [1, 2],
    play(play) {
      const { world, hosts, master, standby } = play
      const putBack = snapshot(play, hosts)
      for (const _ of [1, 2, 3]) play.demandVote('the chain runs')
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
      const votes = () => world.watch.votedAt.get(play.cluster)! > since
      play.run(apartMs)
      if (apartMs > 0) world.mend(master.node, standby.node)
      play.forbid('RG2 no block is given up without an operator', 70_000, votes)
      for (let steps = 0; steps < 3 && !play.run(8_000, votes); steps++) followAdvice(play)
      play.demandVote('the member votes again')
    },
  }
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
