/** Three etcd members on this machine. */
import { type ChildProcess, spawn } from 'node:child_process'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { freePorts } from '../../node-runtime/src/trial/local-network/free-ports.ts'
import { waitFor } from '../../node-runtime/src/trial/local-network/wait.ts'
import type { MasterFault } from './client-outage.ts'

interface EtcdMember {
  readonly name: string
  readonly folder: string
  readonly peer: string
  readonly client: string
  process: ChildProcess | null
}

const NAMES = ['m1', 'm2', 'm3'] as const
/** Options of etcd. */
export type EtcdTimes = Readonly<Partial<Record<'heartbeat-interval' | 'election-timeout', number>>>
export const DEFAULT_TIMES: EtcdTimes = {}
export const TUNED_TIMES: EtcdTimes = { 'heartbeat-interval': 10, 'election-timeout': 100 }
const READY_MS_MAX = 30_000
const WRITE_EVERY_MS = 5
const ANSWER_MS_MAX = 500

export class EtcdCluster {
  readonly #members: readonly EtcdMember[]
  readonly #times: EtcdTimes
  #load: NodeJS.Timeout | undefined

  private constructor(members: readonly EtcdMember[], times: EtcdTimes) {
    this.#members = members
    this.#times = times
  }

  static async start(folder: string, times: EtcdTimes): Promise<EtcdCluster> {
    const ports = await freePorts(2 * NAMES.length)
    const url = (at: number) => `http://127.0.0.1:${ports[at]}`
    const cluster = new EtcdCluster(
      NAMES.map((name, at) => ({
        name,
        folder: join(folder, name),
        peer: url(2 * at),
        client: url(2 * at + 1),
        process: null,
      })),
      times,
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
    const leader = await waitFor('a leader', READY_MS_MAX, async () => {
      for (const member of this.#members) {
        const { leader, header } = await this.#ask(member, 'maintenance/status', {}).catch(() => ({}) as Status)
        if (leader !== undefined && leader === header?.member_id) return member
      }
      return undefined
    })
    const others = this.#members.filter((member) => member !== leader)
    leader.process!.kill(fault === 'kill' ? 'SIGKILL' : 'SIGSTOP')
    const struckAt = performance.now()
    const silentMs = (await this.#nextWrite(others)) - struckAt
    if (fault === 'kill') this.#start(leader)
    else leader.process!.kill('SIGCONT')
    await this.whole()
    return silentMs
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

  async #put(member: EtcdMember): Promise<boolean> {
    const write = { key: btoa(member.name), value: btoa('value') }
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
    member.process = spawn('etcd', args, { stdio: 'ignore' })
  }
}

interface Status {
  readonly leader?: string
  readonly header?: { readonly member_id: string }
}
