/**
 * The link between the sites of a local network, which can be cut without root: a node dials the nodes of other sites through a proxy in this
 * process. Links within a site, clients, the control plane and nodes that join later are not affected.
 */
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { connect, createServer, type Server, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import type { NodeFiles } from '../../operator/network/init.ts'
import { parseAddress } from '../../platform/sockets/address.ts'
import { freePorts } from './free-ports.ts'

const HOST = '127.0.0.1'
/** How often a proxy looks whether its node listens again. */
const LOOK_MS = 50

export class SiteLink {
  readonly #servers: Server[] = []
  readonly #sockets = new Set<Socket>()
  /** Null while the link works. */
  #cut: PromiseWithResolvers<void> | null = null
  #closed = false

  /** Changes the configurations, so call it before the nodes start. */
  static async between(nodes: readonly NodeFiles[]): Promise<SiteLink> {
    const link = new SiteLink()
    const ports = await freePorts(nodes.length)
    for (const [at, { site, peerAddress }] of nodes.entries()) {
      await link.#proxy(ports[at]!, parseAddress(peerAddress)!.port)
      for (const { configFile } of nodes.filter((node) => node.site !== site)) {
        writeFileSync(
          configFile,
          readFileSync(configFile, 'utf8').replace(`"${peerAddress}"`, `"${HOST}:${ports[at]}"`),
        )
      }
    }
    return link
  }

  /** Nothing passes any more, not even the end of a connection. As with TCP, what was sent meanwhile arrives after `fix`. */
  cut(): void {
    this.#cut ??= Promise.withResolvers()
  }

  mend(): void {
    this.#cut?.resolve()
    this.#cut = null
  }

  close(): void {
    this.#closed = true
    this.mend()
    for (const server of this.#servers) server.close()
    for (const socket of this.#sockets) socket.destroy()
  }

  async #proxy(port: number, nodePort: number): Promise<void> {
    const server = createServer({ noDelay: true, allowHalfOpen: true }, async (near) => {
      this.#own(near)
      await this.#cut?.promise
      const far = await this.#dial(nodePort)
      if (far !== null) return void Promise.all([this.#pass(near, far), this.#pass(far, near)])
      near.destroy()
      if (!server.listening) return
      // EL1: a dead node must refuse connections, or its standby would wait for silence.
      server.close()
      while (!this.#closed && (await this.#dial(nodePort))?.destroy() === undefined) await sleep(LOOK_MS)
      if (!this.#closed) server.listen(port, HOST)
    })
    this.#servers.push(server)
    await once(server.listen(port, HOST), 'listening')
  }

  /** Null when nothing listens. */
  async #dial(port: number): Promise<Socket | null> {
    if (this.#closed) return null
    const socket = this.#own(connect({ port, host: HOST, noDelay: true, allowHalfOpen: true }))
    return once(socket, 'connect').then(
      () => socket,
      () => null,
    )
  }

  async #pass(from: Socket, to: Socket): Promise<void> {
    try {
      for await (const bytes of from) {
        await this.#cut?.promise
        await new Promise((written) => to.write(bytes, written))
      }
    } catch {
      // A reset is passed on like an orderly end.
    }
    await this.#cut?.promise
    to.destroy()
  }

  #own(socket: Socket): Socket {
    this.#sockets.add(socket)
    return socket.on('error', () => undefined).on('close', () => this.#sockets.delete(socket))
  }
}
