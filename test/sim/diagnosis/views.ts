/** The overviews of a simulated network. The code of the daemon and of the Worker makes them, over stand-ins for the ports that it reads. */

import type { ClusterId, NodeId, SiteId, UnixMs } from '@baton/shared/base/ids'
import type { NodeEvent } from '@baton/shared/core/node/io'
import { patienceMs } from '@baton/shared/formats/genesis/waits'
import { newestSet } from '@baton/shared/formats/members/member-list'
import { PEER_PROTOCOL } from '@baton/shared/formats/peer-messages'
import type { Overview } from '@baton/shared/insight/overview'
import { Alerts, alertByEvents } from '../../../node-runtime/src/daemon/status/alerts.ts'
import { ChainWatch } from '../../../node-runtime/src/daemon/status/chain-watch.ts'
import { missesSite, whyNoQuorum } from '../../../node-runtime/src/daemon/status/cut-off.ts'
import { reasonsOf } from '../../../node-runtime/src/daemon/status/health.ts'
import { nodeService } from '../../../node-runtime/src/daemon/status/node-service.ts'
import { SplitWatch } from '../../../node-runtime/src/daemon/status/split-watch.ts'
import { mergeOverviews } from '../../../node-runtime/src/operator/console/local/merge.ts'
import type { WorldAuthority } from '../../support/world/authority.ts'
import type { Host } from '../../support/world/host.ts'
import type { WorldOptions } from '../../support/world/network.ts'
import type { WorldObserver } from '../../support/world/observer.ts'
import { World } from '../../support/world/world.ts'

// The types of these modules need the Worker's globals, so `as string` keeps the compiler from following the imports.
const { Insight } = await import('../../../worker/src/objects/authority/operators/insight.ts' as string)
const { Sightings } = await import('../../../worker/src/objects/authority/operators/sightings.ts' as string)
const { gatherOverview } = await import('../../../worker/src/objects/gather-overview.ts' as string)
const { deployWith } = await import('../../../worker/src/deployed-files.ts' as string)

export interface View {
  readonly name: string
  /** The nodes that were asked. */
  readonly asked: readonly Host[]
  readonly asksControlPlane: boolean
  /** Every running node was asked. */
  readonly isMerged: boolean
  readonly overview: Overview
}

const ignore = () => {}

export class Views {
  readonly world: World
  readonly controlPlaneSite: string
  hasChosenSide = false
  /** The cluster whose authority does not answer for the overview. */
  unanswering: string | null = null
  readonly #daemons = new Map<Host, ReturnType<typeof openDaemon>>()
  /** By cluster and start of its authority. */
  readonly #sightings = new Map<string, typeof Sightings>()

  constructor(options: WorldOptions, controlPlaneSite: string) {
    this.controlPlaneSite = controlPlaneSite
    deployWith({ genesis: '', authorityChanges: '', site: controlPlaneSite })
    const observer: WorldObserver = {
      stepped: (host, _before, input, { events }) => {
        const { sites, listeners } = this.daemonOf(host)
        if (input.kind === 'link' && input.up) sites.set(input.peer, this.world.host(input.peer).site)
        for (const event of events) for (const listener of listeners) listener(event)
      },
      registryStepped: (authority, _before, input, { events }) => {
        if (input.kind === 'report') this.#sightingsOf(authority).reported(input.node, input.report.height)
        this.hasChosenSide ||= events.some(({ event }) => event === 'side-chosen')
      },
      audited: ignore,
      stopped: ignore,
    }
    this.world = new World({ ...options, observer })
  }

  /** Runs the periodic jobs of the daemons, and returns all views. The widest is the last. */
  async poll(): Promise<readonly View[]> {
    const hosts = [...this.world.hosts.values()].filter(({ alive }) => alive)
    const central = this.world.edgeUp ? await this.#ofControlPlane() : null
    const own = await Promise.all(hosts.map((host) => this.daemonOf(host).poll(central)))
    const view = (name: string, asked: readonly Host[], overview: Overview, asksControlPlane = false): View => {
      return { name, asked, overview, asksControlPlane, isMerged: asked === hosts }
    }
    return [
      ...hosts.map((host, at) => view(host.node, [host], own[at]!)),
      ...(central === null ? [] : [view('the control plane', [], central, true)]),
      ...(own.length === 0 ? [] : [view('all nodes', hosts, mergeOverviews(own))]),
      ...(central === null ? [] : [view('everything', hosts, mergeOverviews([central, ...own]), true)]),
    ]
  }

  daemonOf(host: Host): ReturnType<typeof openDaemon> {
    if (this.#daemons.get(host)?.life !== host.life)
      this.#daemons.set(host, openDaemon(this.world, host, this.controlPlaneSite))
    return this.#daemons.get(host)!
  }

  #sightingsOf(authority: WorldAuthority) {
    const key = `${authority.cluster} ${authority.state.hearing.startedAt}`
    if (!this.#sightings.has(key)) this.#sightings.set(key, new Sightings(() => authority.state, clockOf(authority)))
    return this.#sightings.get(key)
  }

  #ofControlPlane(): Promise<Overview> {
    const { world } = this
    const facts = async (name: ClusterId) => {
      if (name === this.unanswering) return { ok: false, why: 'simulated' }
      const authority = world.authorities.get(name)!
      const insight = new Insight({
        cluster: world.clusters.find(({ cluster }) => cluster === name),
        decider: authority,
        credentials: authority,
        sightings: this.#sightingsOf(authority),
        clock: clockOf(authority),
        sql: { all: () => [] },
      })
      return { ok: true, value: await insight.facts() }
    }
    const env = { CLUSTER_AUTHORITY: { getByName: () => ({ facts }) } }
    return gatherOverview(
      env,
      world.genesis.network,
      newestSet(world.host('c1-n1').state.chain.members),
      async () => [],
    )
  }
}

function clockOf({ clock }: Host | WorldAuthority) {
  return { now: () => clock.now(), wallNow: () => clock.wall() as UnixMs }
}

/** Wires one process as `openStatus` does. */
function openDaemon(world: World, host: Host, controlPlaneSite: string) {
  const [state, clock] = [() => host.state, clockOf(host)]
  const sites = new Map<NodeId, SiteId>([[host.node, host.site]])
  const links = {
    isHeard: (node: NodeId) => world.flows(host, world.host(node)),
    open: () => [...state().peers.links.keys()].map((node) => ({ node })),
    protocolOf: () => PEER_PROTOCOL,
  }
  const lacksQuorum = () => whyNoQuorum(state(), links) !== null
  let answer: Overview | null = null
  let site: string | undefined
  const splits = new SplitWatch({
    missing: () => (lacksQuorum() ? 'quorum' : missesSite(state(), sites, host.site) ? 'site' : null),
    ask: async () => answer?.split,
    ...clock,
  })
  const continuesBeyond = () => lacksQuorum() && splits.told()?.state === 'continues'
  const chain = new ChainWatch({ state, continuesBeyond, ...clock })
  const listeners = [(event: NodeEvent) => chain.observe(event)]
  const status = {
    chain: () => chain.progress(),
    split: () => splits.told(),
    authority: () => ({ connected: host.session !== null, site }),
    peers: () => ({ unreached: [] }),
    links: () => ({ relays: [] }),
    roundTrips: () => ({ sites: [], controlPlaneMs: null }),
  }
  const base = {
    config: { ...state().config.election, genesis: world.genesis, links: {} },
    state,
    clock,
    links: () => links,
    notices: { trust: { members: state().chain.members }, revocations: { names: () => false } },
    readStatus: (name: keyof typeof status) => status[name](),
    on: (_: 'event', listener: (event: NodeEvent) => void) => listeners.push(listener),
    ...{ job: ignore, emit: ignore, metrics: { set: ignore }, log: { info: ignore, error: ignore } },
  }
  const node = { ...base, store: host.store, alerts: new Alerts(base as never) }
  alertByEvents(node as never)
  node.alerts.watchAll(() =>
    reasonsOf({
      state: state(),
      links,
      authorityConnected: host.session !== null,
      frozen: host.session === null ? null : (world.authorities.get(host.cluster)!.view()?.frozen ?? null),
      authorityRefuses: null,
      revoked: null,
      chainAlert: chain.alert(),
      split: splits.told(),
      majority: null,
      now: clock.now(),
      wallNow: clock.wallNow(),
      patienceMs: patienceMs(state().config.election),
    }),
  )
  const peers = new Map([...world.hosts].filter(([, peer]) => peer !== host))
  const sources = {
    chain,
    membership: { book: { peers: () => peers } },
    greetings: { siteOf: (name: NodeId) => sites.get(name) ?? null, apiAddresses: new Map() },
    engine: { reports: () => [] },
    takeover: ignore,
  }
  const service = nodeService(node as never, sources as never)
  async function poll(central: Overview | null): Promise<Overview> {
    answer = host.session === null ? null : central
    if (answer !== null) site = controlPlaneSite
    await splits.look()
    return service.overview()
  }
  return { life: host.life, sites, listeners, poll }
}
