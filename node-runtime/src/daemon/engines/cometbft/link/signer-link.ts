/**
 * The connection of the signer to its CometBFT node. The node listens on a socket file or a TCP port, and asks; the signer dials it, and dials again when it has
 * closed. A node sends one request at a time and waits for the answer.
 */
import { rmSync } from 'node:fs'
import { createConnection, type Socket } from 'node:net'
import { lookup } from '../../../../platform/program/name-lookups.ts'
import type { Address } from '../../../../platform/sockets/address.ts'
import { watchSilence } from '../../../../platform/sockets/silent-socket.ts'
import { Channel, ChannelClosed, MESSAGE_BYTES } from './channel.ts'
import { secretConnection } from './secret-connection.ts'

const RETRY_MS = 50
/** CometBFT ends when no signer has come within 3 s of its start. */
const CONNECT_MS = 1_000
/** An idle node pings every 3.3 s. A host that is lost closes no connection. */
const NODE_SILENT_MS = 10_000
/** A vote extension may have 1 MiB. */
const REQUEST_BYTES = 2 ** 20 + MESSAGE_BYTES

export interface SignerLinkPorts {
  readonly address: { readonly path: string } | Address
  /** After an error the connection is closed, and the node asks again. */
  readonly answer: (request: Uint8Array) => Promise<Uint8Array>
  /** Not told again for the same error, until a request has been answered. */
  readonly failed: (error: Error) => void
  /** A connection over which the node has asked has ended. */
  readonly lost?: () => void
}

export class SignerLink {
  readonly #ports: SignerLinkPorts
  #socket: Socket | null = null
  #retry: NodeJS.Timeout | null = null
  #stopped = false
  #isUp = false
  #wasUp = false
  /** When the last request was answered; null while one waits for its answer. */
  #idleSince: number | null = Number.NEGATIVE_INFINITY
  #told: string | null = null

  constructor(ports: SignerLinkPorts) {
    this.#ports = ports
  }

  /** The node has asked over the present connection. */
  get isUp(): boolean {
    return this.#isUp
  }

  /** Over whatever connection: the node has not even pinged for a long time. */
  get isSilent(): boolean {
    return this.#idleSince !== null && performance.now() - this.#idleSince > NODE_SILENT_MS
  }

  start(): void {
    const socket = createConnection({ ...this.#ports.address, lookup })
    this.#socket = socket
    void this.#serve(socket)
      .catch((error: NodeJS.ErrnoException) => {
        const { address } = this.#ports
        // A killed node leaves its socket file behind. The next one, which Cosmovisor may start, could not listen there.
        if (this.#wasUp && error.code === 'ECONNREFUSED' && 'path' in address) rmSync(address.path, { force: true })
        // Until the node listens, there is nothing to tell.
        if (socket.bytesRead === 0 || error instanceof ChannelClosed || this.#stopped) return
        if (error.message !== this.#told) this.#ports.failed(error)
        this.#told = error.message
      })
      .finally(() => {
        socket.destroy()
        if (this.#stopped) return
        if (this.#isUp) this.#ports.lost?.()
        this.#wasUp = this.#isUp
        this.#isUp = false
        this.#retry = setTimeout(() => this.start(), RETRY_MS)
      })
  }

  stop(): void {
    this.#stopped = true
    if (this.#retry !== null) clearTimeout(this.#retry)
    this.#socket?.destroy()
  }

  async #serve(socket: Socket): Promise<void> {
    const channel = 'path' in this.#ports.address ? Channel.of(socket) : await overTcp(socket)
    for (;;) {
      const request = await channel.receive(REQUEST_BYTES)
      this.#isUp = true
      this.#idleSince = null
      try {
        channel.send(await this.#ports.answer(request))
      } finally {
        this.#idleSince = performance.now()
      }
      this.#told = null
    }
  }
}

function overTcp(socket: Socket): Promise<Channel> {
  const onSilent = () => void socket.destroy(new Error('the other side is silent'))
  socket.setNoDelay().setTimeout(CONNECT_MS, onSilent)
  socket.once('connect', () => watchSilence(socket.setTimeout(0), { silentMs: NODE_SILENT_MS, onSilent }))
  return secretConnection(Channel.of(socket))
}
