/** The policies that owners sign in a world (PO1). Whoever changes one decides when each node and arbiter learns of it. */

import type { ClusterId, UnixMs } from '@baton/shared/base/ids'
import { LAN_TIMEOUTS } from '@baton/shared/core/chain/consensus/timeouts'
import { firstPolicy, type NumberedPolicy } from '@baton/shared/formats/genesis/cluster-policy'
import type { ClusterPolicy } from '@baton/shared/formats/genesis/genesis'
import type { Host } from './host.ts'
import type { World } from './world.ts'

export class WorldPolicies {
  /** As the directory knows it. */
  readonly recoverAfterOf = new Map<ClusterId, number>()
  readonly #world: Pick<World, 'genesis' | 'hosts' | 'authorities'>
  readonly #signed = new Map<ClusterId, readonly NumberedPolicy[]>()

  constructor(world: Pick<World, 'genesis' | 'hosts' | 'authorities'>) {
    this.#world = world
  }

  /** All policies of a cluster, by number. */
  of(cluster: string): readonly NumberedPolicy[] {
    const { clusters } = this.#world.genesis
    // All clusters of a world begin with the same policy.
    return this.#signed.get(cluster as ClusterId) ?? [firstPolicy(clusters[0]!.policy)]
  }

  newest(cluster: string): NumberedPolicy {
    return this.of(cluster).at(-1)!
  }

  /** Nobody knows of it yet. */
  sign(cluster: string, values: Partial<ClusterPolicy>): NumberedPolicy {
    const before = this.newest(cluster)
    const sequence = before.sequence + 1
    const signed = { sequence, issuedAt: sequence as UnixMs, policy: { ...before.policy, ...values } }
    this.#signed.set(cluster as ClusterId, [...this.of(cluster), signed])
    return signed
  }

  numberAt(host: Host, cluster: string): number {
    return host.policies.get(cluster as ClusterId)?.sequence ?? 0
  }

  /** The notice is on the host's disk. */
  tell(host: Host, cluster: string, policy = this.newest(cluster)): void {
    if (policy.sequence <= this.numberAt(host, cluster)) return
    host.policies = new Map(host.policies).set(cluster as ClusterId, policy)
    if (!host.alive) return
    const policies = new Map([...host.state.config.policies, ...host.policies])
    host.feed({ kind: 'policies', policies, timeouts: LAN_TIMEOUTS })
  }

  /** Arbiter nodes without a majority record nothing. */
  tellArbiter(cluster: string, policy = this.newest(cluster)): void {
    this.recoverAfterOf.set(cluster as ClusterId, policy.policy.recoverAfterMs)
    this.#world.authorities.get(cluster as ClusterId)!.input({ kind: 'policy', ...policy, why: 'simulated' })
  }

  tellEverybody(cluster: string): void {
    this.tellArbiter(cluster)
    for (const host of this.#world.hosts.values()) this.tell(host, cluster)
  }
}
