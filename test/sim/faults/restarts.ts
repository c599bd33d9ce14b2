/** Restarts after which the node that has every held entry is out of reach, or comes late (RG2). */
import { isCurrent } from '@baton/shared/core/node/state'
import type { Host } from '../../support/world/host.ts'
import { masterAndStandby, syncSetOf } from './cast.ts'
import { FAITHFUL } from './edges.ts'
import { cutAll, cutOff } from './links.ts'
import { mayBeOld, restartOn } from './old-disks.ts'
import type { Fault, Stage } from './stage.ts'

/** Time for a master to remove a node and to request an addition, over a slow session. */
const ADDS_WITHIN_MS = 4_000

export const restartFaults = {
  /** Master or standby comes back on a stale disk, while the other one is dead or cut off. */
  putBackUnseen: {
    weight: 0.2,
    strike: (stage, random) => {
      const cast = masterAndStandby(stage, random)
      if (cast === null) return null
      const { master, standby } = cast
      const [old, other] = random.chance(0.5) ? [master, standby] : [standby, master]
      const copy = old.disk.copy()
      const [ageMs, awayMs] = [random.between(10, 400), random.between(300, random.pick([3_000, 9_000]))]
      const dies = random.chance(0.5)
      // What the master signs from now on, no other cluster can tell its successor.
      if (random.chance(0.7)) cutFrom(stage, master, ({ cluster }) => cluster !== master.cluster, ageMs + 1)
      stage.soon(ageMs, () => {
        if (!other.alive || !mayBeOld(stage, old)) return
        if (dies) stage.kill(other, awayMs)
        else cutOff(stage, other, awayMs)
        restartOn(stage, old, copy)
      })
      const away = `${other.node} is then ${dies ? 'dead' : 'cut off'} for ${awayMs.toFixed(0)} ms`
      return `${old.node}, to its current state, in ${ageMs.toFixed(0)} ms; ${away}`
    },
  },
  /** A standby comes back on a stale disk, and its master is cut off as soon as it is current. The arbiter has no later report of its log. */
  putBackThenFailover: {
    weight: 0.1,
    strike: (stage, random) => {
      const cast = masterAndStandby(stage, random)
      if (cast === null) return null
      const { master, standby } = cast
      const copy = standby.disk.copy()
      const [ageMs, awayMs] = [random.between(200, 2_000), random.between(1_500, 3_000)]
      stage.world.cutEdge(standby.node)
      stage.during(ageMs, () => stage.world.mendEdge(standby.node))
      stage.soon(ageMs, () => {
        if (!mayBeOld(stage, standby)) return
        restartOn(stage, standby, copy)
        stage.once(
          () => isCurrent(standby.state),
          0.2,
          1_000,
          () => cutOff(stage, master, awayMs),
        )
      })
      return `${standby.node}, to its current state, in ${ageMs.toFixed(0)} ms; then ${master.node} is cut off`
    },
  },
  /** All hosts of the network, or of several clusters, lose power at once. Some boot late, and one may boot from a stale disk. */
  powerCut: {
    weight: 0.08,
    strike: (stage, random) => {
      const { world } = stage
      const old = stage.victim(random)
      const all = world.clusters.map(({ cluster }) => cluster)
      const clusters = random.chance(0.5) ? all : all.filter((one) => one === old.cluster || random.chance(0.5))
      const copy = random.chance(0.4) ? old.disk.copy() : null
      const [afterMs, darkMs] = [random.between(10, 400), random.between(10, 500)]
      const [lateShare, lateMs] = [random.pick([0, 0.2, 0.5]), random.pick([1_000, 4_000, 10_000])]
      const edgeDownMs = random.chance(0.3) ? random.between(100, 6_000) : null
      stage.soon(afterMs, () => {
        const putsBack = copy !== null && old.alive && mayBeOld(stage, old)
        for (const host of stage.hosts.filter(({ alive, cluster }) => alive && clusters.includes(cluster))) {
          stage.kill(host, darkMs + random.between(0, random.chance(lateShare) ? lateMs : 50))
        }
        if (putsBack) old.putBack(copy)
        if (edgeDownMs === null || !world.edgeUp) return
        world.cutEdge()
        stage.during(edgeDownMs, () => world.mendEdge())
      })
      const more = `${edgeDownMs === null ? '' : ', and the control plane'}${copy === null ? '' : `; ${old.node} is put back`}`
      return `${clusters.join(' ')} in ${afterMs.toFixed(0)} ms${more}`
    },
  },
  /** A master requests an addition and restarts. The request arrives only when the next process leads, and the added node has fallen behind. */
  outlivedRequest: {
    weight: 0.1,
    strike: (stage, random) => {
      const { world } = stage
      const cast = masterAndStandby(stage, random)
      if (cast === null || !stage.mayFail(cast.standby)) return null
      const { master, standby } = cast
      const awayMs = random.between(500, 2_000)
      const added = () => (master.alive ? master.disk.required?.pending[0] : undefined)
      const restart = (node: string) => {
        quicken()
        if (!stage.mayFail(master)) return
        stage.kill(master, 0)
        const leads = () => world.masterOf(master.cluster) === master
        stage.once(leads, 1, 1_000, () => cutAll(stage, [[master.node, world.host(node).node]], awayMs))
      }
      stage.kill(standby, random.between(5, 100))
      world.setEdgeAdversity({ ...FAITHFUL, slowness: random.pick([100, 300]) })
      const quicken = stage.during(ADDS_WITHIN_MS, () => world.setEdgeAdversity(FAITHFUL))
      const isAdding = () => added() !== undefined
      stage.once(isAdding, 1, ADDS_WITHIN_MS, () => {
        const node = added()!
        stage.soon(random.between(0, 30), () => restart(node))
      })
      return `${standby.node} restarts, and ${master.node} too while it adds a node over a slow session`
    },
  },
} satisfies Record<string, Fault>

/** Breaks the assumption on purpose: the member can only recover, and with f = 0 may need an operator. */
export const lastDiskFaults = {
  /** The master signs unseen and loses its disk, and its standby comes back on an old one. */
  oldAndEmptied: {
    weight: 0.2,
    strike: (stage, random) => {
      const { world } = stage
      const cast = masterAndStandby(stage, random)
      if (cast === null || syncSetOf(stage, cast.master.cluster).length > 2) return null
      const { master, standby } = cast
      const copy = standby.disk.copy()
      const ageMs = random.between(100, 400)
      cutFrom(stage, master, ({ cluster }) => cluster !== master.cluster, ageMs + 1)
      stage.soon(ageMs, () => {
        if (world.masterOf(master.cluster) !== master || !mayBeOld(stage, standby)) return
        stage.kill(master, 0)
        world.wipe(master.node)
        restartOn(stage, standby, copy)
      })
      return `${master.node} is emptied, and ${standby.node} is put back to its current state, in ${ageMs.toFixed(0)} ms`
    },
  },
} satisfies Record<string, Fault>

function cutFrom(stage: Stage, host: Host, chosen: (other: Host) => boolean, forMs: number): void {
  const pairs = stage.hosts.filter(chosen).map(({ node }) => [host.node, node] as const)
  cutAll(stage, pairs, forMs)
}
