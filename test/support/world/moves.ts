/** SP4, PL1, EL9: each process measures, and runs the `PlannedMoves` of the core. A world has no alerts, so its masters go home in more situations than those of a daemon. */

import type { Ms, UnixMs } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { PlannedMoves } from '@baton/shared/core/node/moves/planned-moves'
import type { NodeEngine } from '@baton/shared/formats/engine-report'
import type { Edge } from './edge.ts'
import { Gauges } from './gauges.ts'
import type { Host } from './host.ts'
import type { Links } from './links.ts'
import type { World } from './world.ts'

interface Process {
  readonly life: number
  readonly moves: PlannedMoves
  readonly gauges: Gauges
  /** How many events of the host it has seen. */
  observed: number
}

export class WorldMoves {
  /** How long a master waits. Null: no master goes home. */
  homeAfterMs: Ms | null = null
  /** What the engine of a host and those of its cluster report to it. */
  enginesOf: (host: Host) => readonly NodeEngine[] = () => []
  readonly #world: World
  readonly #links: Links
  readonly #edge: Edge
  readonly #processes = new Map<Host, Process>()
  #requests = 0

  constructor(world: World, links: Links, edge: Edge) {
    this.#world = world
    this.#links = links
    this.#edge = edge
  }

  /** From now on, every host measures and looks. */
  measure(): void {
    const world = this.#world
    for (const host of world.hosts.values()) {
      if (host.alive && !host.frozen) host.feed(this.#process(host).gauges.read(), () => this.look(host))
    }
    world.after(LIMITS.measureEveryMs, () => this.measure())
  }

  look(host: Host): void {
    if (!host.alive || host.frozen) return
    const { homecomings } = this.#world.watch
    const process = this.#process(host)
    for (const { event } of host.events.slice(process.observed)) process.moves.observe(event)
    process.observed = host.events.length
    homecomings.looks(host)
    for (const step of process.moves.look()) {
      if (step.kind === 'goes-home') homecomings.asks(host, this.homeAfterMs!)
      else if (step.kind !== 'gives-way') continue
      const id = `home-${++this.#requests}`
      const { token } = host.state.guard
      this.#edge.request(host, {
        t: 'switchover',
        token,
        id,
        to: step.to,
        why: step.kind === 'gives-way' ? step.why : 'it goes home',
      })
    }
  }

  #process(host: Host): Process {
    const known = this.#processes.get(host)
    if (known?.life === host.life) return known
    const { cluster, site, clock, life } = host
    const { founder } = this.#world.clusters.find((one) => one.cluster === cluster)!
    const homeAfterMs = this.homeAfterMs ?? (Number.POSITIVE_INFINITY as Ms)
    const gauges = new Gauges(host, this.#links, () => this.enginesOf(host))
    const moves = new PlannedMoves(
      { cluster, site, home: { founder }, homeAfterMs },
      {
        state: () => host.state,
        now: () => clock.now(),
        wallClock: () => clock.wall() as UnixMs,
        links: () => this.#links.peersOf(host).map(({ node }) => [node, this.#links.linkOf(host, node)!]),
        blockingAlert: () => null,
        isFull: () => false,
      },
    )
    const process = { life, moves, gauges, observed: host.events.length }
    this.#processes.set(host, process)
    return process
  }
}
