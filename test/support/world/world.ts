/**
 * A whole network in one thread and virtual time: the real node and registry machines, their disks, links and sessions,
 * and faults on command. All decisions are made by production code.
 */

import { BatonError, type ErrorCode } from '@baton/shared/base/errors'
import type { ClusterId, Hash, Height, Instant, NodeId, Token } from '@baton/shared/base/ids'
import type { Application } from '@baton/shared/core/chain/application'
import type { SignedTransaction } from '@baton/shared/core/chain/types'
import { RecordsAndTransfers } from '@baton/shared/core/ledger/built-in/records-and-transfers'
import type { NodeSend } from '@baton/shared/core/node/io'
import { knownCredentials } from '@baton/shared/core/node/mastership/mastership'
import type { NamedBlocks } from '@baton/shared/core/node/peers/named-blocks'
import { type CoreNodeConfig, isLeading } from '@baton/shared/core/node/state'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { linkSilenceMs } from '@baton/shared/formats/genesis/waits'
import { newestSet } from '@baton/shared/formats/members/member-list'
import type { PeerMessage } from '@baton/shared/formats/peer-messages'
import type { MemoryStore } from '../memory-store.ts'
import { type Majorities, makeArbiters } from './arbiters.ts'
import type { WorldAuthority } from './authority.ts'
import { WorldDirectory } from './directory.ts'
import { Edge, type EdgeAdversity } from './edge.ts'
import type { EdgeWay } from './edge-ways.ts'
import type { Engines } from './engines.ts'
import { Host } from './host.ts'
import { Inboxes } from './inbox.ts'
import { type Adversity, Links } from './links.ts'
import { WorldMembers } from './members.ts'
import { WorldMembership } from './membership.ts'
import { WorldMoves } from './moves.ts'
import { namedBlocksOf } from './named-blocks.ts'
import { type Activation, genesisOf, originOf, ownerOf, siteOf, type WorldOptions } from './network.ts'
import { openHost } from './open-host.ts'
import { Outbox } from './outbox.ts'
import { clusterCount } from './plan.ts'
import { WorldPolicies } from './policies.ts'
import type { Programs } from './programs.ts'
import { Random } from './random.ts'
import { Schedule } from './schedule.ts'
import { Ed25519Signer, KeyedHashSigner, type Signer } from './signatures.ts'
import { SiteWire } from './site-wire.ts'
import { putTransaction } from './transactions.ts'
import { TwinCopies } from './twins.ts'
import { Watch } from './watch.ts'

/** Time from the start of a process to its first links. */
const LINKS_AFTER_MS = 5

export class World {
  readonly genesis: Genesis
  /** The founders, and all that the owners plan to admit. */
  readonly clusters: Genesis['clusters']
  readonly members: WorldMembers
  readonly membership: WorldMembership
  readonly moves: WorldMoves
  readonly hosts = new Map<NodeId, Host>()
  readonly authorities = new Map<ClusterId, WorldAuthority>()
  readonly application: RecordsAndTransfers
  readonly watch: Watch
  readonly policies = new WorldPolicies(this)
  readonly directory: WorldDirectory
  readonly signer: Signer
  readonly inboxes: Inboxes
  readonly wire: SiteWire | null
  /** Nodes that have two copies. */
  readonly twins: TwinCopies
  /** Foreign engines beside the nodes. */
  engines: (Pick<Engines, 'signed'> & Partial<Engines>) | null = null
  /** Programs that keep their logs in the clusters. */
  programs: Pick<Programs, 'take'> | null = null
  readonly rejected: { readonly node: NodeId; readonly why: string; readonly code?: ErrorCode }[] = []
  readonly #schedule = new Schedule()
  readonly #links: Links
  /** Nodes whose claims and reshapes no linked node carries (RG12). */
  readonly uncarried = new Set<string>()
  readonly #edge: Edge
  readonly #majorities: Majorities
  readonly #workload: Random
  readonly #activation: Activation | undefined
  /** The later rules never begin if every master restarts before these are executed. */
  readonly #votes: Hash[] = []
  #submitted = 0
  /** A node that stops on an assertion of the core does not count as a breach. Set while a defect is planted on purpose. */
  readonly #failsQuietly: boolean
  readonly #engineConfig: Partial<CoreNodeConfig>
  /** The usual one between two nodes. */
  readonly #roundTripMs: number

  constructor(options: WorldOptions) {
    // Each has its own random stream, so that an additional draw in one does not shift the others.
    const stream = (of: number) => new Random((options.seed ?? 1) * 16 + of)
    const [network, disk, workload, toDirectory, checks] = [stream(1), stream(2), stream(3), stream(7), stream(10)]
    this.#workload = workload
    this.#activation = options.activation
    this.#failsQuietly = options.failsQuietly ?? false
    const { signs, recordBytesKept } = options
    this.#engineConfig = {
      ...(signs === true && { signs }),
      ...(recordBytesKept !== undefined && { signs: true, engine: true, keepsRecords: true, recordBytesKept }),
    }
    this.#roundTripMs = 1 + (options.jitterMs ?? 0) / 2 + 2 * (options.wire?.delayMs ?? 0)
    this.genesis = genesisOf(options)
    this.clusters = genesisOf({ ...options, clusters: clusterCount(options) }).clusters
    this.application = new RecordsAndTransfers(this.genesis)
    const founders = originOf(this.genesis, this.application).members
    const schedule = this.#schedule
    const latencyMs = (base: number) => base + (options.jitterMs ?? 0) * network.next() ** 4
    this.wire = options.wire === undefined ? null : new SiteWire(options.wire)
    const namedBlocks = new Map<Host, NamedBlocks>()
    const named = (host: Host) => namedBlocks.get(host)!
    const endLink = (host: Host, peer: NodeId) => {
      this.#links.close(host, this.host(peer))
      this.after(LINKS_AFTER_MS, () => this.#links.open(host, this.host(peer)))
    }
    this.#links = new Links({
      schedule,
      wire: this.wire,
      codec: options.codec ?? true,
      latencyMs: () => latencyMs(0.3),
      draw: () => network.next(),
      admits: (a, b) => this.membership.admits(a, b),
      opened: (host, peer) => {
        named(host).linkOpened(peer.node, peer.site)
        this.#opened(host, peer)
      },
      closed: (host, peer) => {
        outbox.linkClosed(host, peer.node)
        named(host).linkClosed(peer.node)
        this.inboxes.of(host).linkClosed(peer.node)
        host.feed({ kind: 'link', peer: peer.node, cluster: peer.cluster, up: false })
        this.#majorities.link(host, peer, false)
      },
      // Most worlds encode no frames, so only the number of messages is bounded.
      arrived: (host, from, message) => named(host).receive(from, message, 0),
    })
    this.members = new WorldMembers(this, options)
    this.membership = new WorldMembership(this, this.#links, founders)
    const { hosts, authorities } = this
    this.twins = new TwinCopies({
      links: () => this.#links,
      hosts,
      nodesOf: (cluster) => this.nodesOf(cluster),
      kill: (host) => this.#kill(host),
      start: (host) => this.#start(host),
      machine: ({ node, cluster, site }, place) => new Host(node, cluster, site, ports, place),
      lies: (cluster) => this.watch.lies(cluster),
    })
    this.#edge = new Edge({
      schedule,
      hosts,
      twins: this.twins,
      authorities,
      network: this.genesis.network,
      latencyMs: () => latencyMs(2),
      draw: () => network.next(),
      carriers: ({ node }) =>
        this.uncarried.has(node)
          ? []
          : [...hosts.values()].filter((peer) => !peer.frozen && this.#links.flows(node, peer.node)),
    })
    this.moves = new WorldMoves(this, this.#links, this.#edge)
    this.watch = new Watch({ now: () => this.now, hosts, authorities, founders: newestSet(founders).voters })
    this.signer = options.ed25519 === true ? new Ed25519Signer(this.genesis.network) : new KeyedHashSigner()
    this.inboxes = new Inboxes({
      genesis: this.genesis,
      signer: this.signer,
      checkMs: () => (options.checkMs ?? 0) * checks.next() ** 4,
      onMembers: (host, from, message) => this.membership.onMembers(host, from, message),
      refused: ({ node }, code, why) => this.rejected.push({ node, code, why }),
      proposed: (host, from, message) => named(host).proposed(from, message),
      endLink,
    })
    const { watch } = this
    const outbox = new Outbox({
      schedule,
      watch,
      gatherMs: options.gatherMs ?? 0,
      signer: this.signer,
      tamper: options.tamper ?? ((_host, _to, message) => message),
      holdsBack: options.holdsBack ?? false,
      dropsProbes: options.dropsProbes ?? false,
      inboxes: this.inboxes,
      named,
      links: this.#links,
      edge: this.#edge,
      directory: () => this.directory,
      host: (node) => this.host(node),
      engineAsk: (host, request, date) => this.engines?.signed(host, request, date) ?? null,
    })
    this.#majorities = makeArbiters({ ...this.genesis, clusters: this.clusters }, options, {
      schedule,
      watch,
      hosts,
      authorities,
      links: this.#links,
      edge: this.#edge,
      seats: stream(8),
      directory: () => this.directory,
      failed: (host, error) => ports.failed(host, error),
      stopped: (host, why) => ports.stopped(host, why),
    })
    const [slices, sliceMs] = [stream(15), options.sliceMs ?? 0]
    const ports = {
      schedule,
      application: () => this.application,
      commitMs: () => (options.commitMs ?? 0) * disk.next() ** 2,
      draw: () => disk.next(),
      isSliceOver: () => sliceMs > 0 && slices.chance(0.5),
      sliceMs,
      perform: (host: Host, send: NodeSend) => {
        outbox.perform(host, send)
        this.engines?.take?.(host, send)
        this.programs?.take(host, send)
        if (send.kind === 'executed') this.membership.executed(host, send)
      },
      held: watch.held.bind(watch),
      stepped: (...[host, before, input, step]: Parameters<Watch['stepped']>) => {
        watch.stepped(host, before, input, step)
        options.observer?.stepped(host, before, input, step)
        this.directory.found(host, step.events)
        if (step.rejected !== undefined)
          this.rejected.push({ node: host.node, ...step.rejected, why: `${input.kind}: ${step.rejected.why}` })
      },
      failed: (host: Host, error: unknown) => {
        if (!this.#failsQuietly) watch.failed(host, error)
        this.#kill(host)
      },
      stopped: (host: Host, why: string) => {
        options.observer?.stopped(host, why)
        this.#kill(host)
      },
      began: (host: Host, remembered: Token | null) => {
        this.inboxes.open(host)
        outbox.open(host)
        namedBlocks.set(
          host,
          namedBlocksOf(host, {
            send: (to, message) => outbox.say(host, to, message),
            deliver: (from, message, bytes) => this.inboxes.of(host).receive(from, message, bytes),
            endLink: (peer) => endLink(host, peer),
          }),
        )
        watch.began(host, remembered)
        this.membership.began(host)
      },
      diskChanged: watch.diskChanged.bind(watch),
    }
    for (const [c, { cluster }] of this.clusters.entries()) {
      for (let n = 0; n < options.nodes; n++) {
        const site = siteOf(options, c, n)
        const node = `${cluster}-n${n + 1}` as NodeId
        this.hosts.set(node, new Host(node, cluster, site, ports))
        this.host(node).priority = options.priorityOf?.(c, n) ?? 0
      }
    }
    const { recoverAfterMs } = this.genesis.clusters[0]!.policy
    this.directory = new WorldDirectory({
      schedule,
      policy: { ...options.audit, recoverAfterMs, recoverAfterOf: this.policies.recoverAfterOf },
      founders,
      preferredSite: this.genesis.preferredSite ?? null,
      hosts,
      authorities,
      signer: this.signer,
      up: () => this.#edge.up,
      adversity: () => this.#edge.adversity,
      latencyMs: () => 2 + (options.jitterMs ?? 0) * toDirectory.next() ** 4,
      draw: () => toDirectory.next(),
      slander: options.slander ?? null,
      reports: watch.reports.bind(watch),
      stepped: (...step) => {
        watch.audited(...step)
        options.observer?.audited(...step)
      },
      restarted: watch.auditRestarted.bind(watch),
    })
    for (const host of this.hosts.values()) this.start(host.node)
  }

  get now(): Instant {
    return this.#schedule.now
  }

  get acknowledged(): ReadonlySet<Hash> {
    return this.watch.acknowledgedIds
  }

  /** Transactions whose clients have an answer. */
  get answered(): ReadonlySet<Hash> {
    return this.watch.answeredIds
  }

  get edgeUp(): boolean {
    return this.#edge.up
  }

  host(node: string): Host {
    const host = this.hosts.get(node as NodeId)
    if (host === undefined) throw new Error(`no host ${node}`)
    return host
  }

  /** The hosts of voters and observers, after the last executed change. */
  presentHosts(): Host[] {
    const { present } = this.watch.voters.newest
    return [...this.hosts.values()].filter(({ cluster }) => present.includes(cluster))
  }

  nodesOf(cluster: string): Host[] {
    return [...this.hosts.values()].filter((host) => host.cluster === cluster)
  }

  /** The node that leads under the highest token. */
  masterOf(cluster: string): Host | null {
    const leading = this.nodesOf(cluster).filter((host) => host.alive && isLeading(host.state))
    return leading.sort((a, b) => b.state.guard.token.epoch - a.state.guard.token.epoch)[0] ?? null
  }

  /** Runs until `done` holds. Returns false when `durationMs` ends first. */
  run(durationMs: number, done: () => boolean = () => false): boolean {
    return this.#schedule.run(durationMs, done)
  }

  /** Every clock advances by this much while no process runs. */
  leap(ms: number): void {
    this.#schedule.leap(ms)
  }

  after(ms: number, run: () => void): void {
    this.#schedule.after(ms, run)
  }

  /** Puts a new transaction into the mempool of every master. */
  submit(node: string, key: string, value = 'v'): SignedTransaction {
    this.#submitted += 1
    const nonce = `${key}-${this.#submitted}-${this.#workload.integer(1e9)}`
    const { disk } = [...this.hosts.values()].reduce((a, b) => (b.disk.tip > a.disk.tip ? b : a))
    const format2From = this.genesis.rules === undefined ? (this.#activation?.from ?? Infinity) : 1
    const begun = disk.tip + 1 >= format2From && this.#votes.every((id) => disk.transactions.has(id))
    const until = this.#submitted % 2 === 0 && begun ? ((disk.tip + 10_000) as Height) : null
    const signed = putTransaction(this.genesis.network, this.host(node).node, nonce, { key, value }, until)
    const host = this.host(node)
    if (host.alive && !isLeading(host.state)) host.waiting.set(signed.id, signed)
    this.resubmit(signed)
    return signed
  }

  /** The owners of all clusters vote for the next version of the rules (LE19). */
  vote(): void {
    if (this.#activation === undefined) return
    const { rules, from } = this.#activation
    for (const { cluster } of this.genesis.clusters) {
      const vote = { key: `rules/${rules}/${cluster}`, value: String(from) }
      const signed = putTransaction(this.genesis.network, ownerOf(cluster), cluster, vote)
      this.#votes.push(signed.id)
      this.resubmit(signed)
    }
  }

  /** With `late`, the client does not know that the transaction was executed long ago. */
  resubmit(signed: SignedTransaction, late = false): void {
    for (const each of this.hosts.values()) {
      if (!each.alive || !isLeading(each.state) || (!late && each.store.transaction(signed.id) !== null)) continue
      each.mempool.set(signed.id, signed)
      each.feed({ kind: 'work' })
    }
  }

  kill(node: string): void {
    this.#kill(this.host(node))
  }

  #kill(host: Host): void {
    if (!host.alive) return
    host.end()
    for (const peer of this.twins.everyone()) if (peer !== host) this.#links.close(host, peer)
    this.#edge.close(host)
  }

  /** Starts the process. If its disk cannot be read, the operator replaces it by an empty one (EL6). */
  start(node: string): void {
    this.#start(this.host(node))
  }

  #start(host: Host): void {
    if (host.alive) return
    const open = (store: MemoryStore) => {
      const node = openHost(this, host, store)
      return { ...node, config: { ...node.config, ...this.#engineConfig } }
    }
    try {
      host.begin(open)
    } catch (error) {
      if (!(error instanceof BatonError) || error.code !== 'STORAGE_DAMAGED') throw error
      this.rejected.push({ node: host.node, why: error.message })
      host.end()
      this.#empty(host)
      host.begin(open)
    }
    if (this.#engineConfig.engine === true) host.feed({ kind: 'engine', ready: true })
    const { life } = host
    this.after(LINKS_AFTER_MS, () => {
      if (host.life !== life) return
      for (const peer of this.twins.everyone()) this.#links.open(host, peer)
      this.#edge.open(host)
    })
  }

  /** SIGSTOP: links and sessions stay open, but the process does not answer. */
  freeze(node: string): void {
    this.host(node).frozen = true
  }

  thaw(node: string): void {
    const host = this.host(node)
    if (host.frozen) host.thaw()
    this.#majorities.of(host)?.thaw(host)
  }

  /** The process uses this application from now on, so the state on its disk becomes wrong. */
  miscount(node: string, application: Application): void {
    const host = this.host(node)
    host.miscounts = true
    host.hasMiscounted = true
    host.ownApplication = application
  }

  /** Restores the correct program of a dead host. Its disk stays unchanged. */
  repair(node: string): void {
    const host = this.host(node)
    if (host.alive) throw new Error('only a dead host can be repaired')
    host.miscounts = false
    host.ownApplication = null
  }

  /**
   * Restarts a repaired host with the chain of a node that computed correctly. If its disk has lost its log and not
   * recovered it, the disk is emptied instead, so that the log is not taken for complete (EL6).
   */
  putRight(node: string): void {
    const host = this.host(node)
    if (!host.miscounts) return
    this.kill(node)
    const sound = [...this.hosts.values()].filter(({ miscounts, traitor }) => !miscounts && !traitor)
    const [donor] = sound.sort((a, b) => b.disk.tip - a.disk.tip)
    this.repair(node)
    if (host.wiped) this.#empty(host)
    else if (donor !== undefined) host.copyState(donor)
    this.start(node)
  }

  wipe(node: string): void {
    const host = this.host(node)
    if (host.alive) throw new Error('only a dead host can be wiped')
    this.#empty(host)
  }

  /** Makes a log entry on a dead host's disk unreadable. Returns false when there is none. */
  damage(node: string, index: number): boolean {
    const host = this.host(node)
    if (host.alive) throw new Error('only the disk of a dead host can be damaged')
    return host.damage(index)
  }

  /** @param late the messages in transit are taken after the end of the link */
  cut(a: string, b: string, late = false): void {
    this.#links.cut(this.host(a), this.host(b), late)
  }

  /** The link carries nothing, or nothing from `a` to `b`, and closes when its ends notice the silence. */
  swallow(a: string, b: string, isOneWay = false): void {
    this.#links.swallow(this.host(a), this.host(b), linkSilenceMs(this.genesis), isOneWay)
  }

  get stalledLinks(): readonly (readonly Host[])[] {
    return [...this.#links.stalled.values()]
  }

  /** The path loses larger frames. Like TCP, the link then stands behind the first one. */
  passSmallFrames(a: string, b: string, bytes: number): void {
    this.#links.passSmallFrames(this.host(a), this.host(b), { bytes, silenceMs: linkSilenceMs(this.genesis) })
  }

  /** The link stays open, but carries nothing in either direction. */
  clog(a: string, b: string): void {
    this.clogOneWay(a, b)
    this.clogOneWay(b, a)
  }

  /** Messages from `from` to `to` do not arrive. The other direction still works. */
  clogOneWay(from: string, to: string): void {
    this.#links.clog(this.host(from), this.host(to))
  }

  /** True when a message between these two would arrive soon. */
  flows(a: Host, b: Host): boolean {
    return this.#links.flows(a.node, b.node)
  }

  /** Sends a message that the machine of this node has not made. */
  inject(from: Host, to: NodeId, message: PeerMessage): void {
    this.#links.send(from, to, message)
  }

  /** Null: reliable links, as the core is promised. */
  setLinkAdversity(adversity: Adversity | null): void {
    this.#links.adversity = adversity
  }

  /** This share of the packets on all links must be sent again. */
  losePackets(share: number): void {
    this.#links.loss = share
  }

  /** Closes and reopens every open link. */
  renewLinks(): void {
    this.#links.renew()
  }

  setEdgeAdversity(adversity: EdgeAdversity): void {
    this.#edge.adversity = adversity
  }

  mend(a: string, b: string): void {
    this.#links.mend(this.host(a), this.host(b))
  }

  cutEdge(node?: string): void {
    if (node === undefined) this.#edge.takeDown()
    else this.#edge.cut(this.host(node))
  }

  /** Until `mendEdge`, the node reaches the control plane neither itself nor through a carrier. */
  cutEdgeAndCarriers(node: string): void {
    this.cutEdge(node)
    this.uncarried.add(node)
  }

  /** Either the node's requests or the answers to it do not arrive. The other direction still works. */
  cutEdgeOneWay(node: string, way: EdgeWay): void {
    this.#edge.cutOneWay(this.host(node), way)
  }

  /** Ends the node's session and opens a new one. */
  reconnect(node: string): void {
    const host = this.host(node)
    this.#edge.close(host)
    this.#edge.open(host)
  }

  mendEdge(node?: string): void {
    if (node !== undefined) {
      this.uncarried.delete(node)
      this.#edge.mend(this.host(node))
    } else if (!this.edgeUp) {
      this.#edge.bringUp()
      this.directory.restart()
    }
  }

  #empty(host: Host): void {
    this.watch.emptied(host)
    host.wipe()
    this.#majorities.of(host)?.wipe(host)
  }

  #opened(host: Host, peer: Host): void {
    host.feed({ kind: 'link', peer: peer.node, cluster: peer.cluster, up: true, site: peer.site })
    host.feed({ kind: 'roundTrips', ms: new Map([[peer.node, this.#roundTripMs]]) })
    this.#majorities.link(host, peer, true)
    const credentials = knownCredentials(host.state.peers.masterships)
    if (credentials.length > 0) this.#links.send(host, peer.node, { t: 'inform', credentials })
    this.membership.linkOpened(host, peer)
  }
}
