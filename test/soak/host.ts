/** One host: its disk, its baton.toml and its node. */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { NodeStatus } from '../../node-runtime/src/api/node-service.ts'
import { get, type RunOptions, system } from './process.ts'
import type { Product } from './product.ts'
import { Service } from './service.ts'

export const SERVICE_USER = 61_000
/** The disk is in memory, where only its files take room. */
export const DISK_SIZE = '64g'

export interface HostFiles {
  readonly node: string
  readonly cluster: string
  readonly site: string
  readonly folder: string
  /** For peers. The API has the next port. */
  readonly port: number
}

export interface Typo {
  /** What a remedy must say. */
  readonly named: RegExp
  /** Changes the text of baton.toml. */
  readonly typo: (text: string) => string
}

type Settings = Record<string, string | number | boolean | undefined>

export class Host extends Service {
  readonly cluster: string
  readonly site: string
  readonly folder: string
  readonly port: number
  /** Null: the program under test. */
  runsRelease = false
  /** The folder of its newest backup. */
  backup: string | null = null
  /** The folder of `baton backup --keep`, on a share. */
  series: string | null = null
  /** Made by `baton key rotate`, and not installed yet. */
  nextKey: string | null = null
  /** Announces that key of an arbiter node. Empty once it is in the owner's file. */
  keyNotice = ''
  /** Keys of `[history]` and `[archive]`, such as `history.keep`. */
  readonly settings: Settings = {}
  readonly typos = new Set<Typo>()
  /** The one with which its node was last started. */
  readTypo: Typo | null = null
  readonly #product: Product
  readonly #written: string
  #maintenance: Promise<unknown> = Promise.resolve()

  constructor({ node, cluster, site, folder, port }: HostFiles, product: Product, logs: string) {
    super(node, join(logs, `${node}.log`))
    this.cluster = cluster
    this.site = site
    this.folder = folder
    this.port = port
    this.#product = product
    this.#written = readFileSync(this.path('baton.toml'), 'utf8')
    const made = `${this.data}.made`
    system('sh', '-c', 'mkdir -p "$1" && mv "$1" "$2"', 'sh', this.data, made)
    mkdirSync(this.data)
    system('mount', '-t', 'tmpfs', '-o', `size=${DISK_SIZE},mode=700`, 'tmpfs', this.data)
    this.fillDisk(made)
    rmSync(made, { recursive: true })
  }

  get api(): string {
    return `127.0.0.1:${this.port + 1}`
  }

  get data(): string {
    return this.path('data')
  }

  /** The oldest first. */
  get dailyBackups(): readonly string[] {
    const { series } = this
    const names = series !== null && existsSync(series) ? readdirSync(series) : []
    return names.sort().flatMap((name) => (name.endsWith('Z') ? join(series!, name) : []))
  }

  /** A firewall tells the hosts apart by their group. */
  get user(): Required<Omit<RunOptions, 'signal'>> {
    return { cwd: this.folder, uid: SERVICE_USER, gid: SERVICE_USER + (this.port % 1_000) }
  }

  protected begin(): readonly string[] {
    this.readTypo = [...this.typos][0] ?? null
    const program = this.runsRelease ? this.#product.releasedNode : this.#product.baton
    return [...program, 'run', '--config', this.path('baton.toml')]
  }

  path(name: string): string {
    return join(this.folder, name)
  }

  async status(): Promise<NodeStatus | null> {
    const answer = this.runs && !this.isFrozen ? await get<NodeStatus>(`http://${this.api}/v1/status`) : null
    return answer?.status === 200 ? answer.body : null
  }

  async answers(): Promise<boolean> {
    return (await this.status()) !== null
  }

  /** It froze before it opened its API. Other hosts cannot tell it from one that is down, as the manual says. */
  get isFrozenAtStart(): boolean {
    const listening = `:${(this.port + 1).toString(16).toUpperCase()} 00000000:0000 0A`
    return this.isFrozen && !readFileSync('/proc/net/tcp', 'utf8').includes(listening)
  }

  get hasHadLink(): boolean {
    return existsSync(this.log) && readFileSync(this.log, 'utf8').includes('"event":"master-known"')
  }

  hasTakenState(height: number): boolean {
    return new RegExp(`"event":"state-taken".*"height":${height},`).test(readFileSync(this.log, 'utf8'))
  }

  /** After it has copied a state, the node stops and starts again inside its process. Infinite if it never has. */
  get copiedStateMsAgo(): number {
    const times = readFileSync(this.log, 'utf8').matchAll(/"at":([\d.]+),.*"event":"state-taken"/g)
    return Date.now() - Number([...times].at(-1)?.[1] ?? Number.NEGATIVE_INFINITY)
  }

  /** The node reads the file at its next start. */
  configure(settings: Settings = {}): void {
    const given = Object.entries(Object.assign(this.settings, settings)).filter(([, value]) => value !== undefined)
    const tables = [...Map.groupBy(given, ([key]) => key.split('.')[0])].flatMap(([table, pairs]) => [
      `\n[${table}]`,
      ...pairs.map(([key, value]) => `${key.split('.')[1]} = ${JSON.stringify(value)}`),
    ])
    const text = [this.#written, ...tables, ''].join('\n')
    writeFileSync(
      this.path('baton.toml'),
      [...this.typos].reduce((before, { typo }) => typo(before), text),
    )
  }

  emptyDisk(): void {
    for (const name of readdirSync(this.data)) rmSync(join(this.data, name), { recursive: true })
  }

  fillDisk(from: string): void {
    system('cp', '-a', `${from}/.`, this.data)
    this.giveToService()
  }

  giveToService(): void {
    system('chown', '-R', `${SERVICE_USER}:${SERVICE_USER}`, this.folder)
  }

  /** Two people do not work on one host at once. Faults wait for nobody. */
  maintain<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#maintenance.then(work)
    this.#maintenance = done.catch(() => undefined)
    return done
  }
}
