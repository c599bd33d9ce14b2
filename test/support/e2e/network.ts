/**
 * A small network of real processes for one test file: workerd, and `baton run` for every node, on free ports in a
 * temporary folder. `stop` ends all processes and removes the folder, whatever the test did. If the test runner itself
 * is killed, the nodes end when their standard input closes, and a watchdog kills the rest.
 */

import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ClusterPolicy, Genesis, TimingPreset } from '@baton/shared/formats/genesis/genesis'
import type { NodeStatus } from '../../../node-runtime/src/api/node-service.ts'
import { BatonClient } from '../../../node-runtime/src/client/baton-client.ts'
import { applicationIn } from '../../../node-runtime/src/operator/application/trial-genesis.ts'
import {
  type LocalAuthority,
  startLocalAuthority,
} from '../../../node-runtime/src/operator/control-plane/local-authority.ts'
import { addressesOfPorts } from '../../../node-runtime/src/operator/network/addresses.ts'
import {
  createNetwork,
  type NetworkFiles,
  type NewcomerFiles,
  type NodeFiles,
} from '../../../node-runtime/src/operator/network/init.ts'
import { planLayout } from '../../../node-runtime/src/operator/network/layouts.ts'
import { type ClusterPlan, withMajorities } from '../../../node-runtime/src/operator/network/plan.ts'
import { Watchdog } from '../../../node-runtime/src/platform/program/watchdog.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import {
  type NewcomerOptions,
  prepareNewcomer,
  withOwnerOf,
} from '../../../node-runtime/src/trial/local-network/members.ts'
import { type LoggedEvent, NodeProcess } from '../../../node-runtime/src/trial/local-network/node-process.ts'
import {
  agreedHeight,
  type ClusterView,
  clusterViews,
  hasLog,
  readStatus,
  type Statuses,
} from '../../../node-runtime/src/trial/local-network/node-status.ts'
import { Timeline } from '../../../node-runtime/src/trial/local-network/timeline.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { getUnverified } from '../connections/get-unverified.ts'

/** Generous: the machine may be busy, and no test measures these times. */
const START_MS_MAX = 90_000
const SWITCH_MS_MAX = 45_000
const WHOLE_MS_MAX = 60_000
const END_MS_MAX = 20_000
const LOG_END_CHARACTERS = 3_000
const LAST_EVENTS = 25
const SETTINGS = { logLevel: 'info', voteJournal: true } as const
const CLOSED_API = {
  settings: { ...SETTINGS, isApiClosed: true },
  ledgerSettings: { 'format-1': 1, 'unknown-keys': 1 },
} as const
const STATUS_MS_MAX = 2_000
const ELECTION_EVENTS = new Set([
  'role',
  'suspected',
  'ownStall',
  'claimSent',
  'claimRefused',
  'tokenSeen',
  'promoted',
  'noSuccessor',
])

export interface E2eOptions {
  /** The number of nodes of each cluster: c1, c2, … */
  readonly clusters: readonly number[]
  /** Default: x and y. */
  readonly sites?: readonly string[]
  /** Clusters whose nodes are their own arbiter (MJ1); default: none. */
  readonly majorities?: readonly string[]
  /** Timing preset of every cluster's genesis policy; default `lan`. On a busy machine a slower preset avoids needless switches. */
  readonly preset?: TimingPreset
  /** Single values of the policy that override the preset. */
  readonly policy?: Partial<ClusterPolicy>
  /** The rules with which the network begins; default: those of a new network. */
  readonly rules?: 1 | 2 | 3 | 4
  /** The APIs have TLS and ask for tokens, so clients need `files.context`. The ledger takes any key all the same. */
  readonly isApiClosed?: boolean
  /** The module of genesis. `prepare` must give it to the nodes. */
  readonly module?: string
  /** Runs after the files are written and before any process starts. */
  readonly prepare?: (files: NetworkFiles) => void | Promise<void>
  /** Undoes `prepare`. Runs after all processes have ended and before the folder is removed. */
  readonly release?: () => void
  /** The program that a node starts with; default: the current one. Asked again at every `start`. */
  readonly programOf?: (node: string) => string | undefined
  /** The bundled Worker that the control plane starts with; default: the current one. Asked again at every `startAuthority`. */
  readonly workerOf?: () => string | undefined
  /** Environment variables for the first run of a node. */
  readonly environmentOf?: (node: string) => Readonly<Record<string, string>>
}

export interface AuthoritySecrets {
  /** JWK of the authority. */
  readonly keyFile: string
  /** Files with the key changes that owners have signed since genesis. */
  readonly changes?: readonly string[]
}

export class E2eNetwork {
  readonly folder: string
  files: NetworkFiles
  /** What `judge` checks signatures against: genesis, with the keys that a test has installed since. */
  trusted: Genesis
  readonly isApiClosed: boolean
  readonly timeline = new Timeline()
  readonly #nodes: Map<string, NodeProcess>
  readonly #events = new Map<string, LoggedEvent[]>()
  readonly #environments = new Map<string, Record<string, string>>()
  /** How each process ended that the test did not kill, by node, since its last start. */
  readonly #endings = new Map<string, string>()
  readonly #clients: BatonClient[] = []
  readonly #watchdog = new Watchdog()
  readonly #authorityPort: number
  #secrets: AuthoritySecrets
  readonly #release: () => void
  readonly #programOf: (node: string) => string | undefined
  readonly #workerOf: () => string | undefined
  #authority: LocalAuthority | null = null

  private constructor(folder: string, files: NetworkFiles, authorityPort: number, options: E2eOptions) {
    this.folder = folder
    this.files = files
    this.trusted = files.genesis
    this.isApiClosed = options.isApiClosed === true
    this.#secrets = { keyFile: files.authorityKeyFile }
    this.#authorityPort = authorityPort
    this.#release = options.release ?? (() => undefined)
    this.#programOf = options.programOf ?? (() => undefined)
    this.#workerOf = options.workerOf ?? (() => undefined)
    mkdirSync(join(folder, 'logs'))
    this.#nodes = new Map(files.nodes.map((node) => [node.node, this.#processOf(node)]))
  }

  /** Resolves when every node is up and every cluster has its master and, with more than one node, a standby. */
  static async start(options: E2eOptions): Promise<E2eNetwork> {
    const { clusters, preset = 'lan', prepare, environmentOf } = options
    const folder = mkdtempSync(join(tmpdir(), 'baton-e2e-'))
    try {
      const [authorityPort, ...ports] = await freePorts(1 + 2 * clusters.reduce((sum, nodes) => sum + nodes, 0))
      const files = await createNetwork({
        network: 'e2e',
        out: join(folder, 'network'),
        clusters: withMajorities(layoutOf(clusters, options.sites), options.majorities ?? []),
        addressOf: addressesOfPorts(ports),
        authorityUrl: `http://127.0.0.1:${authorityPort}`,
        settings: SETTINGS,
        ...(options.isApiClosed && CLOSED_API),
        preset,
        ...(options.rules === undefined ? {} : { rules: options.rules }),
        ...(options.policy === undefined ? {} : { policy: options.policy }),
        ...(options.module === undefined ? {} : { application: await applicationIn(options.module) }),
      })
      const network = new E2eNetwork(folder, files, authorityPort!, options)
      try {
        await prepare?.(files)
        network.#watchdog.start()
        await network.startAuthority()
        for (const name of network.#nodes.keys()) network.start(name, environmentOf?.(name))
        await network.whole(START_MS_MAX)
        return network
      } catch (error) {
        await network.stop()
        throw error
      }
    } catch (error) {
      rmSync(folder, { recursive: true, force: true })
      throw error
    }
  }

  get authorityUrl(): string {
    return `http://127.0.0.1:${this.#authorityPort}`
  }

  /** Adds a node that joined later, so that `whole` and `agreed` include it. Does not start it. */
  adopt(node: NodeFiles): void {
    this.files = { ...this.files, nodes: [...this.files.nodes, node] }
    this.#nodes.set(node.node, this.#processOf(node))
  }

  /** Writes the files of a further member, and adopts its nodes. Nobody has admitted it yet, and no node runs. */
  async newcomer(options: Omit<NewcomerOptions, 'authorityUrl'>, known = this.files.nodes): Promise<NewcomerFiles> {
    const terms = { authorityUrl: this.authorityUrl, settings: SETTINGS, ...options }
    const newcomer = await prepareNewcomer({ ...this.files, nodes: known }, terms)
    this.files = withOwnerOf(this.files, newcomer)
    for (const node of newcomer.nodes) this.adopt(node)
    return newcomer
  }

  /** Kills the nodes of a former member. `whole` and `agreed` leave them out from now on. */
  async retire(cluster: string): Promise<void> {
    for (const node of this.nodes.filter(({ files }) => files.cluster === cluster)) {
      await node.kill()
      this.#nodes.delete(node.files.node)
    }
    this.files = { ...this.files, nodes: this.files.nodes.filter((node) => node.cluster !== cluster) }
  }

  get nodes(): readonly NodeProcess[] {
    return [...this.#nodes.values()]
  }

  node(name: string): NodeProcess {
    const node = this.#nodes.get(name)
    if (node === undefined) throw new Error(`this network has no node ${name}`)
    return node
  }

  /** Starts a stopped node, with these environment variables for this run only. */
  start(name: string, environment: Readonly<Record<string, string>> = {}): void {
    const node = this.node(name)
    const variables = this.#environments.get(name)!
    this.#endings.delete(name)
    Object.assign(variables, environment)
    node.start()
    for (const key of Object.keys(environment)) delete variables[key]
  }

  /** Sends a signal to one node. For `SIGKILL` use `node(name).kill()`. */
  signal(name: string, signal: 'SIGTERM' | 'SIGINT'): void {
    const { pid } = this.node(name)
    if (pid === undefined) throw new Error(`${name} does not run`)
    process.kill(pid, signal)
  }

  /** How a node ended that the test did not kill: `exit status N`, or the name of a signal. */
  ended(name: string, boundMs: number = END_MS_MAX): Promise<string> {
    return waitFor(`the end of ${name}`, boundMs, () => this.#endings.get(name))
  }

  /** All events that a node logged, in order, over all its runs. */
  events(name: string): readonly LoggedEvent[] {
    return this.#events.get(name) ?? []
  }

  /** The election events that the nodes of a cluster logged, in order: for the message of a failed check. */
  electionOf(cluster: string): string {
    const all = this.nodes.flatMap(({ files }) => {
      if (files.cluster !== cluster) return []
      return this.events(files.node).map((event) => ({ node: files.node, ...event }))
    })
    const told = all.filter(({ event }) => ELECTION_EVENTS.has(event)).sort((a, b) => a.at - b.at)
    return told.map((event) => JSON.stringify(event)).join('\n')
  }

  /** The whole log of a node, including standard error. */
  logOf(name: string): string {
    return readFileSync(this.#logFile(name), 'utf8')
  }

  /** Kills workerd with `SIGKILL`. */
  async killAuthority(): Promise<void> {
    const authority = this.#authority
    if (authority === null) return
    process.kill(authority.pid, 'SIGKILL')
    // Waits until the process is seen to be dead.
    await authority.stop()
    this.#watchdog.forget(authority.pid)
    this.#authority = null
  }

  /** Starts the control plane. If `secrets` is given, this and later starts use it. */
  async startAuthority(secrets: AuthoritySecrets = this.#secrets): Promise<void> {
    this.#secrets = secrets
    const workerScript = this.#workerOf()
    this.#authority = await startLocalAuthority({
      ...(workerScript === undefined ? {} : { workerScript }),
      port: this.#authorityPort,
      persistFolder: join(this.files.folder, 'authority', 'state'),
      genesis: this.files.genesis,
      authorityKeyJwk: readFileSync(secrets.keyFile, 'utf8'),
      authorityChanges: (secrets.changes ?? []).map((file) => readFileSync(file, 'utf8').trim()).join('\n'),
      site: 'outside',
    })
    this.#watchdog.watch(this.#authority.pid)
  }

  /** A client of these nodes (default: all). `stop` closes it. */
  client(names?: readonly string[]): BatonClient {
    const nodes = names === undefined ? this.files.nodes : names.map((name) => this.node(name).files)
    const urls = nodes.map(({ apiAddress }) => apiAddress)
    const client = new BatonClient({ urls, attemptMs: 3_000, retryForMs: 60_000, route: 'turn' })
    this.#clients.push(client)
    return client
  }

  status(name: string): Promise<NodeStatus | null> {
    return this.#statusOf(this.node(name).files)
  }

  async #statusOf(node: NodeFiles): Promise<NodeStatus | null> {
    if (!this.isApiClosed) return readStatus(node)
    const { apiToken } = this.files.context.clusters.find(({ cluster }) => cluster === node.cluster)!
    const answer = await getUnverified(`https://${node.apiAddress}/v1/status`, STATUS_MS_MAX, apiToken).catch(
      () => null,
    )
    return answer?.status === 200 ? JSON.parse(answer.body) : null
  }

  async #statuses(): Promise<Statuses> {
    return new Map(
      await Promise.all(this.files.nodes.map(async (node) => [node.node, await this.#statusOf(node)] as const)),
    )
  }

  async clusters(): Promise<ClusterView[]> {
    return clusterViews(this.files.nodes, await this.#statuses())
  }

  async epochs(): Promise<Readonly<Record<string, number>>> {
    return Object.fromEntries((await this.clusters()).map(({ cluster, epoch }) => [cluster, epoch]))
  }

  /** The running master of a cluster under `epochMin` or a higher epoch. Waits until there is one. */
  master(cluster: string, epochMin = 1): Promise<{ readonly name: string; readonly epoch: number }> {
    return this.#waitFor(`a master of ${cluster} under epoch ${epochMin}`, SWITCH_MS_MAX, async () => {
      const view = (await this.clusters()).find((candidate) => candidate.cluster === cluster)
      if (view === undefined || view.master === null || view.epoch < epochMin) return undefined
      return { name: view.master, epoch: view.epoch }
    })
  }

  /** Waits until every node runs and follows, and every cluster has its master and standby. */
  whole(boundMs: number = WHOLE_MS_MAX): Promise<true> {
    return this.#waitFor('the network to be whole', boundMs, async () => {
      const statuses = await this.#statuses()
      const dead = this.nodes.find(({ running, frozen }) => !running && !frozen)
      if (dead !== undefined) throw this.#failure(dead.files.node)
      const ready = [...statuses.values()].every((status) => status !== null && hasLog(status))
      const views = clusterViews(this.files.nodes, statuses)
      const complete = ({ cluster, master, syncSet }: ClusterView) => {
        const size = this.files.nodes.filter((node) => node.cluster === cluster).length
        return master !== null && syncSet.length >= Math.min(2, size)
      }
      return ready && views.every(complete)
    })
  }

  /** Waits until all nodes have the same chain and result, and returns its height. */
  agreed(): Promise<number> {
    return this.#waitFor('all nodes to agree', WHOLE_MS_MAX, async () => agreedHeight(await this.#statuses()))
  }

  /** Kills all processes and removes the folder. */
  async stop(): Promise<void> {
    await Promise.all(this.#clients.map((client) => client.close()))
    await Promise.all(this.nodes.map((node) => node.kill()))
    await this.#authority?.stop()
    this.#authority = null
    this.#watchdog.stop()
    this.#release()
    rmSync(this.folder, { recursive: true, force: true })
  }

  #failure(name: string): Error {
    const why = this.#endings.get(name) ?? 'killed'
    return new Error(`${name} does not run (${why}); its log ends with\n${this.logOf(name).slice(-LOG_END_CHARACTERS)}`)
  }

  /** The logs go with the folder, so a wait that fails quotes what each node has said last. */
  #waitFor: typeof waitFor = (...wait) =>
    waitFor(...wait).catch((error: Error) => {
      const said = [...this.#events].flatMap(([name, events]) =>
        events
          .filter(({ event }) => event !== 'decided')
          .slice(-LAST_EVENTS)
          .map(({ at, msg }) => `${new Date(at).toISOString()} ${name}: ${msg}`),
      )
      throw new Error([error.message, ...said.toSorted()].join('\n'), { cause: error })
    })

  #logFile(name: string): string {
    return join(this.folder, 'logs', `${name}.log`)
  }

  #processOf(node: NodeFiles): NodeProcess {
    const events: LoggedEvent[] = []
    const environment = {}
    this.#events.set(node.node, events)
    this.#environments.set(node.node, environment)
    return new NodeProcess(node, {
      environment,
      logFile: this.#logFile(node.node),
      watchdog: this.#watchdog,
      program: () => this.#programOf(node.node),
      onEvent: (event) => {
        events.push(event)
        this.timeline.record(node, event)
      },
      onDeath: (why) => void this.#endings.set(node.node, why),
    })
  }
}

/** Places clusters of different sizes on the sites. */
function layoutOf(sizes: readonly number[], sites: readonly string[] = ['x', 'y']): readonly ClusterPlan[] {
  const clusters = sizes.map((_, index) => `c${index + 1}`)
  const plan = planLayout({
    layout: 'custom',
    clusters,
    sites,
    nodesPerCluster: Math.max(...sizes),
  })
  return plan.map(({ cluster, nodes }, index) => ({ cluster, nodes: nodes.slice(0, sizes[index]) }))
}
