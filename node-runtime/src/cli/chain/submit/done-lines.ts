const DIGEST_BYTES = 8
const BLOCK_LINES = 8 * 1024

/** The digests of finished lines, in eight bytes each: a file may have a hundred million lines. */
export class DoneLines {
  readonly #blocks = new Map<number, Buffer>()
  #size = 0

  get size(): number {
    return this.#size
  }

  /** @param digest 16 hexadecimal digits */
  add(order: number, digest: string): void {
    if (!this.has(order)) this.#size += 1
    const at = Math.floor(order / BLOCK_LINES)
    const block = this.#blocks.get(at) ?? Buffer.alloc(BLOCK_LINES * DIGEST_BYTES)
    block.write(digest, (order % BLOCK_LINES) * DIGEST_BYTES, 'hex')
    this.#blocks.set(at, block)
  }

  has(order: number): boolean {
    return this.digestOf(order) !== null
  }

  digestOf(order: number): string | null {
    const start = (order % BLOCK_LINES) * DIGEST_BYTES
    const digest = this.#blocks.get(Math.floor(order / BLOCK_LINES))?.toString('hex', start, start + DIGEST_BYTES)
    return digest === undefined || /^0+$/.test(digest) ? null : digest
  }
}
