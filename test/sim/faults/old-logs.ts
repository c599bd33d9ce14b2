/** RC3: a stale disk in a recovery. A master signs unseen, and its whole sync set dies. Its standby is put back to before those acts. */
import type { Host } from '../../support/world/host.ts'
import type { Random } from '../../support/world/random.ts'
import { masterAndStandby, syncSetOf } from './cast.ts'
import { cutAll, cutOff } from './links.ts'
import { mayBeOld } from './old-disks.ts'
import type { Fault, Stage } from './stage.ts'

const RECOVERS_WITHIN_MS = 12_000

interface Recovery {
  readonly master: Host
  readonly standby: Host
  readonly recovering: Host
  /** Starts the rest of the sync set. */
  readonly startAll: () => void
}

export const oldLogFaults = {
  oldLogFirst: firstBack('standby'),
  goodLogFirst: firstBack('master'),
  /** The old master comes back first. Just when its log is cut, the recovering master vanishes with the only copy. */
  goodLogCut: {
    weight: 0.05,
    strike: (stage, random) =>
      loseSyncSet(stage, random, ({ master, recovering, startAll }) => {
        const last = master.disk.entries.at(-1) ?? master.disk.base
        const isCut = () => !master.has(last.index, last.hash)
        stage.world.start(master.node)
        stage.once(isCut, 0.1, 2_000, () => {
          cutOff(stage, recovering, RECOVERS_WITHIN_MS)
          startAll()
        })
      }),
  },
} satisfies Record<string, Fault>

/** One node comes back a moment before the rest of the sync set. */
function firstBack(first: 'master' | 'standby'): Fault {
  return {
    weight: 0.1,
    strike: (stage, random) => {
      const laterMs = random.between(5, 400)
      return loseSyncSet(stage, random, (recovery) => {
        stage.world.start(recovery[first].node)
        stage.soon(laterMs, recovery.startAll)
      })
    },
  }
}

/** Calls `comeBack` when a node outside the sync set has begun to recover the cluster. */
function loseSyncSet(stage: Stage, random: Random, comeBack: (recovery: Recovery) => void): string | null {
  const { world, hosts } = stage
  const cast = masterAndStandby(stage, random)
  if (cast === null) return null
  const { master, standby } = cast
  const syncSet = syncSetOf(stage, master.cluster)
  if (syncSet.length === world.nodesOf(master.cluster).length) return null
  const copy = standby.disk.copy()
  const ageMs = random.between(100, 400)
  const outside = hosts.filter(({ node }) => !syncSet.includes(node)).map(({ node }) => [master.node, node] as const)
  cutAll(stage, outside, ageMs + 1)
  stage.soon(ageMs, () => {
    if (!mayBeOld(stage, standby)) return
    for (const node of syncSet) world.kill(node)
    standby.putBack(copy)
    const startAll = stage.during(RECOVERS_WITHIN_MS, () => {
      for (const node of syncSet) world.start(node)
    })
    const recovering = () => world.masterOf(master.cluster)
    stage.once(
      () => recovering() !== null,
      10,
      RECOVERS_WITHIN_MS,
      () => comeBack({ ...cast, recovering: recovering()!, startAll }),
    )
  })
  return `${syncSet.join(' ')} die in ${ageMs.toFixed(0)} ms, and ${standby.node} is put back to its current state`
}
