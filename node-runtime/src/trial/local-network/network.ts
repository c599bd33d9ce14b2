/** A whole network on this machine: the control plane and each node run as separate processes, on free ports. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { messageOf } from '@baton/shared/base/errors'
import type { ClusterId } from '@baton/shared/base/ids'
import type { ClusterPolicy, TimingPreset } from '@baton/shared/formats/genesis/genesis'
import type { Motion } from '@baton/shared/formats/members/change'
import type { Standing } from '@baton/shared/formats/members/member-list'
import { OUTSIDE } from '@baton/shared/insight/control-plane-site'
import type { SignBytes } from '@baton/shared/trust/statements'
import type { NodeStatus } from '../../api/node-service.ts'
import { BatonClient } from '../../client/baton-client.ts'
import { readModuleFile } from '../../daemon/chain/application/module-file.ts'
import { install } from '../../daemon/chain/application/module-folder.ts'
import { applicationIn } from '../../operator/application/trial-genesis.ts'
import { startLocalAuthority } from '../../operator/control-plane/local-authority.ts'
import { addressesOfPorts } from '../../operator/network/addresses.ts'
import type { NodeSettings } from '../../operator/network/config-text.ts'
import { createNetwork, type NetworkFiles, type NewcomerFiles, type NodeFiles } from '../../operator/network/init.ts'
import { planLayout } from '../../operator/network/layouts.ts'
import { withMajorities } from '../../operator/network/plan.ts'
import { makeFolder } from '../../platform/files/make-folder.ts'
import { ListingError } from '../../platform/program/listing-error.ts'
import { Watchdog } from '../../platform/program/watchdog.ts'
import { ownerSigner } from '../../setup/identity/owner-signer.ts'
import { freePorts } from './free-ports.ts'
import { heartbeatGapMs, type MachineFigures, MachineWatch } from './machine-watch.ts'
import { decideChange, prepareNewcomer, untilStanding, withOwnerOf } from './members.ts'
import { BatonProcess, type LoggedEvent, NodeProcess, type NodeProcessOptions } from './node-process.ts'
import {
  agreedHeight,
  type ClusterView,
  clusterViews,
  hasLog,
  readStatus,
  readStatuses,
  STATUS_POLL_MS,
  type Statuses,
} from './node-status.ts'
import { perCore } from './per-core.ts'
import { SiteLink } from './site-link.ts'
import type { ClusterEpoch } from './timeline.ts'
import { Timeline } from './timeline.ts'
import { waitFor } from './wait.ts'

const START_MS_MAX = 60_000
const SWITCH_MS_MAX = 30_000
const RECOVERY_MS_MAX = 30_000
const WHOLE_MS_MAX = 60_000
/** Blocks to wait for after a switch, so that one of them has a vote of the new master. */
const BLOCKS_AFTER_SWITCH = 3
/** Settings of every node: log events, and a journal of all received votes. */
const SETTINGS = { logLevel: 'info', voteJournal: true } as const satisfies NodeSettings

export interface DemoNetworkOptions {
  readonly folder: string
  /** The folder is deleted when the network stops, or this process is killed. */
  readonly isTemporary?: boolean
  /** The file of the module with which the chain begins. */
  readonly application?: string | undefined
  /** Further variables for a process, by its name. */
  readonly environment?: (name: string) => Readonly<Record<string, string>>
  /** 3: master, standby and ordinary node. 2: no ordinary node. 1: no standby. */
  readonly nodesPerCluster: number
  /** Default: 4. */
  readonly clusters?: number
  /** Clusters that are their own arbiter (MJ1). Default: none. */
  readonly majorities?: readonly string[]
  /** Timing of all clusters. */
  readonly preset: TimingPreset
  /** Replaces single values of the preset. */
  readonly policy?: Partial<ClusterPolicy>
  readonly settings?: NodeSettings
  /** Nodes reach the other site through `siteLink`, which can be cut. */
  readonly siteLink?: boolean
  readonly relayed?: Relayed | undefined
  /** The script that the nodes run. Default: that of this process. */
  readonly program?: string | undefined
  readonly onEvent?: (node: string, event: LoggedEvent) => void
  /** Called again and again during a wait that only new blocks can end. An idle chain decides few. */
  readonly wantBlocks?: () => void
  /** Called when a process ends unexpectedly. */
  readonly onDeath: (node: string, why: string) => void
}

/** The clusters that only dial, or `all`, and the number of relays, which all nodes use. */
export interface Relayed {
  readonly dialOnly: readonly string[]
  readonly relays: number
}

export interface Authority {
  readonly url: string
  readonly pid: number | undefined
  stop(): Promise<void>
}

interface Healed {
  readonly woken: number
  readonly started: number
}

export class DemoNetwork {
  readonly timeline = new Timeline()
  readonly settings: NodeSettings
  /** Null without the option of this name. */
  readonly siteLink: SiteLink | null
  /** By address. */
  readonly relays: ReadonlyMap<string, BatonProcess>
  readonly #options: DemoNetworkOptions
  readonly #watchdog = new Watchdog()
  readonly #machine = new MachineWatch()
  readonly #authorityPort: number
  /** Processes of the engines that nodes have started. */
  readonly #engines = new Map<string, number>()
  #files: NetworkFiles
  #nodes: readonly NodeProcess[]
  #authority: Authority | undefined
  /** The nodes that `start` has left for `startRest`. */
  #unstarted: readonly NodeProcess[] = []
  #stopped = false
  #healing: Promise<Healed> | null = null

  private constructor(
    files: NetworkFiles,
    authorityPort: number,
    siteLink: SiteLink | null,
    relays: readonly string[],
    options: DemoNetworkOptions,
  ) {
    this.siteLink = siteLink
    this.#files = files
    this.#authorityPort = authorityPort
    this.#options = options
    this.settings = settingsOf(options)
    makeFolder(this.logsFolder)
    this.#nodes = files.nodes.map((node) => this.#processOf(node))
    this.relays = new Map(relays.map((address, at) => [address, this.#relayAt(address, `relay-${at + 1}`)]))
  }

  /** Writes keys, genesis and configurations; starts no process. */
  static async create(options: DemoNetworkOptions): Promise<DemoNetwork> {
    const { clusters: count = 4, nodesPerCluster } = options
    const names = Array.from({ length: Math.max(4, count) }, (_, at) => `c${at + 1}`)
    const planned = planLayout({ layout: 'custom', clusters: names, sites: ['x', 'y'], nodesPerCluster })
    const clusters = withMajorities(planned.slice(0, count), options.majorities ?? [])
    const [authorityPort, ...ports] = await freePorts(
      1 + 2 * clusters.length * options.nodesPerCluster + (options.relayed?.relays ?? 0),
    )
    const relays = ports.splice(0, options.relayed?.relays ?? 0).map((port) => `127.0.0.1:${port}`)
    const module = options.application === undefined ? null : readModuleFile(options.application)
    const files = await createNetwork({
      network: 'demo',
      out: join(options.folder, 'network'),
      clusters,
      addressOf: addressesOfPorts(ports),
      authorityUrl: `http://127.0.0.1:${authorityPort}`,
      preset: options.preset,
      links: { dialOnly: options.relayed?.dialOnly, relays },
      ...(options.policy === undefined ? {} : { policy: options.policy }),
      settings: settingsOf(options),
      ...(module && { application: await applicationIn(module.file) }),
    })
    if (module !== null) for (const { dataFolder } of files.nodes) install(dataFolder, module)
    const siteLink = options.siteLink === true ? await SiteLink.between(files.nodes) : null
    return new DemoNetwork(files, authorityPort!, siteLink, relays, options)
  }

  get logsFolder(): string {
    return join(this.#options.folder, 'logs')
  }

  /** How busy this machine has been since the network was up, or since its start if it never was. Ends the measurement. */
  async machine(): Promise<MachineFigures> {
    this.#machine.stop()
    // A master that was frozen, or restarted under its old epoch, was silent for another reason.
    const stopped = this.nodes.some((node) => node.wasFrozen) || this.timeline.events.some(({ resumed }) => resumed)
    const gapMs = stopped ? null : await heartbeatGapMs(this.files.nodes)
    return this.#machine.figures(gapMs, this.files.genesis.clusters[0]!.policy.suspectAfterMs)
  }

  /** When this process or a node was late by enough to matter. */
  get lateAtMs(): readonly number[] {
    return this.#machine.lateAtMs(this.files.genesis.clusters[0]!.policy.suspectAfterMs)
  }

  get authorityUrl(): string {
    return `http://127.0.0.1:${this.#authorityPort}`
  }

  /** Of workerd, while it runs. */
  get authorityPid(): number | undefined {
    return this.#authority?.pid
  }

  get files(): NetworkFiles {
    return this.#files
  }

  get nodes(): readonly NodeProcess[] {
    return this.#nodes
  }

  /** Signs as the owner of the cluster. */
  owner(cluster: string): Promise<SignBytes> {
    return ownerSigner({ ownerKey: this.files.owners.find((owner) => owner.cluster === cluster)!.keyFile })
  }

  /** Adds a node that has joined, so that all checks include it. Does not start it. */
  adopt(files: NodeFiles): NodeProcess {
    const node = this.#processOf(files)
    this.#files = { ...this.#files, nodes: [...this.#files.nodes, files] }
    this.#nodes = [...this.#nodes, node]
    return node
  }

  /** The owners admit a further member. Resolves when its nodes follow the chain as an observer. */
  async admitMember(cluster: string): Promise<NewcomerFiles> {
    const { nodesPerCluster: nodes, preset, policy = {} } = this.#options
    const terms = { cluster, nodes, preset, policy, authorityUrl: this.authorityUrl, settings: this.settings }
    const newcomer = await prepareNewcomer(this.files, terms)
    const { member } = newcomer
    await this.#change(
      { kind: 'admit', member, nodes: newcomer.nodes.map(({ node }) => node) },
      member.cluster,
      'observer',
    )
    this.#files = withOwnerOf(this.#files, newcomer)
    await this.restart(newcomer.nodes.map((files) => this.adopt(files)))
    await this.whole()
    return newcomer
  }

  /** Resolves with the first height at which the observer votes. */
  promoteMember({ member: { cluster }, nodeKeys }: NewcomerFiles): Promise<number> {
    return this.#change({ kind: 'promote', cluster, nodeKeys }, cluster, 'voter')
  }

  /** Resolves with the first height without the member. Its nodes are stopped, and no check includes them any more. */
  async removeMember(cluster: ClusterId, reason: 'leaves' | 'ejected' = 'leaves'): Promise<number> {
    const height = await this.#change({ kind: 'remove', cluster, reason }, cluster, 'former')
    const gone = this.nodes.filter(({ files }) => files.cluster === cluster)
    this.#nodes = this.nodes.filter((node) => !gone.includes(node))
    this.#files = { ...this.#files, nodes: this.#nodes.map(({ files }) => files) }
    await Promise.all(gone.map((node) => node.kill()))
    return height
  }

  async #change(what: Motion, cluster: ClusterId, standing: Standing): Promise<number> {
    const others = this.files.nodes.filter((node) => node.cluster !== cluster)
    const client = new BatonClient({ urls: others.map(({ apiAddress }) => apiAddress), retryForMs: WHOLE_MS_MAX })
    try {
      await decideChange(this.files, client, what)
      return await untilStanding(client, cluster, standing)
    } finally {
      await client.close()
    }
  }

  /**
   * Resolves when every node is up and every cluster has a master and a standby.
   * @param onlyStandbyOf starts only founders, arbiter nodes and the standby of this cluster, and leaves the others to `startRest`
   */
  async start({ ownAuthority = true, onlyStandbyOf = undefined as string | undefined } = {}): Promise<void> {
    this.#unstarted = this.files.genesis.clusters
      .filter(({ arbiter }) => onlyStandbyOf !== undefined && arbiter === undefined)
      .flatMap(({ cluster }) =>
        this.nodes.filter(({ files }) => files.cluster === cluster).slice(cluster === onlyStandbyOf ? 2 : 1),
      )
    this.#watchdog.start(this.#options.isTemporary ? this.#options.folder : undefined)
    this.#machine.start()
    // Arbiter nodes found their registry while the others start.
    const arbiters = this.nodes.filter(({ files }) => this.#options.majorities?.includes(files.cluster))
    const first = arbiters[0] ?? this.nodes[0]!
    // The first node fills the compile cache for the others, which pays only if they are many.
    for (const node of this.started.length > 2 ? [first] : this.started) node.start()
    if (ownAuthority) await this.startAuthority()
    await this.answers(first)
    await this.restart(arbiters)
    if (this.#stopped) return
    for (const one of [...this.relays.values(), ...this.started]) one.start()
    await this.#untilWhole('the network to start', START_MS_MAX)
    // Starting so many processes delays everything, and says nothing about the run.
    this.#machine.start()
  }

  async startRest(): Promise<void> {
    await this.restart(this.#unstarted)
    this.#unstarted = []
  }

  get started(): readonly NodeProcess[] {
    return this.nodes.filter((node) => !this.#unstarted.includes(node))
  }

  async startAuthority(): Promise<void> {
    const authority = await startLocalAuthority({
      port: this.#authorityPort,
      persistFolder: join(this.files.folder, 'authority', 'state'),
      genesis: this.files.genesis,
      site: OUTSIDE,
      authorityKeyJwk: readFileSync(this.files.authorityKeyFile, 'utf8'),
      onSpawn: (child) => {
        this.#watchdog.watch(child.pid!)
        child.once('exit', () => this.#watchdog.forget(child.pid!))
      },
    })
    this.#authority = authority
  }

  /** `heal` for a user, who may also have stopped the control plane, and may ask in the terminal and in the console at once. */
  repair(): Promise<Healed> {
    this.#healing ??= this.#repair().finally(() => {
      this.#healing = null
    })
    return this.#healing
  }

  async #repair(): Promise<Healed> {
    if (this.#authority === undefined) await this.startAuthority()
    if (!this.#stopped) return this.heal()
    // The demo has ended while the control plane was starting.
    await this.stopAuthority()
    return { woken: 0, started: 0 }
  }

  /** Fixes the link between the sites, wakes frozen nodes and restarts dead ones. */
  async heal(): Promise<Healed> {
    this.siteLink?.mend()
    const frozen = this.nodes.filter((node) => node.frozen)
    const dead = this.nodes.filter((node) => !node.running)
    for (const node of frozen) node.thaw()
    await this.restart(dead)
    return { woken: frozen.length, started: dead.length }
  }

  restart(dead: readonly NodeProcess[]): Promise<void> {
    return perCore(dead, async (node) => {
      if (this.#stopped) return
      node.start()
      await this.answers(node)
    })
  }

  /** Waits until a node that was started answers. */
  async answers(node: NodeProcess): Promise<void> {
    const answers = async () => {
      if (!node.running) throw node.startFailure()
      return (await readStatus(node.files)) !== null
    }
    await waitFor(`${node.files.node} to answer`, START_MS_MAX, answers, STATUS_POLL_MS)
  }

  /** Kills all processes at once, because no node has to take over any more. The files stay intact. */
  async stop(): Promise<void> {
    this.#stopped = true
    await Promise.all([...this.nodes, ...this.relays.values()].map((one) => one.kill()))
    this.siteLink?.close()
    await this.stopAuthority()
    this.#watchdog.stop()
  }

  async stopAuthority(): Promise<void> {
    const authority = this.#authority
    this.#authority = undefined
    await authority?.stop()
  }

  statuses(): Promise<Statuses> {
    return readStatuses(this.files.nodes)
  }

  async clusters(): Promise<ClusterView[]> {
    return clusterViews(this.files.nodes, await this.statuses())
  }

  /** Waits for a living master of the cluster. */
  master(cluster: string): Promise<{ readonly node: NodeProcess; readonly epoch: number }> {
    return waitFor(`a master of ${cluster}`, SWITCH_MS_MAX, async () => {
      const own = this.nodes.flatMap(({ files, frozen }) => (files.cluster === cluster && !frozen ? files : []))
      const [view] = clusterViews(own, await readStatuses(own))
      const node = this.nodes.find(({ files }) => files.node === view?.master)
      return node === undefined || view === undefined ? undefined : { node, epoch: view.epoch }
    })
  }

  /**
   * Waits until each of these clusters has a master with a higher epoch, and the chain has continued. Uses the logs of the nodes: requests would
   * slow down the switch that is measured.
   */
  async switched(lost: readonly ClusterEpoch[]): Promise<void> {
    await this.promoted(lost)
    const height = this.timeline.height
    await this.withBlocks(
      'blocks after the switch',
      SWITCH_MS_MAX,
      () => this.timeline.height >= height + BLOCKS_AFTER_SWITCH,
    )
  }

  /** `waitFor` for a condition that needs new blocks. */
  readonly withBlocks: typeof waitFor = (what, boundMs, condition, everyMs) => {
    const asking = () => {
      this.#options.wantBlocks?.()
      return condition()
    }
    return waitFor(what, boundMs, asking, everyMs)
  }

  /** Waits until each of these clusters has a master with a higher epoch. */
  async promoted(lost: readonly ClusterEpoch[]): Promise<void> {
    await waitFor(`new masters of ${lost.map(({ cluster }) => cluster).join(', ')}`, SWITCH_MS_MAX, () =>
      lost.every(({ cluster, epoch }) => this.timeline.isPromotedAbove(cluster, epoch)),
    )
  }

  /** Waits until a recovering master votes again (RC3). */
  recovered({ cluster, epoch }: ClusterEpoch): Promise<number> {
    const ended = () => this.timeline.recoveredAtMs(cluster, epoch)
    return this.withBlocks(`${cluster} to vote again under epoch ${epoch}`, RECOVERY_MS_MAX, ended)
  }

  /** Waits until every node answers and has all blocks decided so far, and every cluster has a standby. */
  whole(): Promise<void> {
    return this.#untilWhole('the network to be whole', WHOLE_MS_MAX)
  }

  /** Waits until all nodes have the same chain and the same result; returns its height. */
  agreed(): Promise<number> {
    return waitFor('all nodes to agree', WHOLE_MS_MAX, async () => agreedHeight(await this.statuses()), STATUS_POLL_MS)
  }

  async #untilWhole(what: string, boundMs: number): Promise<void> {
    const height = this.timeline.height
    const hasCaughtUp = (status: NodeStatus | null) => status !== null && status.height >= height && hasLog(status)
    const isReady = (files: NodeFiles, status: NodeStatus | null) =>
      hasCaughtUp(status) &&
      (status?.role !== 'master' || this.#hasStandby(clusterViews([files], new Map([[files.node, status]]))[0]!))
    let behind: NodeFiles | undefined
    const isWhole = async () => {
      const silent = this.started.find(({ running, frozen }) => !running && !frozen)
      if (silent !== undefined) throw silent.startFailure()
      // Asking all nodes would take much processor time from the one that catches up.
      if (behind !== undefined && !isReady(behind, await readStatus(behind))) return false
      const statuses = await this.statuses()
      behind = this.started.findLast(({ files }) => !isReady(files, statuses.get(files.node) ?? null))?.files
      return behind === undefined && clusterViews(this.files.nodes, statuses).every((view) => this.#hasStandby(view))
    }
    await waitFor(what, boundMs, isWhole, STATUS_POLL_MS).catch((error: unknown) => {
      if (error instanceof ListingError) throw error
      const said = this.started.flatMap(({ files, lastLines }) =>
        lastLines.slice(-3).map((line) => `${files.node}: ${line}`),
      )
      throw new ListingError('INTERNAL', [messageOf(error), ...said], {
        remedy: 'fix what these lines name, or give the machine more free processor time',
      })
    })
  }

  /** Requires a standby at another site than the master, so that the loss of one site cannot take both. */
  #hasStandby({ cluster, master, syncSet }: ClusterView): boolean {
    const sites = syncSet.map((node) => this.files.nodes.find((files) => files.node === node)?.site)
    const { length } = this.started.filter(({ files }) => files.cluster === cluster)
    return master !== null && new Set(sites).size >= Math.min(2, this.#options.nodesPerCluster, length)
  }

  /** A killed node leaves the process of its engine behind. */
  #watchEngine(node: string, { event, pid }: LoggedEvent): void {
    if (event !== 'engine-started' && event !== 'engine-ended') return
    const before = this.#engines.get(node)
    if (before !== undefined) this.#watchdog.forget(before)
    this.#engines.delete(node)
    if (event === 'engine-ended' || typeof pid !== 'number') return
    this.#engines.set(node, pid)
    this.#watchdog.watch(pid)
  }

  #processOf(files: NodeFiles): NodeProcess {
    const node: NodeProcess = new NodeProcess(files, {
      ...this.#optionsOf(files.node),
      onEvent: (event) => {
        this.timeline.record(files, event)
        this.#watchEngine(files.node, event)
        const stalledMs = event.event === 'stalled' ? Number(event.ms) : null
        if (stalledMs !== null && event.at - stalledMs > node.thawedAtMs) this.#machine.late(stalledMs, event.at)
        this.#options.onEvent?.(files.node, event)
      },
    })
    return node
  }

  #relayAt(address: string, name: string): BatonProcess {
    const { genesisFile, folder } = this.files
    const command = ['relay', 'run', '--genesis', genesisFile, '--data', join(folder, name), '--listen', address]
    return new BatonProcess(name, command, { ...this.#optionsOf(name), onEvent: () => undefined })
  }

  #optionsOf(name: string): Omit<NodeProcessOptions, 'onEvent'> {
    const { program, onDeath } = this.#options
    return {
      logFile: join(this.logsFolder, `${name}.log`),
      watchdog: this.#watchdog,
      environment: this.#options.environment?.(name) ?? {},
      program: () => program,
      onDeath: (why) => onDeath(name, why),
    }
  }
}

function settingsOf({ settings }: DemoNetworkOptions): NodeSettings {
  return { ...SETTINGS, ...settings }
}
