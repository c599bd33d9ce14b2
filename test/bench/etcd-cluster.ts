/** Three etcd members on this machine: on loopback, or one at each of the places x, y and z. */
import { type ChildProcess, spawn } from 'node:child_process'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { freePorts } from '../../node-runtime/src/trial/local-network/free-ports.ts'
import { waitFor } from '../../node-runtime/src/trial/local-network/wait.ts'
import type { Namespaces } from '../support/sites/namespaces.ts'
import { addressOf } from '../support/sites/places.ts'
import type { MasterFault } from './client-outage.ts'

interface EtcdMember {
  readonly name: string
  readonly folder: string
  readonly peer: string
  readonly client: string
  process: ChildProcess | null
}

/** Each is also the place of the member. */
const NAMES = ['x', 'y', 'z'] as const
/** Options of etcd. */
export type EtcdTimes = Readonly<Partial<Record<'heartbeat-interval' | 'election-timeout', number>>>
export const DEFAULT_TIMES: EtcdTimes = {}
export const TUNED_TIMES: EtcdTimes = { 'heartbeat-interval': 10, 'election-timeout': 100 }
const READY_MS_MAX = 30_000
const WRITE_EVERY_MS = 5
const ANSWER_MS_MAX = 500
/** The first is longer than a usual write between the places. */
const REPEAT_MS = { first: 100, further: 25 }

export class EtcdCluster {
  readonly #members: readonly EtcdMember[]
  readonly #times: EtcdTimes
  readonly #wires: Namespaces | undefined
  #load: NodeJS.Timeout | undefined

  private constructor(members: readonly EtcdMember[], times: EtcdTimes, wires: Namespaces | undefined) {
    this.#wires = wires
    this.#members = members
    this.#times = times
  }

  static async start(folder: string, times: EtcdTimes, wires?: Namespaces): Promise<EtcdCluster> {
    const ports = await freePorts(2 * NAMES.length)
    const url = (name: string, at: number) => `http://${wires ? addressOf(name) : '127.0.0.1'}:${ports[at]}`
    const cluster = new EtcdCluster(
      NAMES.map((name, at) => ({
        name,
        folder: join(folder, name),
        peer: url(name, 2 * at),
        client: url(name, 2 * at + 1),
        process: null,
      })),
      times,
      wires,
    )
    for (const member of cluster.#members) cluster.#start(member)
    await cluster.whole().catch((error: unknown) => {
      cluster.stop()
      throw error
    })
    return cluster
  }

  /** Kills or freezes the leader. Returns how long no write succeeded, in ms, and brings the member back. */
  async strikeLeader(fault: MasterFault): Promise<number> {
    const leader = await this.#leader()
    const others = this.#members.filter((member) => member !== leader)
    leader.process!.kill(fault === 'kill' ? 'SIGKILL' : 'SIGSTOP')
    const struckAt = performance.now()
    const silentMs = (await this.#nextWrite(others)) - struckAt
    if (fault === 'kill') this.#start(leader)
    else leader.process!.kill('SIGCONT')
    await this.whole()
    return silentMs
  }

  /** Makes the member at x the leader, and returns its process. */
  leadAtX(): Promise<ChildProcess> {
    const atX = this.#members[0]!
    return waitFor('the leader to be at x', READY_MS_MAX, async () => {
      const leader = await this.#leader()
      if (leader === atX) return atX.process!
      const { header } = await this.#ask(atX, 'maintenance/status', {})
      await this.#ask(leader, 'maintenance/transfer-leadership', { targetID: header?.member_id }).catch(() => null)
      return undefined
    })
  }

  /** Writes at x. etcd loses a write that it has passed to a lost leader, so a late one is repeated at y and z in turn until any copy succeeds. */
  async write(key: string, value: string): Promise<void> {
    const { promise: written, resolve } = Promise.withResolvers<true>()
    const until = performance.now() + READY_MS_MAX
    for (let copy = 0; performance.now() < until; copy++) {
      const member = this.#members[copy === 0 ? 0 : 1 + (copy % 2)]!
      void this.#put(member, key, value).then((done) => done && resolve(true))
      if (await Promise.race([written, sleep(copy === 0 ? REPEAT_MS.first : REPEAT_MS.further)])) return
    }
    throw new Error('etcd has not taken a write')
  }

  /** Waits until every member takes a write. */
  async whole(): Promise<void> {
    await Promise.all(this.#members.map((member) => this.#writes(member)))
  }

  /** Writes at the members in turn until `stop`. */
  load(perSecond: number): void {
    let turn = 0
    this.#load = setInterval(() => void this.#put(this.#members[turn++ % NAMES.length]!), Math.round(1_000 / perSecond))
  }

  stop(): void {
    clearInterval(this.#load)
    for (const { process } of this.#members) process?.kill('SIGKILL')
  }

  #leader(): Promise<EtcdMember> {
    return waitFor('a leader', READY_MS_MAX, async () => {
      for (const member of this.#members) {
        const { leader, header } = await this.#ask(member, 'maintenance/status', {}).catch(() => ({}) as Status)
        if (leader !== undefined && leader === header?.member_id) return member
      }
      return undefined
    })
  }

  /** When a write first succeeds. A member holds back writes while it has no leader, so new ones are sent all the time. */
  async #nextWrite(members: readonly EtcdMember[]): Promise<number> {
    let at = Number.POSITIVE_INFINITY
    const until = performance.now() + READY_MS_MAX
    while (at === Number.POSITIVE_INFINITY) {
      if (performance.now() > until) throw new Error('etcd has elected no leader')
      for (const member of members) {
        void this.#put(member).then((done) => {
          if (done) at = Math.min(at, performance.now())
        })
      }
      await sleep(WRITE_EVERY_MS)
    }
    return at
  }

  async #writes(member: EtcdMember): Promise<void> {
    await waitFor(`a write at ${member.name}`, READY_MS_MAX, () => this.#put(member))
  }

  async #put(member: EtcdMember, key = member.name, value = 'value'): Promise<boolean> {
    const write = { key: btoa(key), value: btoa(value) }
    const answer = await this.#ask(member, 'kv/put', write).catch(() => null)
    return answer?.header !== undefined
  }

  async #ask({ client }: EtcdMember, path: string, body: object): Promise<Status> {
    const signal = AbortSignal.timeout(ANSWER_MS_MAX)
    const answer = await fetch(`${client}/v3/${path}`, { method: 'POST', body: JSON.stringify(body), signal })
    return (await answer.json()) as Status
  }

  #start(member: EtcdMember): void {
    const { name, folder, peer, client } = member
    const all = this.#members.map((other) => `${other.name}=${other.peer}`).join(',')
    const options = {
      name,
      'data-dir': folder,
      'initial-cluster': all,
      'listen-peer-urls': peer,
      'initial-advertise-peer-urls': peer,
      'listen-client-urls': client,
      'advertise-client-urls': client,
      ...this.#times,
    }
    const args = Object.entries(options).flatMap(([option, value]) => [`--${option}`, String(value)])
    member.process = this.#wires?.start(name, args, `${folder}.log`, 'etcd') ?? spawn('etcd', args, { stdio: 'ignore' })
  }
}

interface Status {
  readonly leader?: string
  readonly header?: { readonly member_id: string }
}
