/** An owner revokes the key of a node and later certifies another one (ID8). When each party learns of it is drawn. */
import type { Host } from '../../support/world/host.ts'
import type { Fault, Stage } from './stage.ts'

export const revocationFaults = {
  revoke: {
    weight: 0.15,
    strike: (stage, random) => {
      const host = stage.victim(random)
      if (!mayRevoke(stage, host)) return null
      const revocation = new Revocation(stage, host)
      // Every node passes the notice on, so the authority may be the last to learn of it.
      stage.world.after(random.between(0, 3_000), () => revocation.reachesAuthority())
      for (const other of stage.hosts) stage.world.after(random.between(0, 3_000), () => revocation.reaches(other))
      stage.during(random.between(3_000, 15_000), () => revocation.end())
      return host.node
    },
  },
} satisfies Record<string, Fault>

export const successorFaults = {
  /** The master dies just after all nodes but its standby have learned that the key of that standby is revoked. */
  revokeSuccessor: {
    weight: 0.1,
    strike: (stage, random) => {
      const { world } = stage
      const master = world.masterOf(random.pick(world.clusters).cluster)
      const role = master?.state.guard.role
      if (!master || role?.kind !== 'leading' || !stage.mayFail(master)) return null
      const standby = role.required.syncSet.find((node) => node !== master.node)
      if (standby === undefined || !mayRevoke(stage, world.host(standby))) return null
      const revocation = new Revocation(stage, world.host(standby))
      for (const other of stage.hosts) if (other.node !== standby) revocation.reaches(other)
      stage.kill(master, random.between(500, 1_500))
      world.after(random.between(0, 3_000), () => revocation.reachesAuthority())
      stage.during(random.between(3_000, 6_000), () => revocation.end())
      return `${standby}, with the death of ${master.node}`
    },
  },
} satisfies Record<string, Fault>

function mayRevoke({ world, hosts }: Stage, host: Host): boolean {
  const authority = world.authorities.get(host.cluster)!
  // MJ1: arbiter nodes are fixed with the cluster, and how a revocation ends the vote of one is not defined.
  if (authority.arbiter === 'majority') return false
  // One at a time: an owner that revokes all its nodes has no cluster.
  return authority.revoked.size === 0 && !hosts.some(({ revoked }) => revoked.has(host.node))
}

class Revocation {
  readonly #stage: Stage
  readonly #host: Host
  readonly #knowing = new Set<Host>()
  #over = false

  constructor(stage: Stage, host: Host) {
    this.#stage = stage
    this.#host = host
  }

  reachesAuthority(): void {
    if (!this.#over) this.#stage.world.authorities.get(this.#host.cluster)!.revoke(this.#host.node)
  }

  /** The notice is on this node's disk. */
  reaches(other: Host): void {
    if (this.#over) return
    this.#knowing.add(other)
    this.#stage.world.membership.setRevoked(other, [...other.revoked, this.#host.node])
  }

  /** The owner has certified another key. */
  end(): void {
    const { world } = this.#stage
    this.#over = true
    for (const other of this.#knowing) {
      world.membership.setRevoked(
        other,
        [...other.revoked].filter((node) => node !== this.#host.node),
      )
    }
    world.authorities.get(this.#host.cluster)!.revoked.delete(this.#host.node)
    world.reconnect(this.#host.node)
  }
}
