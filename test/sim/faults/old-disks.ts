/**
 * Replaces disks by an older copy: a snapshot of the machine, or a backup. Disks of lying clusters are excluded: their
 * nodes do not ask others whether the disk is old, and would harm only their own cluster. So are disks with wrong results: their nodes execute the chain
 * again later, and until then differ from the others.
 */
import type { MemoryDisk } from '../../support/memory-store.ts'
import type { Host } from '../../support/world/host.ts'
import type { Random } from '../../support/world/random.ts'
import { masterAndStandby } from './cast.ts'
import { mayForget } from './disks.ts'
import { cutAll } from './links.ts'
import { orderAgainstMaster } from './operators.ts'
import type { Fault, Stage } from './stage.ts'

export function mayBeOld(stage: Stage, host: Host): boolean {
  return !host.traitor && !host.hasMiscounted && mayForget(stage, host)
}

/** Restarts the host at once, on `copy`. */
export function restartOn({ world }: Stage, host: Host, copy: MemoryDisk): void {
  world.kill(host.node)
  host.putBack(copy)
  world.start(host.node)
}

export const oldDiskFaults = {
  putBack: {
    weight: 0.3,
    strike: (stage, random) => {
      const host = stage.victim(random)
      const copy = host.disk.copy()
      const ageMs = random.pick([5, 50, 500, 3_000]) * random.between(0.5, 1.5)
      stage.soon(ageMs, () => {
        if (!mayBeOld(stage, host)) return
        if (host.alive) stage.world.kill(host.node)
        host.putBack(copy)
        stage.during(random.between(0, 500), () => stage.world.start(host.node))
      })
      return `${host.node}, to its current state, in ${ageMs.toFixed(0)} ms`
    },
  },
  /** The master continues from the old disk: its standby still runs, and no node can take over. */
  putBackAlone: {
    weight: 0.3,
    strike: (stage, random) => {
      const cast = masterAndStandby(stage, random)
      if (cast === null) return null
      const { master } = cast
      const copy = master.disk.copy()
      const ageMs = random.between(10, 400)
      stage.soon(ageMs, () => {
        if (!mayBeOld(stage, master) || stage.world.masterOf(master.cluster) !== master) return
        const nodes = stage.world.nodesOf(master.cluster).map(({ node }) => node)
        for (const node of nodes) stage.world.cutEdgeAndCarriers(node)
        restartOn(stage, master, copy)
        stage.during(random.between(200, 2_000), () => {
          for (const node of nodes) stage.world.mendEdge(node)
        })
      })
      return `${master.node}, to its current state, in ${ageMs.toFixed(0)} ms, cut off from the control plane`
    },
  },
} satisfies Record<string, Fault>

export const oldStandbyFaults = {
  putBackOrdered: {
    weight: 0.3,
    strike: (stage, random) => putBackOrdered(stage, random, 200, () => {}),
  },
  /** The link to the old master, which alone has the last entries, closes for a moment just when the standby is granted. */
  putBackOrderedCut: {
    weight: 0.15,
    strike: (stage, random) => {
      const cutMs = random.between(5, 100)
      const what = putBackOrdered(stage, random, 15, (master, standby) => {
        const isGranted = () => stage.world.authorities.get(master.cluster)!.grants.at(-1)?.node === standby.node
        stage.once(isGranted, 1, 1_000, () => cutAll(stage, [[master.node, standby.node]], cutMs))
      })
      return what === null ? null : `${what}; their link is cut for ${cutMs.toFixed(0)} ms at the grant`
    },
  },
} satisfies Record<string, Fault>

/** The standby comes back on a stale disk, and within `withinMs`, before it has caught up, an order says that it should take over. */
function putBackOrdered(
  stage: Stage,
  random: Random,
  withinMs: number,
  ordered: (master: Host, standby: Host) => void,
): string | null {
  const cast = masterAndStandby(stage, random)
  if (cast === null) return null
  const { master, standby } = cast
  const copy = standby.disk.copy()
  const ageMs = random.between(50, 2_000)
  const orderedMs = random.between(0, withinMs)
  stage.soon(ageMs, () => {
    if (!mayBeOld(stage, standby) || stage.world.masterOf(master.cluster) !== master) return
    restartOn(stage, standby, copy)
    stage.soon(orderedMs, () => {
      orderAgainstMaster(stage, master.cluster)
      ordered(master, standby)
    })
  })
  return `${standby.node}, to its current state, in ${ageMs.toFixed(0)} ms, and an order against ${master.node}`
}

/**
 * Breaks the assumption on purpose: only the other clusters can tell the member what it has signed. They know nothing of an engine, and may not have
 * seen an act if they fail too. So this must be the only fault.
 */
export const oldMemberFaults = {
  putBackMember: {
    weight: 0.3,
    strike: (stage, random) => {
      const { cluster } = stage.victim(random)
      const hosts = stage.world.nodesOf(cluster)
      if ((stage.world.engines ?? stage.world.programs) !== null) return null
      if (hosts.some((host) => !host.alive || host.miscounts) || !stage.mayForget(cluster)) return null
      const copies = hosts.map((host) => [host, host.disk.copy()] as const)
      const ageMs = random.between(10, 400)
      stage.soon(ageMs, () => {
        for (const { node } of hosts) stage.world.kill(node)
        for (const [host, copy] of copies) host.putBack(copy)
        stage.world.watch.forgets(cluster)
        for (const { node } of hosts) stage.world.start(node)
      })
      return `all of ${cluster}, to their current state, in ${ageMs.toFixed(0)} ms`
    },
  },
} satisfies Record<string, Fault>
