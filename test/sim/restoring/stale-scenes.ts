/** RG2, RG13: fixed scripts in which the registry and the whole sync set have forgotten something, and one other party has not. */
import type { Host } from '../../support/world/host.ts'
import { playLaterBlocks } from './later-blocks.ts'
import { followAdvice } from './operator.ts'
import type { Play } from './play.ts'
import type { Scene } from './scenes.ts'

export const STALE_SCENES = {
  lateLongerLog: {
    title: '[RG2, RG13] a returning master reads the longer log of an ordinary node that links late',
    network: [1, 3],
    play(play) {
      const { world, master, standby, hosts } = play
      const ordinary = hosts.find((host) => host !== master && host !== standby)!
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
      const { world, stage, hosts } = play
      const others = stage.hosts.filter((host) => !hosts.includes(host))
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

function loseRegistry(play: Play): void {
  const to = play.deciding.another(null)
  play.stopAllBut(to)
  play.point(to)
  play.world.authorities.set(play.cluster, to)
  play.world.watch.consent.struck(to, true)
  play.start()
}
