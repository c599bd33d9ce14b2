/** Actions of operators: orders against a node, lifted bars, pauses (RG9, RG10). */

import type { ClusterId, NodeId, UnixMs } from '@baton/shared/base/ids'
import type { Registry } from '@baton/shared/core/mastership/registry/types'
import type { WorldAuthority } from '../../support/world/authority.ts'
import { advisedFence, fenceDeadHosts } from '../../support/world/fencing.ts'
import { isFrozen } from '../../support/world/invariants/scene.ts'
import type { Random } from '../../support/world/random.ts'
import type { Fault, Stage } from './stage.ts'

/** Returns the master against which the order is active, or null if the cluster has none. */
export function orderAgainstMaster(stage: Stage, cluster: ClusterId): NodeId | null {
  const authority = stage.world.authorities.get(cluster)!
  const { registry } = authority.state
  if (registry.status !== 'founded') return null
  const { master } = registry
  const id = `threshold-${stage.story.length}`
  authority.input({ kind: 'order', id, node: master, cause: 'threshold', why: 'as the directory would' })
  return master
}

export const fencingFaults = {
  /** RG2: lets a cluster that signs for an engine recover. It then signs nothing until it is told its place (SG3), so the word need not be true. */
  confirmFenced: {
    weight: 0.2,
    strike: (stage, random) => {
      const { cluster } = stage.victim(random)
      if ((stage.world.engines ?? stage.world.programs) === null || stage.world.masterOf(cluster) !== null) return null
      fenceDeadHosts(stage.world, stage.world.authorities.get(cluster)!)
      return cluster
    },
  },
} satisfies Record<string, Fault>

export const signerFaults = {
  /** SG3: an operator lets another signer use the validator's key for some heights, and stops it again. */
  otherSigner: {
    weight: 0.2,
    strike: (stage, random) => {
      const { cluster } = stage.victim(random)
      const height = stage.world.engines?.signElsewhere?.(cluster, random.between(0, 50))
      return height === undefined ? null : `for ${cluster}, up to height ${height}`
    },
  },
} satisfies Record<string, Fault>

export const operatorFaults = {
  order: {
    weight: 0.15,
    strike: (stage, random) => {
      const host = stage.victim(random)
      const authority = stage.world.authorities.get(host.cluster)!
      authority.operate({ act: 'order', id: `order-${stage.story.length}`, node: host.node })
      if (random.chance(0.5)) {
        stage.during(random.between(100, 6_000), () => authority.operate({ act: 'clear', node: host.node }))
      }
      return `against ${host.node}`
    },
  },
  threshold: {
    weight: 0.15,
    strike: (stage, random) => {
      const master = orderAgainstMaster(stage, stage.victim(random).cluster)
      return master === null ? null : `against ${master}`
    },
  },
  pauseElections: {
    weight: 0.1,
    strike: (stage, random) => {
      const authority = random.pick([...stage.world.authorities.values()])
      const until = (authority.clock.wall() + random.between(200, 8_000)) as UnixMs
      authority.operate({ act: 'pause', until })
      stage.during(random.between(200, 8_000), () => authority.operate({ act: 'resume' }))
      return authority.cluster
    },
  },
  restore: {
    weight: 0.06,
    strike: (stage, random) => {
      const authority = random.pick([...stage.world.authorities.values()])
      const backup = authority.backup()
      const atFounding = stage.backups.get(authority.cluster)
      stage.backups.set(authority.cluster, backup)
      if (atFounding === undefined) return `a backup of ${authority.cluster}`
      if (!restoreFrom(stage, authority, atFounding, random)) return null
      return `the registry of ${authority.cluster} from an earlier time`
    },
  },
} satisfies Record<string, Fault>

/** RG8: restores the registry from `backup`. Returns false when the cluster has no such storage (MJ1). */
export function restoreFrom(stage: Stage, authority: WorldAuthority, backup: Registry, random: Random): boolean {
  if (authority.arbiter === 'majority') return false
  authority.restore(backup)
  fenceLater(stage, authority, random)
  return true
}

/** RG13: after a while, the operator of a registry that is still frozen follows its advice. */
export function fenceLater({ world }: Stage, authority: WorldAuthority, random: Random): void {
  const look = () => {
    if (!isFrozen(authority.state.registry)) return
    const action = advisedFence(world, authority)
    if (action !== null) authority.operate(action)
    world.after(4_000, look)
  }
  world.after(random.pick([4_000, 20_000]), look)
}
