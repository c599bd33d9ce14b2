/** `/health` and `/metrics` of a relay, on a port of their own. */
import type { Server } from 'node:http'
import type { NodeCertificate } from '@baton/shared/formats/statements/types'
import { Counter, Gauge, Registry } from 'prom-client'
import { http } from '../../../../platform/http/node-http.ts'
import { VERSION } from '../../../../platform/program/version.ts'

export interface Monitored {
  readonly sessions: () => readonly NodeCertificate[]
  readonly streams: () => number
  /** What an operator must fix, or null. */
  readonly problem: () => string | null
}

const CONNECTIONS_MAX = 32
const IDLE_MS = 5_000

export class Monitor {
  /** The owner makes it listen. */
  readonly server: Server
  readonly #monitored: Monitored
  readonly #registry = new Registry()
  readonly #sessions = this.#gauge('baton_relay_sessions', 'Nodes with a session, by cluster', 'cluster')
  readonly #streams = this.#gauge('baton_relay_streams', 'Streams that are joined, or wait for an answer')
  readonly bytes = this.#counter('baton_relay_bytes_total', 'Bytes passed on, by the cluster of the sender', 'cluster')
  readonly refused = this.#counter('baton_relay_refused_total', 'Connections refused, by reason', 'reason')

  constructor(monitored: Monitored) {
    this.#monitored = monitored
    this.#gauge('baton_build_info', 'The version of the program', 'version').set({ version: VERSION }, 1)
    this.server = http.createServer(
      { requestTimeout: IDLE_MS, connectionsCheckingInterval: IDLE_MS },
      (request, response) => {
        void this.#answer(request.url?.split('?')[0]).then(([status, type, body]) =>
          response.writeHead(status, { 'content-type': type, connection: 'close' }).end(body),
        )
      },
    )
    this.server.setTimeout(IDLE_MS).maxConnections = CONNECTIONS_MAX
  }

  stop(): void {
    this.server.close().closeAllConnections()
  }

  async #answer(path: string | undefined): Promise<readonly [status: number, type: string, body: string]> {
    const [sessions, streams] = [this.#monitored.sessions(), this.#monitored.streams()]
    if (path === '/health') {
      const problem = this.#monitored.problem()
      const health = { healthy: problem === null, problem, sessions: sessions.length, streams }
      return [health.healthy ? 200 : 503, 'application/json', JSON.stringify(health)]
    }
    if (path !== '/metrics') return [404, 'text/plain', 'a relay answers /health and /metrics\n']
    this.#sessions.reset()
    for (const { cluster } of sessions) this.#sessions.inc({ cluster })
    this.#streams.set(streams)
    return [200, this.#registry.contentType, await this.#registry.metrics()]
  }

  #gauge(name: string, help: string, ...labelNames: string[]): Gauge {
    return new Gauge({ name, help, labelNames, registers: [this.#registry] })
  }

  #counter(name: string, help: string, ...labelNames: string[]): Counter {
    return new Counter({ name, help, labelNames, registers: [this.#registry] })
  }
}
