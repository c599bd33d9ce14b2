/** RC3: an old disk in a recovery. */
import { masterAndStandby, syncSetOf } from './cast.ts'
import { cutAll } from './links.ts'
import { mayBeOld } from './old-disks.ts'
import type { Fault } from './stage.ts'

const RECOVERS_WITHIN_MS = 12_000

export const oldLogFaults = {
  /** A master acts unseen, and its whole sync set dies. During the recovery the standby comes back first, on a disk from before those acts. */
  oldLogFirst: {
    weight: 0.1,
    strike: (stage, random) => {
      const { world, hosts } = stage
      const cast = masterAndStandby(stage, random)
      if (cast === null || stage.strikes.has('oldLogFirst')) return null
      const { master, standby } = cast
      const syncSet = syncSetOf(stage, master.cluster)
      if (syncSet.length === world.nodesOf(master.cluster).length) return null
      const copy = standby.disk.copy()
      const [ageMs, laterMs] = [random.between(100, 400), random.between(5, 400)]
      const foreign = hosts.filter(({ cluster }) => cluster !== master.cluster)
      cutAll(
        stage,
        foreign.map(({ node }) => [master.node, node]),
        ageMs + 1,
      )
      stage.soon(ageMs, () => {
        if (!mayBeOld(stage, standby)) return
        for (const node of syncSet) world.kill(node)
        standby.putBack(copy)
        const startAll = () => {
          for (const node of syncSet) world.start(node)
        }
        stage.during(RECOVERS_WITHIN_MS, startAll)
        stage.once(
          () => world.masterOf(master.cluster) !== null,
          10,
          RECOVERS_WITHIN_MS,
          () => {
            world.start(standby.node)
            stage.soon(laterMs, startAll)
          },
        )
      })
      return `${syncSet.join(' ')} in ${ageMs.toFixed(0)} ms; ${standby.node} comes back ${laterMs.toFixed(0)} ms earlier, in its current state`
    },
  },
} satisfies Record<string, Fault>
