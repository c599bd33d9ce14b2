/** What a script does to one cluster of a world, and what it demands of it. */
import type { ClusterId } from '@baton/shared/base/ids'
import type { FoundedRegistry } from '@baton/shared/core/mastership/registry/types'
import type { EdgeAuthority } from '../../support/world/authority.ts'
import type { Host } from '../../support/world/host.ts'
import type { Random } from '../../support/world/random.ts'
import type { World } from '../../support/world/world.ts'
import type { Stage } from '../faults/stage.ts'

const WITHIN_MS = 45_000
const LOOK_MS = 50

/** Ends a script. The message is the demand that was not met, if any. */
export class Ended extends Error {}

export class Play {
  readonly stage: Stage
  readonly world: World
  readonly random: Random
  readonly cluster: ClusterId
  /** Without those that are lost for good. */
  hosts: readonly Host[]
  /** The manual leaves the next restore to an operator. */
  needsOperator = false
  readonly #broke: () => boolean

  constructor(stage: Stage, random: Random, broke: () => boolean, cluster: ClusterId) {
    this.cluster = cluster
    this.stage = stage
    this.world = stage.world
    this.random = random
    this.hosts = stage.world.nodesOf(cluster)
    this.#broke = broke
  }

  get deciding(): EdgeAuthority {
    return this.world.authorities.get(this.cluster) as EdgeAuthority
  }

  get registry(): FoundedRegistry {
    return this.deciding.state.registry as FoundedRegistry
  }

  get master(): Host {
    return this.world.host(this.registry.master)
  }

  /** Any other node, if the master is alone in its sync set. */
  get standby(): Host {
    const others = this.hosts.filter((host) => host !== this.master)
    return others.find(({ node }) => this.registry.syncSet.includes(node)) ?? others[0]!
  }

  /** RG5: to vote. */
  get nodesNeeded(): number {
    return this.registry.policy.durability === 'required' ? 2 : 1
  }

  /** False if `done` has not come true in time. */
  run(ms: number, done = () => false): boolean {
    for (let left = ms; left > 0 && !done() && !this.#broke(); left -= LOOK_MS) this.world.run(Math.min(left, LOOK_MS))
    if (this.#broke()) throw new Ended()
    return done()
  }

  demand(what: string, holds: () => boolean, withinMs = WITHIN_MS): void {
    if (!this.run(withinMs, holds)) throw new Ended(what)
  }

  forbid(rule: string, forMs: number, happens: () => boolean): void {
    if (this.run(forMs, happens)) throw new Ended(rule)
  }

  demandVote(what: string, withinMs = WITHIN_MS): void {
    const { world } = this
    const [since, signed] = [world.now, world.submit(this.master.node, 'demanded')]
    const isDone = () => {
      world.resubmit(signed)
      return world.acknowledged.has(signed.id) && world.watch.votedAt.get(this.cluster)! > since
    }
    this.demand(what, isDone, withinMs)
  }

  /** A master of the present generation leads, and has standbys that are current. */
  isWhole(): boolean {
    const { syncSet, recovery, generation, lastGrant, policy, orders } = this.registry
    const isCurrent = ({ alive, state: { log, election } }: Host) =>
      alive &&
      log.resync === null &&
      election.log.restarted === undefined &&
      election.own?.token.epoch === lastGrant.epoch
    const { role } = this.master.state.guard
    const isFull = syncSet.length >= Math.min(policy.syncReplicas + 1, this.hosts.length)
    const leads =
      role.kind === 'leading' && `${role.required.syncSet}` === `${syncSet}` && lastGrant.generation === generation
    return (
      leads &&
      role.reshaping === null &&
      isFull &&
      recovery === null &&
      orders.length === 0 &&
      [...this.hosts, ...syncSet.map((node) => this.world.host(node))].every(isCurrent)
    )
  }

  /** The address now leads there, and the old connections close. */
  point(to: EdgeAuthority, hosts = this.hosts): void {
    for (const host of hosts.filter(({ address }) => address !== to)) {
      host.address = to
      this.world.reconnect(host.node)
    }
  }

  stopAllBut(kept: EdgeAuthority): void {
    for (const plane of kept.living) if (plane !== kept) plane.stop()
  }

  kill(hosts = this.hosts): void {
    for (const { node } of hosts) this.world.kill(node)
  }

  start(hosts = this.hosts): void {
    for (const { node } of hosts) this.world.start(node)
  }

  /** Runs until the event in which one of these nodes promises anew, for at most three seconds. */
  awaitPromise(hosts = this.hosts): void {
    const before = hosts.map(({ state }) => state.restart.promised)
    this.world.run(3_000, () => hosts.some(({ state }, at) => state.restart.promised !== before[at]))
  }
}
