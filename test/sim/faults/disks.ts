/** Disks that are emptied, damaged, full or slow, or fail to sync. */
import type { Host } from '../../support/world/host.ts'
import type { Fault, Stage } from './stage.ts'

export const diskFaults = {
  wipe: {
    weight: 0.15,
    strike: (stage, random) => {
      const host = stage.victim(random)
      if (!mayForget(stage, host)) return null
      if (host.alive) stage.world.kill(host.node)
      stage.world.wipe(host.node)
      stage.during(random.between(0, 500), () => stage.world.start(host.node))
      return host.node
    },
  },
  damage: {
    weight: 0.15,
    strike: (stage, random) => {
      const host = stage.victim(random)
      if (!mayForget(stage, host)) return null
      if (host.alive) stage.world.kill(host.node)
      const { base, entries } = host.disk
      const torn = stage.world.damage(host.node, base.index + 1 + random.integer(Math.max(1, entries.length)))
      stage.during(random.between(0, 500), () => stage.world.start(host.node))
      return torn ? host.node : `${host.node}, which has an empty log`
    },
  },
  syncFails: {
    weight: 0.2,
    strike: (stage, random) => {
      const host = stage.victim(random)
      if (!stage.mayFail(host)) return null
      host.diskFault = 'syncFails'
      stage.during(random.between(100, 4_000), () => {
        host.diskFault = 'none'
        stage.world.start(host.node)
      })
      return host.node
    },
  },
  diskFull: {
    weight: 0.1,
    strike: (stage, random) => {
      const host = stage.victim(random)
      if (!stage.mayFail(host)) return null
      host.diskFault = 'full'
      const tries = () => {
        if (host.diskFault !== 'full') return
        stage.world.start(host.node)
        stage.soon(400, tries)
      }
      stage.soon(400, tries)
      stage.during(random.between(500, 4_000), () => {
        host.diskFault = 'none'
        stage.world.start(host.node)
      })
      return host.node
    },
  },
  slowDisk: {
    weight: 0.2,
    strike: (stage, random) => {
      const host = stage.victim(random)
      host.diskSlowness = random.pick([5, 50, 1_000])
      stage.during(random.between(200, 4_000), () => {
        host.diskSlowness = 1
      })
      return `${host.node}, ${host.diskSlowness} times`
    },
  },
} satisfies Record<string, Fault>

/** Whether this host may go down now and lose its disk. Losing every disk of a sync set is a fault of its own (`recoveries.ts`, `lost-disks.ts`). */
export function mayForget(stage: Stage, host: Host): boolean {
  return (!host.alive || stage.mayFail(host)) && stage.world.watch.assumption.allowsLossOf(host)
}
