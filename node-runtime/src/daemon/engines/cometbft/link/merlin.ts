/** A Merlin transcript (merlin.cool), with the three operations of STROBE-128 that it needs. */
import { keccakP } from '@noble/hashes/sha3.js'

const RATE = 166
/** The flags of each operation. */
const OPERATION = { label: 0x12, data: 0x02, output: 0x07 } as const

export class Transcript {
  readonly #words = new Uint32Array(50)
  readonly #state = Buffer.from(this.#words.buffer)
  #at = 0
  #begunAt = 0

  constructor(protocol: string) {
    this.#state.set([1, RATE + 2, 1, 0, 1, 96, ...Buffer.from('STROBEv1.0.2')])
    keccakP(this.#words)
    this.#operate('label', Buffer.from('Merlin v1.0'))
    this.append('dom-sep', Buffer.from(protocol))
  }

  append(label: string, message: Uint8Array): void {
    this.#announce(label, message.length)
    this.#operate('data', message)
  }

  challenge(label: string, length: number): Uint8Array {
    this.#announce(label, length)
    this.#operate('output', [])
    if (this.#at > 0) this.#permute()
    return Uint8Array.from({ length }, () => {
      const byte = this.#state[this.#at]!
      // Leaves zero in its place.
      this.#absorb(byte)
      return byte
    })
  }

  #announce(label: string, length: number): void {
    const encoded = Buffer.alloc(4)
    encoded.writeUInt32LE(length)
    this.#operate('label', [...Buffer.from(label), ...encoded])
  }

  #operate(operation: keyof typeof OPERATION, bytes: Iterable<number>): void {
    const before = this.#begunAt
    this.#begunAt = this.#at + 1
    for (const byte of [before, OPERATION[operation], ...bytes]) this.#absorb(byte)
  }

  #absorb(byte: number): void {
    this.#state[this.#at]! ^= byte
    this.#at += 1
    if (this.#at === RATE) this.#permute()
  }

  #permute(): void {
    this.#state[this.#at]! ^= this.#begunAt
    this.#state[this.#at + 1]! ^= 0x04
    this.#state[RATE + 1]! ^= 0x80
    keccakP(this.#words)
    this.#at = 0
    this.#begunAt = 0
  }
}
