/** A network of real processes, and the truth about it, which only the judge may read. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Act } from '@baton/shared/formats/remedy'
import type { NodeStatus } from '../../node-runtime/src/api/node-service.ts'
import { LAST_RELEASE } from '../support/released/releases.ts'
import type { Copy } from './copies.ts'
import { Host, type HostFiles, SERVICE_USER } from './host.ts'
import { get, type Ran, type RunOptions, run, system } from './process.ts'
import type { Product } from './product.ts'
import type { Layout } from './script.ts'
import { Service } from './service.ts'

export const NETWORK = 'soak'
/** The run has a network namespace of its own, so every port is free. */
export const CONTROL_PLANE = 'http://127.0.0.1:8787'
const FIRST_LATER_PORT = 7_200
/** Seconds stand for days. */
const POLICY = { recoverAfterMs: 10_000, settleTimeMs: 5_000, switchesPerHour: 3_600 }
const HEARTBEAT_BLOCK_MS = 1_000

/** A fault outside Baton that stays until somebody undoes it. */
export interface LastingFault {
  readonly name: string
  readonly hosts: readonly Host[]
  /** What undoes it. */
  readonly act: Act
  /** Whether a remedy or an error with this text says which file or setting it is. */
  readonly isNamedIn: (text: string) => boolean
  /** Since when Baton can notice it; null while it has no effect. */
  readonly since: () => number | null
  /** For how long after that the diagnosis may still say "well". */
  readonly noticeMs: number
  readonly undo: () => void
}

export class CommandFailed extends Error {}

class ControlPlane extends Service {
  program: readonly string[]
  protected readonly user: RunOptions

  constructor(program: readonly string[], folder: string) {
    super('the control plane', join(folder, 'logs/control-plane.log'))
    this.program = program
    this.user = { cwd: folder }
  }

  protected begin(): readonly string[] {
    return [...this.program, 'control-plane', 'run', 'control-plane', '--authority-key', 'authority/authority.key.json']
  }

  async answers(): Promise<boolean> {
    return (await get(`${CONTROL_PLANE}/healthz`))?.status === 200
  }
}

export class World {
  readonly folder: string
  readonly layout: Layout
  readonly product: Product
  readonly controlPlane: ControlPlane
  readonly hosts: Host[] = []
  readonly faults = new Set<LastingFault>()
  /** The mount point of each archive that there has been, and the storage behind it. */
  readonly shares = new Map<string, string>()
  readonly revoked: string[] = []
  /** Since the network was last well. */
  readonly evicted = new Set<Host>()
  /** The files of the modules that the members have voted for. */
  readonly modules: string[] = []
  /** The calls whose result depends on the memory of a node, each with the heights that its block lies between. A restored node may stop before it. */
  unrepeatable: { after: number; latest: number }[] = []
  /** The operator has followed advice that lets the last copy of a block go. */
  mayLackBlocks = false
  /** The heights whose last copy was on a lost disk. */
  readonly lostBlocks = new Set<number>()
  /** As of the last audit, or the last loss of a disk. */
  copies: readonly Copy[] = []
  hasHadRetention = false
  #changedAt = 0
  #names = 0

  constructor(folder: string, layout: Layout, product: Product) {
    this.folder = folder
    this.layout = layout
    this.product = product
    this.controlPlane = new ControlPlane(product.baton, folder)
  }

  /** Writes the files of the network. @param prepare may add to them */
  async found(prepare: (nodes: readonly HostFiles[]) => Promise<void>): Promise<void> {
    const {
      sizes,
      arbiter,
      from,
      rules,
      isValidator,
      durability = isValidator ? 'required' : 'preferred',
    } = this.layout
    if (from !== undefined && from !== LAST_RELEASE.version) throw new Error(`${from} is not the last release`)
    const policy = `${this.folder}.policy.json`
    writeFileSync(policy, JSON.stringify(POLICY))
    mkdirSync(this.folder)
    const { nodes } = await this.json<{ nodes: { node: string; cluster: string; site: string; peer: string }[] }>(
      ...['network', 'init', '--network', NETWORK, '--out', '.', '--authority-url', CONTROL_PLANE],
      ...['--layout', 'custom', '--clusters', Object.keys(sizes).join(), '--sites', 'x,y,z', '--preset', 'metro'],
      ...['--policy', policy],
      ...(arbiter === undefined ? [] : ['--majority', arbiter]),
      // Its default would be for three nodes, of which some are left out below.
      ...['--durability', durability],
    )
    system('chmod', '755', this.folder, this.path('nodes'))
    mkdirSync(this.path('logs'))
    system('install', '-d', '-o', String(SERVICE_USER), this.path('backups'))
    const files = nodes
      .filter(({ node, cluster }) => Number(node.at(-1)) <= sizes[cluster]!)
      .map(({ peer, ...one }) => ({ ...one, folder: this.path('nodes', one.node), port: Number(peer.split(':')[1]) }))
    const genesis = { ...JSON.parse(readFileSync(this.genesis, 'utf8')), heartbeatBlockMs: HEARTBEAT_BLOCK_MS }
    // No command founds a network with earlier rules. A genesis of version 1 lacks the field.
    if (rules !== undefined) genesis.rules = rules === 1 ? undefined : rules
    for (const folder of [this.folder, this.path('control-plane'), ...files.map((one) => one.folder)])
      writeFileSync(join(folder, 'genesis.json'), JSON.stringify(genesis))
    const absent = nodes.filter(({ node }) => !files.some((one) => one.node === node)).map(({ node }) => node)
    for (const { folder } of files) tailor(join(folder, 'baton.toml'), absent)
    await prepare(files)
    for (const one of files) this.add(one).runsRelease = from !== undefined
    if (from) this.controlPlane.program = this.product.releasedControlPlane(this.path('old-control-plane'))
    for (const cluster of Object.keys(sizes)) {
      const token = ['--role', 'owner', '--name', 'tester', '--expires', '30d', '--out', `${cluster}.token`]
      await this.must('operator', 'create', '--cluster', cluster, ...token, ...this.asOwner(cluster))
    }
  }

  get genesis(): string {
    return this.path('genesis.json')
  }

  get services(): readonly Service[] {
    return [this.controlPlane, ...this.hosts]
  }

  /** The members that have founded the network. */
  get founders(): readonly string[] {
    return Object.keys(this.layout.sizes)
  }

  /** When a fault, a step or the operator last changed something. */
  get changedAt(): number {
    return this.#changedAt
  }

  touch(): void {
    this.#changedAt = performance.now()
  }

  path(...names: readonly string[]): string {
    return join(this.folder, ...names)
  }

  /** For a name, a port or a file that has not been used. */
  nextNumber(): number {
    return ++this.#names
  }

  nextPort(): number {
    return FIRST_LATER_PORT + 2 * this.nextNumber()
  }

  add(files: HostFiles): Host {
    const host = new Host(files, this.product, this.path('logs'))
    this.hosts.push(host)
    return host
  }

  async remove(host: Host): Promise<void> {
    await host.powerOff()
    if (this.hosts.includes(host)) this.hosts.splice(this.hosts.indexOf(host), 1)
    for (const fault of this.faults) if (!fault.hosts.some((one) => this.hosts.includes(one))) this.undo(fault)
  }

  /** It is evicted and silent, so Baton takes it for gone. */
  isRetired(host: Host): boolean {
    const isCut = [...this.faults].some((fault) => fault.act === 'fix-network' && fault.hosts.includes(host))
    return this.evicted.has(host) && (!host.runs || host.isFrozen || isCut)
  }

  hostsOf(cluster: string): readonly Host[] {
    return this.hosts.filter((host) => host.cluster === cluster)
  }

  /** The hosts that the target of a step stands for now. If no node has the role, another one stands in. */
  async resolve(target: string): Promise<readonly Host[]> {
    const [cluster = '', role] = target.split('/')
    const hosts = cluster === '' ? [...this.hosts] : this.hostsOf(cluster)
    if (role === undefined) return hosts
    const roles = await Promise.all(hosts.map(async (host) => (await host.status())?.role))
    const at = role === 'last' ? roles.findLastIndex((one) => one !== 'master') : roles.indexOf(role as 'master')
    return [hosts.at(at)!]
  }

  async statuses(hosts: readonly Host[] = this.hosts): Promise<readonly NodeStatus[]> {
    return (await Promise.all(hosts.map((host) => host.status()))).flatMap((status) => status ?? [])
  }

  async height(): Promise<number> {
    return Math.max(0, ...(await this.statuses()).map(({ height }) => height))
  }

  /** On the operator's own machine, or on a host as the user of its node. */
  baton(words: readonly string[], where: RunOptions = { cwd: this.folder }): Promise<Ran> {
    return run([...this.product.baton, ...words], where)
  }

  /** @throws CommandFailed */
  async must(...words: readonly string[]): Promise<Ran> {
    return succeeded(words, await this.baton(words))
  }

  /** @throws CommandFailed */
  async mustOn(host: Host, ...words: readonly string[]): Promise<Ran> {
    return succeeded(words, await this.baton(words, host.user))
  }

  async json<T>(...words: readonly string[]): Promise<T> {
    return JSON.parse((await this.must(...words, '--json')).output)
  }

  asOwner(cluster: string): readonly string[] {
    return ['--genesis', this.genesis, '--owner-key', this.path('owners', `${cluster}.key.pem`)]
  }

  /** The address of a cluster's arbiter, and a token. */
  async asOperator(cluster: string): Promise<readonly string[]> {
    const url = cluster === this.layout.arbiter ? `http://${await this.urlOf(cluster)}` : CONTROL_PLANE
    return ['--authority-url', url, '--token', this.path(`${cluster}.token`)]
  }

  /** The API of a node that answers, if there is one. */
  async urlOf(cluster = this.founders[0]!): Promise<string> {
    const hosts = this.hostsOf(cluster)
    const [first] = await this.statuses(hosts)
    return (hosts.find(({ name }) => name === first?.node) ?? hosts[0]!).api
  }

  /** Mounts a new storage for an archive, and returns its mount point. */
  mountShare(): string {
    const point = this.path('shares', `archive-${this.nextNumber()}`)
    const storage = `${point}.storage`
    mkdirSync(dirname(point), { recursive: true })
    system('install', '-d', '-o', String(SERVICE_USER), point, storage)
    system('mount', '--bind', storage, point)
    this.shares.set(point, storage)
    return point
  }

  undo(fault: LastingFault): void {
    fault.undo()
    this.faults.delete(fault)
    this.touch()
  }
}

function succeeded(words: readonly string[], ran: Ran): Ran {
  if (ran.status === 0) return ran
  throw new CommandFailed(`baton ${words.slice(0, 2).join(' ')} has ended with status ${ran.status}: ${ran.text}`)
}

/** `network init` gives all clusters three nodes. */
function tailor(file: string, absent: readonly string[]): void {
  const tables = readFileSync(file, 'utf8').split(/(?=^\[\[peers\]\])/m)
  const text = tables.filter((table) => !absent.some((node) => table.includes(`"${node}"`))).join('')
  writeFileSync(file, text)
}
