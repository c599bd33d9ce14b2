/** Disks that are emptied, damaged, full or slow, or fail to sync. */
import { type ClusterId, compareTokens, type NodeId } from '@baton/shared/ids'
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
      if (!mayBeOld(stage, host)) return null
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

/**
 * A disk of the sync set may be lost while another electable node of its cluster keeps what is held. A disk outside the
 * sync set may be lost while any node has a log. Losing every disk of a cluster is a separate fault (`lost-disks.ts`).
 * A network of one cluster whose registry is being restored is excluded: the restored registry does not know the
 * current sync set, and no other cluster has heard the cluster's votes (RG6), so only an operator could help.
 */
export function mayForget(stage: Stage, host: Host): boolean {
  if (host.alive && !stage.mayFail(host)) return false
  const { registry } = stage.world.authorities.get(host.cluster)!.state
  if (registry.status !== 'founded') return false
  const unsure = registry.frozen !== null || registry.restore !== null
  if (unsure && stage.world.genesis.clusters.length === 1) return false
  const remembers = (node: NodeId) => node !== host.node && stage.world.host(node).remembers
  const sets = syncSets(stage, host.cluster).filter((syncSet) => syncSet.includes(host.node))
  if (sets.length > 0 || isPending(stage, host)) return [registry.syncSet, ...sets].every((set) => set.some(remembers))
  return stage.world.nodesOf(host.cluster).some(({ node }) => remembers(node))
}

/**
 * The recorded sync set, the newest one on a disk, because the registry may have been put back, and those that masters have asked for. Each may be the one that
 * counts from now on.
 */
function syncSets({ world }: Stage, cluster: ClusterId): readonly (readonly NodeId[])[] {
  const { registry } = world.authorities.get(cluster)!.state
  const recorded = registry.status === 'founded' ? [registry.syncSet] : []
  const hosts = world.nodesOf(cluster)
  const [newest] = hosts
    .flatMap(({ disk }) => disk.required ?? [])
    .sort((a, b) => compareTokens(b.token, a.token) || b.version - a.version)
  const asked = hosts.flatMap(({ state }) => {
    const { role } = state.guard
    return role.kind === 'leading' && role.reshaping?.kind === 'asked' ? [role.reshaping.syncSet] : []
  })
  return [...recorded, ...(newest === undefined ? [] : [newest.syncSet]), ...asked]
}

/** RG2: other clusters reveal that an intact log is old. A network of one cluster cannot ask anyone. */
export function mayBeOld(stage: Stage, host: Host): boolean {
  return stage.world.genesis.clusters.length > 1 && mayForget(stage, host)
}

function isPending(stage: Stage, { cluster, node }: Host): boolean {
  return stage.world.nodesOf(cluster).some(({ disk, state }) => {
    const role = state.guard.role
    const inMemory = role.kind === 'leading' && role.required.pending.includes(node)
    return inMemory || (disk.required?.pending.includes(node) ?? false)
  })
}
