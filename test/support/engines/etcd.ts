import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { appendFileSync, copyFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import type { NetworkFiles, NodeFiles } from '../../../node-runtime/src/operator/network/init.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import type { Member } from './member.ts'

const SCRIPT = join(import.meta.dirname, '../../../docs/start/etcd.sh')
const ACTS = ['fence', 'promote', 'demote', 'probe'] as const
const OTHERS = ['m2', 'm3'] as const
const BOUND_MS = 60_000

interface Addresses {
  readonly peer: string
  readonly client: string
}

/** One member of three, with the commands of docs/start/etcd.sh. */
export class EtcdMember implements Member {
  readonly #addresses = new Map<string, Addresses>()
  readonly #others: ChildProcess[] = []
  #nodes: readonly NodeFiles[] = []
  #writes = 0

  async prepare({ folder, nodes }: NetworkFiles): Promise<void> {
    this.#nodes = nodes
    const names = [...OTHERS, ...nodes.map(({ node }) => node)]
    const ports = await freePorts(2 * names.length)
    const url = (at: number) => `http://127.0.0.1:${ports[at]}`
    for (const [at, name] of names.entries()) {
      this.#addresses.set(name, { peer: url(2 * at), client: url(2 * at + 1) })
    }
    for (const name of OTHERS) this.#startOther(name, join(folder, name))
    for (const node of nodes) this.#configure(node)
  }

  async begin(): Promise<void> {
    this.ctl('m2', 'put', 'asset', 'kept')
  }

  /** The member beside the master takes a write, which it can only while it belongs to the cluster. */
  async takesPart(network: Parameters<Member['takesPart']>[0]): Promise<void> {
    this.#writes += 1
    await waitFor('a write through the member', BOUND_MS, async () => {
      try {
        const { name } = await network.master('c1')
        this.ctl(name, 'put', 'write', String(this.#writes))
        return true
      } catch {
        return undefined
      }
    })
  }

  readonly killChain = ({ folder }: NodeFiles): void => {
    const pid = pidIn(folder)
    if (pid !== null && isRunning(pid)) process.kill(pid, 'SIGKILL')
  }

  async isSound(): Promise<void> {
    expect(this.ctl('m2', 'get', 'asset', '--print-value-only')).toBe('kept')
    expect(this.ctl('m2', 'get', 'write', '--print-value-only')).toBe(String(this.#writes))
    expect(this.members()).toHaveLength(3)
    // Earlier members end themselves when they learn that they were removed.
    await waitFor('one process of the member', BOUND_MS, () => this.running().length === 1)
  }

  killOther(name: (typeof OTHERS)[number]): void {
    this.#others[OTHERS.indexOf(name)]!.kill('SIGKILL')
  }

  end(): void {
    for (const other of this.#others) other.kill('SIGKILL')
    for (const pid of this.running()) process.kill(pid, 'SIGKILL')
  }

  /** @throws Error when the member does not answer */
  ctl(name: string, ...command: string[]): string {
    const options = [`--endpoints=${this.#addresses.get(name)!.client}`, '--command-timeout=5s']
    const env = { ...process.env, ETCDCTL_API: '3' }
    return execFileSync('etcdctl', [...options, ...command], { encoding: 'utf8', env, stdio: 'pipe' }).trim()
  }

  members(): readonly string[] {
    return this.ctl('m2', 'member', 'list').split('\n')
  }

  /** Process ids of the member, one for each node that runs it. */
  running(): readonly number[] {
    return this.#nodes.flatMap(({ folder }) => pidIn(folder) ?? []).filter(isRunning)
  }

  #startOther(name: string, folder: string): void {
    const { peer, client } = this.#addresses.get(name)!
    const cluster = OTHERS.map((other) => `${other}=${this.#addresses.get(other)!.peer}`).join(',')
    const urls = ['--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer]
    const clients = ['--listen-client-urls', client, '--advertise-client-urls', client]
    const data = ['--name', name, '--data-dir', folder, '--initial-cluster', cluster]
    this.#others.push(spawn('etcd', [...data, ...urls, ...clients], { stdio: 'ignore' }))
  }

  #configure({ node, folder, configFile }: NodeFiles): void {
    const { peer, client } = this.#addresses.get(node)!
    copyFileSync(SCRIPT, join(folder, 'etcd.sh'))
    const seen = OTHERS.map((name) => this.#addresses.get(name)!.client).join(',')
    const own = this.#nodes.map((each) => this.#addresses.get(each.node)!.peer).join(' ')
    const lines = [`OTHERS=${seen}`, `OWN_PEERS="${own}"`, `PEER_URL=${peer}`, `CLIENT_URL=${client}`, 'DATA=etcd']
    writeFileSync(join(folder, 'etcd.env'), `${lines.join('\n')}\n`)
    const commands = ACTS.map((act) => `${act} = ["./etcd.sh", "${act}"]`)
    appendFileSync(configFile, `\n[engine]\nkind = "exec"\n${commands.join('\n')}\n`)
  }
}

function pidIn(folder: string): number | null {
  const file = join(folder, 'etcd.pid')
  return existsSync(file) ? Number(readFileSync(file, 'utf8')) : null
}

function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return true
  } catch {
    return false
  }
}
