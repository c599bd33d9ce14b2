/** SP4, EL9: each process measures its speed, and runs the `PlannedMoves` of the core. A world has no alerts, so its masters go home in more situations than those of a daemon. */

import type { Ms, UnixMs } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { PlannedMoves } from '@baton/shared/core/node/moves/planned-moves'
import type { Edge } from './edge.ts'
import type { Host } from './host.ts'
import type { Links } from './links.ts'
import type { World } from './world.ts'

interface Process {
  readonly life: number
  readonly moves: PlannedMoves
  /** How many events of the host it has seen. */
  observed: number
}

export class WorldMoves {
  /** How long a master waits. Null: no master goes home. */
  homeAfterMs: Ms | null = null
  /** Nodes whose engines miss blocks. */
  readonly missingBlocks = new Set<string>()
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

  /** From now on, every host measures its speed and looks. */
  measure(): void {
    const world = this.#world
    for (const host of world.hosts.values()) {
      const roundTrips = this.#links.peersOf(host).map((peer) => [peer.node, roundTripMs(host, peer)] as const)
      const { diskMs, processorMs } = host.slowness
      const missedBlocks = this.missingBlocks.has(host.node) ? LIMITS.missedBlocks : 0
      const figures = { diskMs: diskMs + 1, processorMs, roundTripsMs: new Map(roundTrips), missedBlocks }
      host.feed({ kind: 'measured', ...figures, lateMs: host.slowness.processorMs }, () => this.look(host))
    }
    world.after(LIMITS.measureEveryMs, () => this.measure())
  }

  look(host: Host): void {
    const afterMs = this.homeAfterMs ?? (Number.POSITIVE_INFINITY as Ms)
    if (!host.alive || host.frozen) return
    const { homecomings } = this.#world.watch
    const process = this.#process(host, afterMs)
    for (const { event } of host.events.slice(process.observed)) process.moves.observe(event)
    process.observed = host.events.length
    homecomings.looks(host)
    for (const step of process.moves.look()) {
      if (step.kind === 'goes-home') homecomings.asks(host, afterMs)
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

  #process(host: Host, homeAfterMs: Ms): Process {
    const known = this.#processes.get(host)
    if (known?.life === host.life) return known
    const { cluster, site, clock, life } = host
    const { founder } = this.#world.clusters.find((one) => one.cluster === cluster)!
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
    const process = { life, moves, observed: host.events.length }
    this.#processes.set(host, process)
    return process
  }
}

function roundTripMs(a: Host, b: Host): number {
  return 1 + 2 * (a.slowness.linkMs + b.slowness.linkMs) + (a.slowness.processorMs + b.slowness.processorMs) / 4
}
