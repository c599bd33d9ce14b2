/** EL9: each process runs the `Homing` of the core. A world has no alerts, so its masters go home in more situations than those of a daemon. */

import type { Ms, UnixMs } from '@baton/shared/base/ids'
import { Homing } from '@baton/shared/core/node/home/homing'
import type { Edge } from './edge.ts'
import type { Host } from './host.ts'
import type { Links } from './links.ts'
import type { World } from './world.ts'

interface Process {
  readonly life: number
  readonly homing: Homing
  /** How many events of the host it has seen. */
  observed: number
}

export class WorldHoming {
  /** How long a master waits. Null: no master goes home. */
  afterMs: Ms | null = null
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

  look(host: Host): void {
    const { afterMs } = this
    if (afterMs === null || !host.alive || host.frozen) return
    const { homecomings } = this.#world.watch
    const process = this.#process(host, afterMs)
    for (const { event } of host.events.slice(process.observed)) process.homing.observe(event)
    process.observed = host.events.length
    homecomings.looks(host)
    for (const step of process.homing.look()) {
      if (step.kind !== 'goes-home') continue
      homecomings.asks(host, afterMs)
      const id = `home-${++this.#requests}`
      const { token } = host.state.guard
      this.#edge.request(host, { t: 'switchover', token, id, to: step.to, why: 'it goes home' })
    }
  }

  #process(host: Host, homeAfterMs: Ms): Process {
    const known = this.#processes.get(host)
    if (known?.life === host.life) return known
    const { cluster, site, clock, life } = host
    const { founder } = this.#world.clusters.find((one) => one.cluster === cluster)!
    const homing = new Homing(
      { cluster, site, home: { founder }, homeAfterMs },
      {
        state: () => host.state,
        now: () => clock.now(),
        wallClock: () => clock.wall() as UnixMs,
        links: () => this.#links.peersOf(host).map(({ node }) => [node, this.#links.linkOf(host, node)!]),
        blockingAlert: () => null,
      },
    )
    const process = { life, homing, observed: host.events.length }
    this.#processes.set(host, process)
    return process
  }
}
