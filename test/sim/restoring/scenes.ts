/** RG13, GU8, HI3, SP4, PL4: fixed scripts in which a cluster must get its redundancy back by itself, or must not try. */
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Epoch, Ms, UnixMs, Version } from '@baton/shared/base/ids'
import { bucketOf, hashKey } from '@baton/shared/core/chain/state/state-tree'
import { mayHaveToRecover } from '@baton/shared/core/mastership/election/detection'
import { whyStill } from '@baton/shared/core/mastership/registry/operators/self-restore'
import type { Created } from '@baton/shared/core/mastership/registry/types'
import { grantOf } from '@baton/shared/core/mastership/registry/view'
import { selfRepair } from '@baton/shared/core/node/delivery/self-repair'
import { explainSlow } from '@baton/shared/core/node/peers/speed'
import { advisedFence } from '../../support/world/fencing.ts'
import type { Host } from '../../support/world/host.ts'
import { isFrozen } from '../../support/world/invariants/scene.ts'
import { openCredential } from '../../support/world/statements.ts'
import { putTransaction } from '../../support/world/transactions.ts'
import { miscounting } from '../faults/miscounting.ts'
import type { RunSpec } from '../run/spec.ts'
import { HISTORIES } from './mishaps.ts'
import { operate } from './operator.ts'
import type { Play } from './play.ts'
import { SHORT_WAIT_SCENES } from './short-wait-scenes.ts'
import { STALE_SCENES } from './stale-scenes.ts'

export interface Scene {
  readonly title: string
  readonly network: readonly [clusters: number, nodes: number]
  /** Replaces fields of `sceneSpec`. */
  readonly spec?: Pick<
    Partial<RunSpec>,
    | 'durability'
    | 'loadEveryMs'
    | 'logHeightsKept'
    | 'sliceMs'
    | 'records'
    | 'crossingMs'
    | 'recoverAfterMs'
    | 'unnamedBlockBytes'
  >
  readonly play: (play: Play) => void
}

export const SCENES = {
  emptiedStandby: {
    title:
      '[RG13, RC3] a member of a larger network needs no operator when its standby and its registry come back empty',
    network: [2, 2],
    play(play) {
      const to = play.deciding.another(null)
      play.stopAllBut(to)
      empty(play, play.standby)
      play.point(to)
      play.start()
      play.demand('RG13 the cluster recovers', () => play.deciding === to && play.registry.recovery !== null)
      play.demand('RG13 the cluster is whole again', () => play.isWhole())
      HISTORIES.failover(play)
    },
  },
  hiddenMaster: {
    title: '[RG13] the only member does not go on by itself when its emptied standby may have been master',
    network: [1, 2],
    play(play) {
      const { master, standby } = play
      play.kill([master])
      play.demandVote('a failover works')
      demandOperator(play, standby)
    },
  },
  unheardAddition: {
    title: '[RG13] the only member does not go on by itself when an emptied node may have joined the sync set unseen',
    network: [1, 2],
    play(play) {
      const { master, standby, world } = play
      HISTORIES.removal(play)
      play.start()
      world.run(10_000, () => isStandby(play, standby))
      play.kill([master])
      play.demandVote('a failover works')
      demandOperator(play, standby)
    },
  },
  unlinkedWitness: {
    title: '[RG13, RC1] a member contradicts no vote of an emptied node that only an unlinked member has seen',
    network: [4, 2],
    play(play) {
      const { master, standby, world, deciding, stage } = play
      const hidden = [standby, ...world.nodesOf('c4')]
      const others = stage.hosts.filter((host) => !hidden.includes(host))
      HISTORIES.removal(play)
      play.start()
      world.run(10_000, () => isStandby(play, standby))
      play.kill([master])
      for (const one of hidden)
        for (const other of others) if (one.cluster !== other.cluster) world.cut(one.node, other.node)
      // The directory is lost with the registry, so it must not learn of the next grant.
      deciding.isPublishing = false
      for (const { node } of world.nodesOf('c4')) world.cutEdge(node)
      play.demand('a failover works', () => play.master === standby)
      world.submit(standby.node, 'hidden')
      play.run(3_000)
      const to = deciding.another(null)
      play.stopAllBut(to)
      empty(play, standby)
      for (const { node } of world.nodesOf('c4')) world.cut(standby.node, node)
      play.point(to)
      play.start()
      play.demand('RG13 the registry is restored', () => play.deciding === to)
      play.run(8_000)
      for (const one of hidden) for (const other of stage.hosts) if (one !== other) world.mend(one.node, other.node)
      play.demand('RG13 the cluster is whole again', () => play.isWhole())
    },
  },
  emptiedOutsider: {
    title: '[RG13] an emptied node outside the sync set costs a fallback, and needs no operator',
    network: [2, 3],
    play(play) {
      const { master, standby, hosts } = play
      const to = play.deciding.another(null)
      play.stopAllBut(to)
      empty(play, hosts.find((host) => host !== master && host !== standby)!)
      play.point(to)
      play.start()
      play.demand('RG13 the cluster recovers', () => play.deciding === to && play.registry.recovery !== null)
      play.demand('RG13 the cluster is whole again', () => play.isWhole())
    },
  },
  expiredTokens: {
    title: '[RG13] an empty registry admits the nodes whose join tokens have expired',
    network: [1, 3],
    play(play) {
      const to = play.deciding.another(null)
      for (const host of play.hosts) host.hasExpiredToken = host !== play.standby
      play.stopAllBut(to)
      play.point(to)
      play.demand('RG13 the registry is restored', () => play.deciding === to && play.isWhole())
      HISTORIES.failover(play)
    },
  },
  lostWitness: {
    title: '[RG13, RC3] a restore beside an emptied standby needs no operator when a link drops at the promise',
    network: [2, 2],
    play(play) {
      const { world, stage, hosts } = play
      const to = play.deciding.another(null)
      const others = stage.hosts.filter((host) => !hosts.includes(host))
      play.stopAllBut(to)
      empty(play, play.standby)
      play.point(to)
      play.start()
      world.run(10_000, () => (to.state.registry as Created).restore !== null)
      const delayed: (() => void)[] = []
      to.delayed = delayed
      play.kill(others)
      world.freeze(play.master.node)
      world.run(50)
      to.delayed = null
      world.thaw(play.master.node)
      for (const deliver of delayed) deliver()
      play.run(2_000)
      play.start(others)
      play.demand('RG13 the cluster is whole again', () => play.deciding === to && play.isWhole(), 60_000)
    },
  },
  resyncingStandby: {
    title: '[RG13, EL6] a standby that only has to re-sync starts no recovery',
    network: [1, 2],
    play(play) {
      const to = play.deciding.another(null)
      play.stopAllBut(to)
      miscount(play, [play.standby])
      play.demand('the standby must re-sync', () => play.standby.state.log.resync !== null, 0)
      play.point(to)
      play.demand('RG13 the registry is restored', () => play.deciding === to && play.registry.recovery === null)
      play.demandVote('the master goes on')
    },
  },
  restartedResync: {
    title: '[RG13, EL6] a standby that restarts with a wrong result does not count as emptied',
    network: [1, 2],
    play(play) {
      const { standby } = play
      const to = play.deciding.another(null)
      play.stopAllBut(to)
      miscount(play, [standby])
      play.demand('the mark is stored', () => standby.disk.resync.needed)
      play.kill([standby])
      play.point(to)
      play.start()
      play.demand('RG13 the registry is restored', () => play.deciding === to && play.registry.recovery === null)
      play.demandVote('the master goes on')
    },
  },
  forgottenShortLog: {
    title: '[RG13, RC3] a log that seemed short allows no fallback, although the registry that knew it is lost',
    network: [1, 2],
    play: (play) => loseShortMark(play, 'unseen'),
  },
  deniedShortLog: {
    title: '[RG13, RC3] a log that seemed short allows no fallback, although a follower calls it complete',
    network: [1, 2],
    play: (play) => loseShortMark(play, 'denied'),
  },
  forgedEnd: {
    title: '[RG13, RC3] a node outside the sync set cannot end the recovery of a master that has no view',
    network: [1, 2],
    play: (play) => loseShortMark(play, 'forged'),
  },
  lateShortLog: {
    title: '[RG13, RC3] a log that seemed short allows no fallback, although its grant arrives between two restores',
    network: [1, 2],
    play: (play) => loseShortMark(play, 'late'),
  },
  unheardMark: {
    title: '[RG13, RC3] a recovery ends by all logs, although no node has seen its mark before the registry was lost',
    network: [1, 2],
    play(play) {
      const { standby, world, deciding } = play
      play.kill()
      play.start([standby])
      world.run(10_000, () => play.master === standby)
      const to = deciding.another(null)
      play.point(to)
      play.stopAllBut(to)
      // As another member or the directory would tell it.
      standby.feed({ kind: 'granted', from: null, grants: [openCredential(deciding.view()!.credential)!] })
      play.run(100)
      play.demand('the node recovers', () => standby.state.recovery !== null, 0)
      play.demand('no view has the mark', () => standby.disk.view?.lastClean === null, 0)
      play.kill([standby])
      play.start()
      play.demand('RG13 no fallback is needed', () => play.deciding === to && play.isWhole(), 15_000)
    },
  },
  onlyLog: {
    title: '[RG13, RC3] the only log ends a recovery whose mark a restore knows only from the grant',
    network: [2, 2],
    play(play) {
      const { master, standby, world, deciding } = play
      HISTORIES.removal(play)
      play.kill([master])
      play.start([standby])
      world.run(60_000, () => play.master === standby)
      const to = deciding.another(null)
      play.point(to)
      play.stopAllBut(to)
      standby.feed({ kind: 'granted', from: null, grants: [openCredential(deciding.view()!.credential)!] })
      play.run(100)
      play.start()
      play.demand('the old master follows', () => play.deciding === to && isStandby(play, master))
      const isRead = () => standby.state.log.transferMarks.some(({ from }) => from === master.node)
      play.demand('RC3 the only log is read', isRead, 0)
      play.demandVote('RC3 the signed mark ends the recovery', 5_000)
    },
  },
  secondRestore: {
    title: '[RG13] a second restore keeps the mark of the first, although the emptied node has got a stale disk',
    network: [2, 3],
    play(play) {
      const { master, standby, world, hosts } = play
      const emptied = hosts.find((host) => host !== master && host !== standby)!
      const copy = emptied.disk.copy()
      const first = play.deciding.another(null)
      play.stopAllBut(first)
      empty(play, emptied)
      play.point(first)
      play.start()
      world.run(10_000, () => play.deciding === first)
      // The nodes get the record, but their claims are lost.
      for (const { node } of hosts) world.cutEdgeOneWay(node, 'requests')
      world.run(100)
      play.kill([emptied])
      emptied.putBack(copy)
      play.start()
      play.demand('no grant has the mark', () => !play.registry.lastGrant.recovering, 0)
      const second = first.another(null)
      play.stopAllBut(second)
      play.point(second)
      for (const { node } of hosts) world.mendEdge(node)
      world.run(10_000, () => play.deciding === second)
      play.demand('RG13 the mark stays', () => `${play.registry.recovery?.lastClean.short}` === emptied.node, 0)
      play.demand('RG13 the cluster is whole again', () => play.isWhole())
    },
  },
  reusedVersions: {
    title: '[RG13] a restore takes the grant with the highest token, although a lower one has a higher version',
    network: [1, 2],
    play(play) {
      const { deciding: first, master, standby, world } = play
      // No node hears of these versions, or of the grant after them. So the second registry uses them again.
      first.delayed = []
      for (let n = 1; n <= 20; n++) {
        first.operate({ act: 'pause', until: (first.clock.wall() + 60_000 + n) as UnixMs })
        first.operate({ act: 'resume' })
      }
      const { version, lastGrant, syncSet } = play.registry
      const late = { ...lastGrant, epoch: (lastGrant.epoch + 1) as Epoch, version, node: standby.node, syncSet }
      const second = first.another(null)
      play.stopAllBut(second)
      play.point(second)
      play.demand('RG13 the registry is restored', () => play.deciding === second && play.isWhole())
      const third = second.another(null)
      third.published = grantOf(play.registry, late)
      play.stopAllBut(third)
      play.point(third)
      world.run(10_000, () => play.deciding === third)
      play.demand('RG13 the highest token counts', () => play.deciding === third && play.master === master, 0)
    },
  },
  fencedMaster: {
    title: '[RG13, RC3] a mark that a fence has extended allows no fallback',
    network: [2, 2],
    play(play) {
      const { master, world } = play
      const to = play.deciding.another(null)
      play.kill([master])
      play.stopAllBut(to)
      play.point(to)
      play.demand('status advises a fence', () => advisedFence(world, to)?.act === 'fence')
      play.run(1_000)
      operate(play, advisedFence(world, to), to)
      play.demand('RG13 the registry is restored', () => play.deciding === to)
      play.forbid('RC3 a fence allows no fallback', 40_000, () => play.registry.recovery === null)
    },
  },
  liftedFence: {
    title: '[RG6] a fence ends when its nodes report again',
    network: [1, 3],
    play(play) {
      const { master, standby, world, deciding } = play
      const pair = [master, standby]
      for (const { node } of pair) world.freeze(node)
      play.run(100)
      deciding.operate({ act: 'fence', nodes: pair.map(({ node }) => node) })
      play.run(100)
      for (const { node } of pair) world.thaw(node)
      play.run(2_000)
      play.kill(pair)
      play.forbid('RG6 a fence is about one loss', 40_000, () => play.registry.recovery !== null)
    },
  },
  quietFailover: {
    title: '[RG13] a clean failover stores no record',
    network: [1, 3],
    play(play) {
      const { standby } = play
      const { view } = standby.disk
      HISTORIES.failover(play)
      play.demand('RG13 a failover waits for no record', () => play.master === standby && standby.disk.view === view, 0)
    },
  },
  wayBack: {
    title: '[RG13, RG9] a replaced registry drops a bar that the other has lifted, and keeps one that no node has seen',
    network: [1, 3],
    play(play) {
      const { deciding: first, master, standby } = play
      const third = play.hosts.find((host) => host !== master && host !== standby)!
      first.operate({ act: 'evict', id: 'seen', node: third.node })
      play.run(500)
      const second = first.another(null)
      play.point(second)
      first.operate({ act: 'evict', id: 'unseen', node: standby.node })
      play.demand('RG13 the registry is restored', () => play.deciding === second && play.isWhole())
      second.operate({ act: 'clear', node: third.node })
      play.run(500)
      play.point(first)
      play.demand('RG13 the registry is restored', () => play.deciding === first && !isFrozen(play.registry))
      play.demand('RG13 only the lifted bar ends', () => `${play.registry.bars}` === standby.node, 0)
    },
  },
  endedSince: {
    title: '[RG13, RG9, RG10] a backup does not bring back a bar or a pause that has ended since',
    network: [1, 3],
    play(play) {
      const { deciding: first, master, standby } = play
      const third = play.hosts.find((host) => host !== master && host !== standby)!
      first.operate({ act: 'evict', id: 'ended', node: third.node })
      first.operate({ act: 'pause', until: (first.clock.wall() + 3_600_000) as UnixMs })
      play.run(500)
      const copy = play.registry
      first.operate({ act: 'clear', node: third.node })
      first.operate({ act: 'resume' })
      play.run(500)
      const version = (copy.version + 1) as Version
      const backup = first.another({ ...copy, version, frozen: 'it is a backup' })
      play.point(backup)
      play.demand('RG13 the registry is restored', () => play.deciding === backup && !isFrozen(play.registry))
      const hasEnded = () => play.registry.bars.length === 0 && play.registry.pause === null
      play.demand('RG13 what has ended stays so', () => copy.bars.length > 0 && copy.pause !== null && hasEnded(), 0)
    },
  },
  wrongOnce: {
    title:
      '[GU8] a standby with a wrong result repairs itself once a day, keeps its promise to a spare, and can take over',
    network: [2, 2],
    play(play) {
      const { standby, master, deciding } = play
      const repaired = playRepairs(play)
      play.point(deciding.another(null))
      play.demand('RG13 the registry is restored', () => play.deciding !== deciding)
      miscount(play, [standby])
      play.demand('GU8 the node is a standby again', () => repaired.length === 1 && play.isWhole())
      HISTORIES.failover(play)
      play.demand('GU8 the node takes over', () => play.master === standby && play.isWhole() && isStandby(play, master))
      HISTORIES.failover(play)
      play.demand('the cluster is whole', () => play.isWhole())
      miscount(play, [standby])
      play.forbid('GU8 a node repairs itself once a day', 25_000, () => repaired.length > 1)
    },
  },
  wrongInOutage: {
    title: '[GU8, RG2] without an arbiter, a standby with a wrong result goes on holding the log for its master',
    network: [2, 2],
    play(play) {
      playRepairs(play)
      play.world.cutEdge()
      miscount(play, [play.standby])
      play.run(23_000)
      play.demandVote('GU8 the master goes on', 5_000)
    },
  },
  wrongMaster: {
    title: '[GU8] a master with a wrong result is replaced, and then repairs itself',
    network: [4, 2],
    play(play) {
      const { master } = play
      playRepairs(play)
      miscount(play, [master])
      play.demand(
        'GU8 the node is a standby again',
        () => isStandby(play, master) && play.isWhole() && play.registry.bars.length === 0,
        90_000,
      )
    },
  },
  wrongAlone: unrepaired('in a network of one member', [1, 2], (play) => [play.standby]),
  wrongFollowers: unrepaired('if both followers differ', [2, 3], (play) =>
    play.hosts.filter((host) => host !== play.master),
  ),
  wrongMember: unrepaired('if its master differs too', [4, 2], (play) => play.hosts),
  damagedStandby: {
    title: '[HI3, GU8] a standby executes no block on a damaged entry, and repairs itself, also in the only member',
    network: [1, 2],
    play(play) {
      const { standby } = play
      const repaired = playRepairs(play)
      damageAndUse(play, standby, 'value', 9)
      play.demand('HI3 a follower stops', () => standby.state.results.differing !== null, 1_000)
      load(play, 1)
      play.demand('HI3 it repairs itself at once', () => repaired.length === 1 && play.isWhole(), 10_000)
      HISTORIES.failover(play)
    },
  },
  damagedMaster: {
    title: '[HI3, GU8] a master executes no block on a damaged bucket, hands over, and repairs itself',
    network: [4, 2],
    play(play) {
      const { master } = play
      const repaired = playRepairs(play)
      damageAndUse(play, master, 'bucket')
      play.demand('HI3 a damaged master hands over', () => play.master !== master, 2_000)
      play.demandVote('the new master goes on')
      play.demandVote('a later state is certified')
      play.demand(
        'HI3 it repairs itself at once',
        () => `${repaired[0]?.node}` === master.node && play.isWhole(),
        10_000,
      )
    },
  },
  damagedTrial: {
    title: '[HI3] a master executes no block whose trial has read a damaged entry',
    network: [1, 2],
    play: (play) => damageAndUse(play, play.master, 'value'),
  },
  damagedAlone: {
    title: '[HI3] a damaged master without a standby goes on, and hands over when the standby is back',
    network: [1, 2],
    play(play) {
      const { master, standby } = play
      const repaired = playRepairs(play)
      play.kill([standby])
      play.demandVote('the master goes on')
      master.feed({ kind: 'damaged', why: 'the scan has found it' })
      play.forbid('HI3 a lone master stays', 5_000, () => master.state.election.role.kind !== 'master')
      play.demandVote('HI3 a lone master goes on', 2_000)
      damageAndUse(play, master, 'key')
      play.start()
      play.demand('HI3 it hands over', () => play.master === standby && repaired.length === 1 && play.isWhole())
      play.demandVote('the new master goes on')
    },
  },
  narrowStandby: {
    title: '[SP4] a standby on a narrow line is replaced, and its master stays',
    network: [4, 3],
    play(play) {
      const { standby, world } = play
      load(play, 8_000)
      world.wire!.narrow.set(standby, 0.2)
      play.demand('SP4 a late standby is replaced', () => !isStandby(play, standby))
      play.forbid('SP4 a late standby does not blame its master', 5_000, () => isBlamed(play))
    },
  },
  lossyStandby: {
    title: '[SP4] a standby on a lossy line is replaced, and waits twice as long after its second time',
    network: [2, 3],
    play(play) {
      const { standby } = play
      load(play, 1)
      for (const waitMs of [25_000, 55_000]) {
        play.demand('SP4 a standby returns', () => isStandby(play, standby))
        standby.clusterLoss = 0.15
        play.demand('SP4 a late standby is replaced', () => !isStandby(play, standby))
        play.demand('SP4 a late standby does not blame its master', () => !isBlamed(play), 0)
        standby.clusterLoss = 0
        play.forbid('SP4 the wait before a return doubles', waitMs, () => isStandby(play, standby))
      }
    },
  },
  lastStandby: {
    title: '[SP4] a late standby stays if no better node may take its place, and is named',
    network: [2, 3],
    play(play) {
      const { standby, master } = play
      const { node } = play.hosts.find((host) => host !== master && host !== standby)!
      play.deciding.operate({ act: 'evict', id: 'evicted', node })
      load(play, 1)
      standby.clusterLoss = 0.15
      play.forbid(
        'SP4 the last standby stays, and does not blame its master',
        40_000,
        () => !isStandby(play, standby) || isBlamed(play),
      )
      play.demand('SP4 a late standby is named', () => explainSlow(master.state)?.why.includes(standby.node) === true)
    },
  },
  narrowSites: {
    title: '[SP4] a narrow link between the sites pulls no standby to its master',
    network: [4, 3],
    play(play) {
      const { world } = play
      load(play, 8_000)
      world.wire!.mbit = 0.5
      const isPulled = () =>
        [...world.authorities.values()].some((one) => !one.view()!.syncSet.some((node) => node.endsWith('n2')))
      play.forbid('SP4 standbys stay at the other site', 30_000, isPulled)
    },
  },
  failedTrial: {
    title: '[PL4] after a failed trial, a healthy master stays until the broken node is cleared',
    network: [1, 2],
    play(play) {
      const { master, world, deciding } = play
      world.moves.homeAfterMs = 7_000 as Ms
      world.moves.measure()
      for (const what of ['master', 'on trial']) {
        play.demand(`PL4 the node is ${what}`, () => play.master === master, 90_000)
        master.isApiHung = true
        play.demand('a master that does not serve is replaced', () => play.master !== master)
        master.isApiHung = false
      }
      play.forbid('PL4 a broken node gets one trial', 110_000, () => play.master === master)
      deciding.operate({ act: 'clear', node: master.node })
      play.demand('PL4 a cleared node is master again', () => play.master === master)
    },
  },
  masterWithoutSession: {
    title: '[SP2, RG12] a standby takes over from an unfit master without a session, to add the only fit node',
    network: [2, 3],
    spec: { loadEveryMs: 1e9 },
    play(play) {
      const { world, master, standby, hosts } = play
      const fit = hosts.find((host) => host !== master && host !== standby)!
      for (const own of [master, standby]) for (const { node } of world.nodesOf('c2')) world.cut(own.node, node)
      world.cutEdge(master.node)
      world.submit(fit.node, 'waiting')
      play.demand('SP2 the mastership reaches the fit node', () => play.master === fit, 20_000)
      play.demandVote('the chain runs')
    },
  },
  ...SHORT_WAIT_SCENES,
  ...STALE_SCENES,
} satisfies Record<string, Scene>

function unrepaired(when: string, network: Scene['network'], wrong: (play: Play) => readonly Host[]): Scene {
  return {
    title: `[GU8] no node copies a state ${when}`,
    network,
    play(play) {
      const repaired = playRepairs(play)
      miscount(play, wrong(play))
      play.forbid(`GU8 no node copies a state ${when}`, 25_000, () => repaired.length > 0)
    },
  }
}

function loseShortMark(play: Play, mark: 'unseen' | 'denied' | 'forged' | 'late'): void {
  const { master, standby, world, deciding } = play
  const copy = standby.disk.copy()
  play.demandVote('the log grows')
  play.run(3_000)
  play.kill()
  play.run(150)
  standby.putBack(copy)
  play.start([standby])
  if (mark === 'late') deciding.isPublishing = false
  world.run(60_000, () => play.master === standby)
  play.demand('the log seems short', () => `${play.registry.recovery?.lastClean.short}` === standby.node, 0)
  const view = deciding.view()!
  const tellGrant = () => standby.feed({ kind: 'granted', from: null, grants: [openCredential(view.credential)!] })
  let to = deciding
  const replace = () => {
    to = to.another(null)
    play.point(to)
    play.stopAllBut(to)
  }
  replace()
  if (mark !== 'late') tellGrant()
  if (mark === 'denied' || mark === 'forged') world.cut(master.node, standby.node)
  play.run(100)
  if (mark === 'forged') {
    play.kill([standby])
    standby.disk.view = undefined
  }
  play.start()
  const lastClean = { token: view.lastClean!.token, syncSet: [master.node, standby.node] }
  if (mark === 'denied') master.feed({ kind: 'view', view: { ...view, lastClean } })
  if (mark === 'forged') master.feed({ kind: 'view', view: { ...view, lastClean: null } })
  world.run(10_000, () => play.deciding === to)
  if (mark === 'late') {
    world.run(3_000, () => standby.state.restart.view?.generation !== view.generation)
    tellGrant()
    replace()
    world.run(10_000, () => play.deciding === to)
  }
  play.kill([master])
  // After each event: the contradiction that follows a fallback would end the run as excused.
  const hasEnded = world.run(40_000, () => play.registry.recovery === null)
  play.demand('RC3 a short log allows no fallback', () => !hasEnded, 0)
  // No node that counts knows which logs have all votes, so the rest is left to an operator.
  if (mark === 'forged') return
  world.mend(master.node, standby.node)
  play.start()
  play.demand('RC3 all logs end the recovery', () => play.isWhole())
}

function demandOperator(play: Play, standby: Host): void {
  const to = play.deciding.another(null)
  play.stopAllBut(to)
  empty(play, standby)
  play.point(to)
  play.start()
  play.forbid('RG13 acknowledged blocks are not given up without an operator', 8_000, () => play.deciding === to)
  const advice = whyStill(to.state as Parameters<typeof whyStill>[0], to.clock.now())
  play.demand('RG13 status names the disk', () => /c1-n2 may have been master.*recovery continue/.test(`${advice}`), 0)
}

function empty(play: Play, host: Host): void {
  play.kill([host])
  play.run(150)
  play.world.wipe(host.node)
}

function isStandby({ registry }: Play, { node }: Host): boolean {
  return registry.syncSet.includes(node) && registry.master !== node
}

function isBlamed({ registry }: Play): boolean {
  return registry.epoch > 1
}

function load({ world, master }: Play, bytes: number): void {
  const write = () => {
    world.submit(master.node, 'load', 'v'.repeat(bytes))
    world.after(500, write)
  }
  write()
  world.moves.measure()
  world.run(3_000)
}

/** The fault ends when these nodes have noticed it. */
function miscount(play: Play, hosts: readonly Host[]): void {
  for (const { node } of hosts) play.world.miscount(node, miscounting(play.world.application))
  play.demand('a wrong result is noticed', () => hosts.every(({ state }) => state.results.differing !== null))
  for (const host of hosts) host.ownApplication = null
}

/** Writes a record, damages it on this disk, and writes it again. With a wrong `ifVersion`, the block only reads it. */
function damageAndUse(play: Play, host: Host, part: 'value' | 'key' | 'bucket', ifVersion?: number): void {
  const { world } = play
  const first = world.submit(play.master.node, 'damaged', 'pay 1000').id
  play.demand('the record is stored', () => host.disk.transactions.has(first) && host.durableTip === host.disk.tip)
  const { state, buckets } = host.disk
  const [value, row] = [state.get('r/damaged')!, bucketOf(host.state.chain.tree, hashKey(sha256, 'r/damaged'))]
  if (part === 'value') state.set('r/damaged', value.with(Buffer.from(value).indexOf('1000'), 0x39))
  if (part === 'key') state.set('r/Damaged', value).delete('r/damaged')
  // A leaf of another key, which only the hash of the row shows.
  const { hash, leaves } = buckets.get(row)!
  if (part === 'bucket') buckets.set(row, { hash, leaves: Uint8Array.of(...leaves, ...leaves.with(31, 255)) })
  const put = { key: 'damaged', value: 'v', ...(ifVersion && { ifVersion }) }
  const second = putTransaction(world.genesis.network, play.master.node, 'second', put)
  world.resubmit(second)
  const isExecuted = () => host.disk.transactions.has(second.id)
  play.run(3_000, () => isExecuted() || host.state.results.differing !== null)
  play.demand('HI3 no block is executed on damage', () => !isExecuted() && host.state.results.damage !== null, 0)
}

/** The daemon's `StateTaker`. Returns the growing list of the nodes that have copied a state. */
function playRepairs({ world, hosts, stage }: Play): readonly Host[] {
  const repaired: Host[] = []
  const repairedAt = new Map<Host, number>()
  const look = () => {
    world.after(1_000, look)
    for (const host of hosts.filter(({ alive, state }) => alive && !mayHaveToRecover(state.election))) {
      if (selfRepair(host.state, host.context(), () => repairedAt.get(host) ?? -Infinity) !== 'now') continue
      stage.told('repair', host.node)
      repaired.push(host)
      repairedAt.set(host, host.clock.wall())
      world.kill(host.node)
      world.repair(host.node)
      const { resync } = host.disk
      host.copyState(stage.hosts.reduce((a, b) => (b.disk.tip > a.disk.tip ? b : a)))
      host.disk.resync = resync
      world.start(host.node)
    }
  }
  look()
  world.moves.measure()
  return repaired
}
