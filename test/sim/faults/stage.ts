/** What faults act on: the world, the choice of nodes to hit, the faults so far and how to undo them. */
import type { Registry } from '@baton/shared/core/mastership/registry/types'
import type { Host } from '../../support/world/host.ts'
import type { Random } from '../../support/world/random.ts'
import type { World } from '../../support/world/world.ts'

export interface Fault {
  /** Average strikes per virtual second when the kind is drawn, before the seed's own factor. */
  readonly weight: number
  /** Causes the fault and schedules its end. Returns null when the fault does not apply now. */
  readonly strike: (stage: Stage, random: Random) => string | null
}

export class Stage {
  readonly world: World
  /** Every strike with its time, in order. */
  readonly story: string[]
  readonly strikes = new Map<string, number>()
  /** Backups of registries, by cluster. */
  readonly backups = new Map<string, Registry>()
  readonly #downMax: number
  readonly #forgetful = new Set<string>()
  /** Undoes the faults that still last. */
  readonly #undo = new Set<() => void>()
  #over = false

  /** At most `downMax` hosts are dead or frozen at once. */
  constructor(world: World, downMax: number, story: string[] = []) {
    this.world = world
    this.story = story
    this.#downMax = downMax
  }

  get hosts(): readonly Host[] {
    return [...this.world.hosts.values()]
  }

  get over(): boolean {
    return this.#over
  }

  told(kind: string, what: string): void {
    this.strikes.set(kind, (this.strikes.get(kind) ?? 0) + 1)
    this.story.push(`${this.world.now.toFixed(1)} ${kind}: ${what}`)
  }

  /** Hits masters and standbys more often than other nodes. */
  victim(random: Random): Host {
    const host = random.pick(this.hosts)
    const { registry } = this.world.authorities.get(host.cluster)!.state
    if (registry.status !== 'founded' || random.chance(0.3)) return host
    return this.world.host(random.chance(0.5) ? registry.master : random.pick(registry.syncSet))
  }

  /** Mostly a node of the same cluster. Null when there is no other node. */
  peerOf(host: Host, random: Random): Host | null {
    const own = this.hosts.filter((other) => other !== host && other.cluster === host.cluster)
    const all = this.hosts.filter((other) => other !== host)
    const among = own.length > 0 && random.chance(0.7) ? own : all
    return among.length === 0 ? null : random.pick(among)
  }

  mayFail(host: Host): boolean {
    const down = this.hosts.filter((other) => !other.alive || other.frozen)
    return host.alive && !host.frozen && down.length < this.#downMax
  }

  /**
   * Acknowledged transactions are kept while at most f voters lie or have lost their memory. Returns true when this
   * cluster may lose its memory, for the rest of the run.
   */
  mayForget(cluster: string): boolean {
    if (this.#forgetful.has(cluster)) return true
    const liars = new Set(this.hosts.filter(({ traitor }) => traitor).map((host) => host.cluster as string))
    if (liars.has(cluster) || !this.world.members.tolerate([...liars, ...this.#forgetful, cluster])) return false
    this.#forgetful.add(cluster)
    return true
  }

  /** The same bound for lying clusters: returns true when this cluster may lie for the rest of the run, because no node of it is faulty yet. */
  mayLie(cluster: string): boolean {
    const faulty = new Set(this.#forgetful)
    for (const host of this.hosts) if (host.traitor || host.miscounts) faulty.add(host.cluster)
    return !faulty.has(cluster) && this.world.members.tolerate([...faulty, cluster])
  }

  /** Kills the process and starts it again after `forMs`. */
  kill(host: Host, forMs: number): void {
    this.world.kill(host.node)
    this.during(forMs, () => this.world.start(host.node))
  }

  /** Runs `undo` after `ms`, or when the faults end, whichever comes first. The returned function runs it earlier. */
  during(ms: number, undo: () => void): () => void {
    const once = () => {
      if (this.#undo.delete(once)) undo()
    }
    this.#undo.add(once)
    this.world.after(ms, once)
    return once
  }

  /** Runs `act` after `ms`, unless the faults have ended by then. */
  soon(ms: number, act: () => void): void {
    this.world.after(ms, () => {
      if (!this.#over) act()
    })
  }

  /** Runs `act` as soon as `holds` is true, checked every `everyMs`. Gives up after `withinMs`. */
  once(holds: () => boolean, everyMs: number, withinMs: number, act: () => void): void {
    if (withinMs <= 0 || this.#over) return
    if (holds()) act()
    else this.world.after(everyMs, () => this.once(holds, everyMs, withinMs - everyMs, act))
  }

  /** Stops all further faults and undoes those that still last. */
  end(): void {
    this.#over = true
    for (const undo of [...this.#undo]) undo()
  }
}
