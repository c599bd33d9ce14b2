/** The connection of one subscriber. It has at most one piece of an event in its buffers, however slowly the client reads. */
import type { ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import type { Search } from '../node-service.ts'

const PIECE_BYTES = 64 * 1024

export const STREAM_HEADERS = {
  'content-type': 'text/event-stream',
  'cache-control': 'no-store',
  connection: 'close',
  // Otherwise nginx collects the answer.
  'x-accel-buffering': 'no',
} as const

export class Subscriber {
  readonly source: string
  readonly filter: Search | null
  isNearTip = false
  readonly #socket: Socket
  readonly #response: ServerResponse
  /** Ends the write that waits. Node does not call back if the connection closes while an earlier request still has it. */
  #wake = () => {}

  constructor(source: string, socket: Socket, response: ServerResponse, filter: Search | null) {
    this.source = source
    this.filter = filter
    this.#socket = socket
    this.#response = response
    socket.once('close', () => this.#wake())
  }

  get hasEnded(): boolean {
    return this.#socket.destroyed
  }

  /** Resolves when the system has taken the bytes, or the connection has ended. */
  async write(bytes: Buffer): Promise<void> {
    if (!this.#response.headersSent) this.#response.writeHead(200, STREAM_HEADERS)
    for (let at = 0; at < bytes.length && !this.hasEnded; at += PIECE_BYTES) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve
        this.#response.write(bytes.subarray(at, at + PIECE_BYTES), () => resolve())
      })
    }
  }

  cut(): void {
    this.#socket.destroy()
  }
}
