/** Restarts after which the node that has every held entry is out of reach, or comes late (RG2). */
import type { Host } from '../../support/world/host.ts'
import { masterAndStandby, syncSetOf } from './cast.ts'
import { cutAll } from './links.ts'
import { mayBeOld, restartOn } from './old-disks.ts'
import type { Fault, Stage } from './stage.ts'

/** Time for a standby to take over and to add a third node. */
const TAKES_OVER_WITHIN_MS = 8_000

export const restartFaults = {
  /** Master or standby comes back on an old disk, while the other one is dead or cut off. */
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
        else isolate(stage, other, awayMs)
        restartOn(stage, old, copy)
      })
      const away = `${other.node} is then ${dies ? 'dead' : 'cut off'} for ${awayMs.toFixed(0)} ms`
      return `${old.node}, to its current state, in ${ageMs.toFixed(0)} ms; ${away}`
    },
  },
  /** A standby takes over and adds a third node. It comes back on a disk from before its grant, and reaches only the old master, which knows of nothing. */
  forgottenPromise: {
    weight: 0.1,
    strike: (stage, random) => {
      const { world } = stage
      const cast = masterAndStandby(stage, random)
      if (cast === null || world.nodesOf(cast.master.cluster).length < 3) return null
      const { master, standby } = cast
      const [leadsMs, apartMs] = [random.between(20, 500), random.between(300, 3_000)]
      const reconnect = isolate(stage, master, TAKES_OVER_WITHIN_MS)
      stage.soon(random.between(1, 100), () => {
        const copy = standby.disk.copy()
        const hasTakenOver = () =>
          world.masterOf(master.cluster) === standby && syncSetOf(stage, master.cluster).length > 1
        const forget = () => {
          if (mayBeOld(stage, standby)) {
            isolate(stage, standby, apartMs)
            world.mend(standby.node, master.node)
            restartOn(stage, standby, copy)
          }
          stage.soon(apartMs, reconnect)
        }
        stage.once(hasTakenOver, 5, TAKES_OVER_WITHIN_MS, () => stage.soon(leadsMs, forget))
      })
      return `${master.node} is cut off; ${standby.node} takes over, and is put back ${leadsMs.toFixed(0)} ms later`
    },
  },
  /** All hosts of the network, or of several clusters, lose power at once. Some boot late, and one may boot from an old disk. */
  powerCut: {
    weight: 0.08,
    strike: (stage, random) => {
      const { world } = stage
      const old = stage.victim(random)
      const all = world.genesis.clusters.map(({ cluster }) => cluster)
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
} satisfies Record<string, Fault>

function cutFrom(stage: Stage, host: Host, chosen: (other: Host) => boolean, forMs: number): void {
  const pairs = stage.hosts.filter(chosen).map(({ node }) => [host.node, node] as const)
  cutAll(stage, pairs, forMs)
}

/** Cuts a host off from all others and from the control plane. Returns a function that ends this before `forMs`. */
function isolate(stage: Stage, host: Host, forMs: number): () => void {
  const { world } = stage
  const others = stage.hosts.filter((other) => other !== host)
  for (const { node } of others) world.cut(host.node, node)
  world.cutEdge(host.node)
  return stage.during(forMs, () => {
    for (const { node } of others) world.mend(host.node, node)
    world.mendEdge(host.node)
  })
}
