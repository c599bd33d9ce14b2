/**
 * When a master that delivers asks the planner for a switchover (PL3): its disk is full (LM7), or else it is away from home (EL9).
 * Follows the events of one process, and says what to do at each look.
 */

import { pauseAfter } from '../../../base/backoff.ts'
import type { ClusterId, Instant, Ms, NodeId, SiteId, UnixMs } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import type { DatedMoment } from '../../../base/step.ts'
import { newestSet, presentIn } from '../../../formats/members/member-list.ts'
import { hasFailedTrial, waitOf } from '../../../formats/node-errors.ts'
import { type Home, homeSite } from '../../mastership/home.ts'
import { isUnfit } from '../../mastership/placement/single-move.ts'
import type { NodeEvent } from '../io.ts'
import { switchesWithin } from '../peers/fitness.ts'
import { countsAsSlow } from '../peers/speed.ts'
import { isLeading, type NodeState } from '../state.ts'
import { findHeir, findObstacle, foreseenRefusal } from './obstacle.ts'
import { beginMemory, type HomeMemory, type HomeView, waitMs, wayHome } from './way-home.ts'

export interface MovesConfig {
  readonly cluster: ClusterId
  readonly site: SiteId
  readonly home: Home | null
  readonly homeAfterMs: Ms
}

/** What the process reads of its node. */
export interface MovesSources {
  readonly state: () => NodeState
  readonly now: () => Instant
  readonly wallClock: () => UnixMs
  /** The open links. Each is the same object until it closes. */
  readonly links: () => Iterable<readonly [NodeId, object]>
  /** The code of an active alert that keeps a master where it is. */
  readonly blockingAlert: () => string | null
  /** LM7: whether this node or a peer takes no new transactions. */
  readonly isFull: (node: NodeId) => boolean
}

export type MoveStep =
  HomeStep | { readonly kind: 'gives-way'; readonly to: NodeId; readonly why: string; readonly isRepeat: boolean }

type HomeStep = { readonly home: SiteId } & (
  | { readonly kind: 'home-empty' }
  /** A standby at home is ready from now on. `waitMs` is null if the master stays, because a planned switchover has put it here. */
  | { readonly kind: 'home-ready'; readonly standby: NodeId; readonly waitMs: number | null }
  /** The master asks its arbiter for a planned switchover. */
  | { readonly kind: 'goes-home'; readonly to: NodeId }
)

/** The arbiter may refuse for up to an hour (EL8), and logs each refusal. */
const ASK_AGAIN = { firstMs: 5_000, mostMs: 30_000 }

export class PlannedMoves {
  readonly #config: MovesConfig
  readonly #sources: MovesSources
  #memory: HomeMemory | null = null
  /** The last claim of this node was for a planned switch. */
  #isClaimPlanned = false
  /** The last home site without a node that was reported. */
  #emptySite: SiteId | null = null
  /** The requests to give way, while the reason lasts. */
  #asked: { readonly at: Instant; readonly times: number } | null = null

  constructor(config: MovesConfig, sources: MovesSources) {
    this.#config = config
    this.#sources = sources
  }

  observe(event: NodeEvent): void {
    if (event.kind === 'claimSent') this.#isClaimPlanned = event.why === 'planned'
    if (event.kind !== 'promoted') return
    this.#memory = { ...(this.#memory ?? beginMemory(this.#view())), sentHere: this.#isClaimPlanned && !event.resumed }
  }

  look(): readonly MoveStep[] {
    const givesWay = this.#giveWay()
    return [...givesWay, ...this.#goHome().filter(({ kind }) => kind !== 'goes-home' || givesWay.length === 0)]
  }

  #giveWay(): readonly MoveStep[] {
    const { state: read, now: clock, wallClock, isFull } = this.#sources
    const [state, moment] = [read(), { now: clock(), wallClock: wallClock() }]
    const wish = isLeading(state) ? wishToLeave(state, isFull, moment) : null
    const asked = this.#asked
    if (wish === null) this.#asked = null
    if (wish?.to == null || foreseenRefusal(state, moment.wallClock) !== null) return []
    if (asked !== null && moment.now - asked.at < pauseAfter(asked.times, ASK_AGAIN)) return []
    this.#asked = { at: moment.now, times: (asked?.times ?? 0) + 1 }
    return [{ kind: 'gives-way', to: wish.to, why: wish.why, isRepeat: asked !== null }]
  }

  #goHome(): readonly HomeStep[] {
    const view = this.#view()
    const before = this.#memory ?? beginMemory({ ...view, heir: null })
    const { memory, goes } = wayHome(before, view)
    this.#memory = memory
    const { home, isEmpty } = view
    if (home === null) return []
    const steps: HomeStep[] = []
    if (isEmpty && this.#emptySite !== home) {
      this.#emptySite = home
      steps.push({ kind: 'home-empty', home })
    }
    if (before.heir === null && memory.heir !== null) {
      const wait = memory.sentHere ? null : waitMs(view)
      steps.push({ kind: 'home-ready', home, standby: memory.heir, waitMs: wait })
    }
    if (goes !== null) steps.push({ kind: 'goes-home', home, to: goes })
    return steps
  }

  #view(): HomeView & { readonly home: SiteId | null; readonly isEmpty: boolean } {
    const [config, sources] = [this.#config, this.#sources]
    const state = sources.state()
    const nodes = state.election.view?.members ?? []
    const home = homeSite(config.home, nodes)
    const atHome = new Set(nodes.flatMap(({ node, site }) => (site === home ? [node] : [])))
    const time = { now: sources.now(), wallClock: sources.wallClock() }
    const isBroken = (node: NodeId) =>
      state.election.view?.failures?.some((one) => one.node === node && hasFailedTrial(one)) === true
    const isWell = (node: NodeId) =>
      !countsAsSlow(state, node) &&
      !isBroken(node) &&
      waitOf(state.election.view ?? {}, node, time.wallClock) === undefined
    const isAway = home !== null && home !== config.site && isLeading(state)
    return {
      ...time,
      home,
      isEmpty: nodes.length > 0 && atHome.size === 0,
      afterMs: config.homeAfterMs,
      switches: switchesWithin(state.peers.placement, LIMITS.homeForgetMs, time.now),
      cluster: config.cluster,
      clusters: presentIn(newestSet(state.chain.members)).map(({ cluster }) => cluster),
      masters: new Map([...state.peers.masterships].map(([cluster, { node }]) => [cluster, node])),
      links: new Map([...sources.links()].filter(([node]) => atHome.has(node) && isWell(node))),
      heir: isAway ? findHeir(state, home, (node) => sources.isFull(node) || isBroken(node), time) : null,
      obstacle: isAway ? findObstacle(state, sources.blockingAlert(), time) : null,
    }
  }
}

/** Why this master should give way, and to which node, if there is one. */
function wishToLeave(state: NodeState, isFull: MovesSources['isFull'], moment: DatedMoment) {
  const { node } = state.config.election
  if (!isFull(node)) return null
  // An unfit master gains nothing, unless an engine goes on without this network.
  const gainsNothing = isUnfit(state.peers.told.fitness) && state.config.engine !== true
  return { to: gainsNothing ? null : findHeir(state, null, isFull, moment), why: `the disk of ${node} is nearly full` }
}
