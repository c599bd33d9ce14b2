/** Disks that are put back to before a change of their cluster: a grant, another sync set, a recovery, its founding (RG2). */
import { MemoryDisk } from '../../support/memory-store.ts'
import type { Host } from '../../support/world/host.ts'
import type { Random } from '../../support/world/random.ts'
import { masterAndStandby, syncSetOf } from './cast.ts'
import { cutAll, cutOff } from './links.ts'
import { mayBeOld, restartOn } from './old-disks.ts'
import type { Fault, Stage } from './stage.ts'

/** Time for a cluster to switch or to recover, and to fill its sync set. */
const CHANGES_WITHIN_MS = 8_000
/** A log that is compacted up to here begins above the end of one that a recovery has just begun. */
const LONG_LOG = 400

export const oldCopyFaults = {
  /** A standby takes over and adds a third node. It comes back on a disk from before its grant or an empty one, and reaches only the old master, which knows of nothing. */
  forgottenPromise: {
    weight: 0.1,
    strike: (stage, random) => {
      const { world } = stage
      const cast = withThirdNode(stage, random)
      if (cast === null) return null
      const { master, standby } = cast
      const [leadsMs, apartMs] = [random.between(20, 500), random.between(300, 3_000)]
      const reconnect = cutOff(stage, master, CHANGES_WITHIN_MS)
      stage.soon(random.between(1, 100), () => {
        const copy = random.chance(0.8) ? standby.disk.copy() : null
        const hasTakenOver = () =>
          world.masterOf(master.cluster) === standby && syncSetOf(stage, master.cluster).length > 1
        const forget = () => {
          if (mayBeOld(stage, standby)) {
            cutOff(stage, standby, apartMs)
            world.mend(standby.node, master.node)
            stage.kill(standby, 0)
            if (copy === null) world.wipe(standby.node)
            else standby.putBack(copy)
          }
          stage.soon(apartMs, reconnect)
        }
        stage.once(hasTakenOver, 5, CHANGES_WITHIN_MS, () => stage.soon(leadsMs, forget))
      })
      return `${master.node} is cut off; ${standby.node} takes over, and loses its disk ${leadsMs.toFixed(0)} ms later`
    },
  },
  /** A master replaces its standby. It comes back without its arbiter, on a disk that names the former one, and maybe no other node. */
  forgottenSyncSet: {
    weight: 0.1,
    strike: (stage, random) => {
      const { world } = stage
      const cast = withThirdNode(stage, random)
      if (cast === null) return null
      const { master, standby } = cast
      const copy = master.disk.copy()
      if (random.chance(0.4)) copy.nodes = [standby.node]
      const [leadsMs, apartMs] = [random.between(20, 300), random.between(300, 3_000)]
      const reconnect = cutOff(stage, standby, CHANGES_WITHIN_MS)
      const forget = () => {
        reconnect()
        if (!mayBeOld(stage, master)) return
        const added = world.nodesOf(master.cluster).filter((host) => host !== master && host !== standby)
        const pairs = added.map(({ node }) => [master.node, node] as const)
        if (random.chance(0.7)) cutAll(stage, pairs, apartMs)
        for (const { node } of world.nodesOf(master.cluster)) {
          world.cutEdgeAndCarriers(node)
          stage.during(apartMs, () => world.mendEdge(node))
        }
        restartOn(stage, master, copy)
      }
      const hasReplaced = () =>
        leadsWithStandby(stage, master) && !syncSetOf(stage, master.cluster).includes(standby.node)
      stage.once(hasReplaced, 5, CHANGES_WITHIN_MS, () => stage.soon(leadsMs, forget))
      return `${standby.node} is cut off and replaced; ${master.node} is put back ${leadsMs.toFixed(0)} ms later`
    },
  },
  /** A master is cut off and replaced. Its old disk, which ends in entries that were never held, comes back while it is standby or master again. */
  forgottenTruncation: {
    weight: 0.1,
    strike: (stage, random) => {
      const { world } = stage
      const cast = masterAndStandby(stage, random)
      if (cast === null) return null
      const { master, standby } = cast
      const reconnect = cutOff(stage, master, CHANGES_WITHIN_MS)
      const isStandby = () =>
        world.masterOf(master.cluster) === standby && syncSetOf(stage, master.cluster).includes(master.node)
      const leadsAgain = random.chance(0.5)
      const goOn = (copy: MemoryDisk) => {
        if (!leadsAgain) putBack(stage, master, copy)
        stage.kill(standby, leadsAgain ? random.between(20, 300) : 0)
        if (leadsAgain) putBackWhen(stage, () => leadsWithStandby(stage, master), random.between(20, 300), master, copy)
      }
      stage.soon(random.between(50, 400), () => {
        const copy = master.disk.copy()
        stage.once(() => world.masterOf(master.cluster) === standby, 5, CHANGES_WITHIN_MS, reconnect)
        stage.once(isStandby, 5, CHANGES_WITHIN_MS, () => stage.soon(100, () => goOn(copy)))
      })
      return `${master.node} is cut off, ${leadsAgain ? 'leads again after' : 'follows'} ${standby.node}, and is put back`
    },
  },
  /** A cluster loses all its disks, and begins a new log. The old log of its master then comes back. */
  forgottenRecovery: {
    weight: 0.15,
    strike: (stage, random) => {
      const { world } = stage
      const { cluster, disk } = stage.victim(random)
      if (disk.base.index < LONG_LOG || !stage.mayForget(cluster)) return null
      const copies = world.nodesOf(cluster).map((host) => [host, host.disk.copy()] as const)
      const afterMs = random.between(20, 300)
      for (const [host, copy] of copies) {
        stage.kill(host, 0)
        world.wipe(host.node)
        putBackWhen(stage, () => leadsWithStandby(stage, host) && host.state.recovery === null, afterMs, host, copy)
      }
      return `all disks of ${cluster} are emptied; after the recovery, its master is put back to its current state`
    },
  },
  /** EL5: the founder comes back on a disk that has only the challenges which it answered before its first grant. */
  forgottenFounding: {
    weight: 0.05,
    strike: (stage, random) => {
      const founder = stage.world.host(random.pick(stage.world.clusters).founder)
      const { challenges } = founder.disk
      if (challenges.length === 0 || !mayBeOld(stage, founder)) return null
      restartOn(stage, founder, Object.assign(new MemoryDisk(), { challenges }))
      return founder.node
    },
  },
} satisfies Record<string, Fault>

/** A master and its standby, in a cluster with a node that can replace either. */
function withThirdNode(stage: Stage, random: Random): ReturnType<typeof masterAndStandby> {
  const cast = masterAndStandby(stage, random)
  return cast !== null && stage.world.nodesOf(cast.master.cluster).length >= 3 ? cast : null
}

function leadsWithStandby(stage: Stage, host: Host): boolean {
  const syncSet = syncSetOf(stage, host.cluster)
  return stage.world.masterOf(host.cluster) === host && syncSet.includes(host.node) && syncSet.length > 1
}

function putBack(stage: Stage, host: Host, copy: MemoryDisk): void {
  if (mayBeOld(stage, host)) restartOn(stage, host, copy)
}

function putBackWhen(stage: Stage, isDue: () => boolean, afterMs: number, host: Host, copy: MemoryDisk): void {
  stage.once(isDue, 5, CHANGES_WITHIN_MS, () => stage.soon(afterMs, () => putBack(stage, host, copy)))
}
