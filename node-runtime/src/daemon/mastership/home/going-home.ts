/** EL9: brings the mastership back to its home site, with planned switchovers that this master asks its arbiter for. */

import { randomBytes } from 'node:crypto'
import type { SiteId } from '@baton/shared/base/ids'
import { homeSite } from '@baton/shared/core/mastership/home'
import type { NodeEvent } from '@baton/shared/core/node/io'
import { isLeading } from '@baton/shared/core/node/state'
import { newestSet, presentIn } from '@baton/shared/formats/members/member-list'
import type { Node } from '../../node.ts'
import type { Arbiter } from '../authority/arbiter.ts'
import { heirAt, obstacleOf } from './obstacle.ts'
import { firstSight, type Memory, type Sight, waitMs, wayHome } from './way-home.ts'

const LOOK_MS = 1_000

export function goHome(node: Node, arbiter: Pick<Arbiter, 'request'>): void {
  const going = new GoingHome(node, arbiter)
  node.on('event', (event) => going.observe(event))
  if (node.config.home !== null) node.job({ everyMs: LOOK_MS }, () => going.look())
}

export class GoingHome {
  readonly #node: Node
  readonly #arbiter: Pick<Arbiter, 'request'>
  #memory: Memory | null = null
  /** The last claim of this node was for a planned switch. */
  #planned = false
  /** The last home site without a node that was reported. */
  #empty: SiteId | null = null

  constructor(node: Node, arbiter: Pick<Arbiter, 'request'>) {
    this.#node = node
    this.#arbiter = arbiter
  }

  observe(event: NodeEvent): void {
    if (event.kind === 'claimSent') this.#planned = event.why === 'planned'
    if (event.kind !== 'promoted') return
    this.#memory = { ...(this.#memory ?? firstSight(this.#sight())), sentHere: this.#planned && !event.resumed }
  }

  look(): void {
    const { state, config, log } = this.#node
    const sight = this.#sight()
    const before = this.#memory ?? firstSight({ ...sight, heir: null })
    const { memory, goes } = wayHome(before, sight)
    this.#memory = memory
    if (before.heir === null && memory.heir !== null) this.#announce(memory)
    if (goes === null) return
    const why = `${config.cluster} goes home to site ${this.#home()}`
    log.info({ event: 'goes-home', to: goes }, `${why}: all is well, so ${goes} takes over in a planned switchover`)
    const id = randomBytes(16).toString('base64url')
    void this.#arbiter.request({ t: 'switchover', token: state().guard.token, id, to: goes, why })
  }

  /** A standby at home is ready from now on. */
  #announce(memory: Memory): void {
    const { config, log } = this.#node
    const { cluster, site, homeAfterMs } = config
    const minutes = Math.ceil(waitMs(memory, homeAfterMs) / 60_000)
    const sentence = memory.sentHere
      ? `${cluster} stays at site ${site}, where a planned switchover has put it, until a node at site ${this.#home()} was away`
      : `${cluster} goes home to site ${this.#home()} once all has been well for ${minutes} min`
    log.info({ event: 'home-ready', standby: memory.heir }, sentence)
  }

  #home(): SiteId | null {
    return homeSite(this.#node.config.home, this.#node.state().election.view?.members ?? [])
  }

  #sight(): Sight {
    const { config, clock, links, alerts } = this.#node
    const state = this.#node.state()
    const nodes = state.election.view?.members ?? []
    const home = this.#home()
    const there = new Set(nodes.flatMap(({ node, site }) => (site === home ? [node] : [])))
    if (home !== null && nodes.length > 0 && there.size === 0) this.#warn(home)
    const time = { now: clock.now(), wallClock: clock.wallNow() }
    const away = home !== null && home !== config.site && isLeading(state)
    return {
      ...time,
      afterMs: config.homeAfterMs,
      cluster: config.cluster,
      clusters: presentIn(newestSet(state.chain.members)).map(({ cluster }) => cluster),
      masters: new Map([...state.peers.masterships].map(([cluster, { node }]) => [cluster, node])),
      links: new Map(
        links()
          .open()
          .flatMap((link) => (there.has(link.node) ? [[link.node, link]] : [])),
      ),
      heir: away ? heirAt(state, home) : null,
      obstacle: away ? obstacleOf(state, alerts.reasons(), time) : null,
    }
  }

  #warn(home: SiteId): void {
    if (this.#empty === home) return
    this.#empty = home
    const { cluster } = this.#node.config
    const sentence = `[election] home = "${home}", but ${cluster} has no node at this site: its master stays where it is`
    this.#node.log.warn({ event: 'home-empty', home }, sentence)
  }
}
