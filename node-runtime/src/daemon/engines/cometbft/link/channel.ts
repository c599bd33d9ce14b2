/** Messages with their lengths, over a stream of bytes. */
import type { Socket } from 'node:net'
import { delimited, firstFrame } from '../fields.ts'

/** Of a message without a vote extension. */
export const MESSAGE_BYTES = 10 * 1_024

export class ChannelClosed extends Error {}

export class Channel {
  readonly write: (bytes: Uint8Array) => void
  readonly #more: () => Promise<Uint8Array>
  #received = Buffer.alloc(0)
  /** Free room directly behind `#received`. */
  #room = Buffer.alloc(0)

  constructor(more: () => Promise<Uint8Array>, write: (bytes: Uint8Array) => void) {
    this.#more = more
    this.write = write
  }

  static of(socket: Socket): Channel {
    const parts = socket[Symbol.asyncIterator]()
    const more = async () => {
      if (socket.writableNeedDrain) throw new Error('the other side does not read its answers')
      const { done, value } = await parts.next()
      if (done) throw new ChannelClosed('the other side has closed the connection')
      return value as Buffer
    }
    return new Channel(more, (bytes) => socket.write(bytes))
  }

  send(message: Uint8Array): void {
    this.write(delimited(message))
  }

  /** @throws Error when the stream ends, or the message is too long */
  async receive(bytesMax = MESSAGE_BYTES): Promise<Uint8Array> {
    for (;;) {
      const frame = firstFrame(this.#received, bytesMax)
      if (frame !== null) {
        this.#received = this.#received.subarray(frame.end)
        return frame.message
      }
      await this.#fill()
    }
  }

  /** @throws Error when the stream ends */
  async read(length: number): Promise<Buffer> {
    while (this.#received.length < length) await this.#fill()
    const bytes = this.#received.subarray(0, length)
    this.#received = this.#received.subarray(length)
    return bytes
  }

  /** A long message arrives in a thousand parts, and is not copied for each. */
  async #fill(): Promise<void> {
    const part = await this.#more()
    const { length } = this.#received
    if (part.length > this.#room.length) {
      const larger = Buffer.alloc(2 * (length + part.length))
      larger.set(this.#received)
      this.#received = larger.subarray(0, length)
      this.#room = larger.subarray(length)
    }
    this.#room.set(part)
    this.#room = this.#room.subarray(part.length)
    this.#received = Buffer.from(this.#received.buffer, this.#received.byteOffset, length + part.length)
  }
}
