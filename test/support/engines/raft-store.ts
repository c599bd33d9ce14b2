/** The Raft sample as three members of two nodes, with a checker on its wire and clients that remember what was acknowledged. */
import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import type { NetworkFiles } from '../../../node-runtime/src/operator/network/init.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { addEngine, buildRaftStore } from './guarded.ts'
import { RaftWire } from './raft-wire.ts'

export const MEMBERS = ['c1', 'c2', 'c3']
const ANSWER_MS_MAX = 3_000
const SERVED_MS_MAX = 90_000
const WRITE_PAUSE_MS = 100
const READERS = 16
/** After the death of its node, a program's first line of output would end it by SIGPIPE. */
const LOGGING_TO_FILE = ['sh', '-c', 'exec "$@" 2>>raft.log', 'sh']

export class RaftStore {
  readonly wire = new RaftWire()
  /** Each key is written once, with itself as its value. */
  readonly acknowledged: string[] = []
  readonly #servers: Server[] = [this.wire.server]
  #ports: readonly number[] = []
  #keys = 0
  #isClosed = false

  /** @param hasLocalDisks each node keeps its own log, and nothing fences a writer */
  async prepare({ nodes, folder }: NetworkFiles, hasLocalDisks: boolean): Promise<void> {
    const program = buildRaftStore(folder)
    const [wirePort, ...ports] = await freePorts(1 + nodes.length)
    await once(this.wire.server.listen(wirePort, '127.0.0.1'), 'listening')
    this.#ports = ports
    for (const own of nodes) {
      const hosts = nodes.map(
        ({ cluster, node }, at) =>
          `${cluster}/${node}=127.0.0.1:${node === own.node ? '' : `${wirePort}/`}${ports[at]}`,
      )
      const socket = join(own.folder, 'local.sock')
      if (hasLocalDisks) this.#servers.push(localDisk().listen(socket))
      addEngine(own, [...LOGGING_TO_FILE, ...(hasLocalDisks ? ['env', `BATON_LOG=${socket}`] : []), program, ...hosts])
    }
  }

  /** Writes to each host until `close`, also to a program whose node is no longer master. */
  keepWriting(): void {
    for (const port of this.#ports) void this.#write(port)
  }

  /** Waits until writes that begin from now on are acknowledged. */
  async serves(): Promise<void> {
    const [begun, known] = [this.#keys, this.acknowledged.length]
    const count = () => this.acknowledged.slice(known).filter((key) => Number(key) > begun).length
    await waitFor('acknowledged writes', SERVED_MS_MAX, () => count() >= 10)
  }

  /** The acknowledged keys that the store lacks. */
  async lost(from = 0): Promise<string[]> {
    const keys = this.acknowledged.slice(from).values()
    const lost: string[] = []
    const read = async (host: number) => {
      for (const key of keys) {
        const value = await waitFor(`the value of ${key}`, SERVED_MS_MAX, async () => {
          const answer = await ask(this.#ports[host % this.#ports.length]!, key)
          if (answer === undefined) host++
          return answer
        })
        if (value !== key) lost.push(key)
      }
    }
    await Promise.all(Array.from({ length: READERS }, (_, at) => read(at)))
    return lost
  }

  close(): void {
    this.#isClosed = true
    for (const server of this.#servers) server.close().closeAllConnections()
  }

  async #write(port: number): Promise<void> {
    while (!this.#isClosed) {
      const key = String(++this.#keys)
      if ((await ask(port, key, { method: 'PUT', body: key })) === key) this.acknowledged.push(key)
      await sleep(WRITE_PAUSE_MS)
    }
  }
}

/** Undefined: the outcome is unknown. */
function ask(port: number, key: string, init: RequestInit = {}): Promise<string | undefined> {
  return fetch(`http://127.0.0.1:${port}/kv/${key}`, { ...init, signal: AbortSignal.timeout(ANSWER_MS_MAX) })
    .then(async (response) => {
      const text = await response.text()
      return response.status === 503 ? undefined : text
    })
    .catch(() => undefined)
}

/** The API of the log over one host's own disk, which outlasts the processes of that host. */
function localDisk(): Server {
  let log: Buffer[] = []
  return createServer({ keepAliveTimeout: 0 }, async (request, response) => {
    const body = await buffer(request).catch(() => null)
    if (body !== null) log = request.url === '/v1/checkpoint' ? [body] : [...log, body]
    response.end(request.url === '/v1/read' ? Buffer.concat(log) : undefined)
  })
}
