/** The terminal in full-screen mode: the alternate screen without a cursor, with each key as an event. */
import type { ReadStream, WriteStream } from 'node:tty'

export class Screen {
  readonly #input: ReadStream
  readonly #output: WriteStream
  readonly #restore = () => this.close()
  #onKey: ((key: string) => void) | undefined
  #open = false
  /** The size of the terminal and the first line, as last drawn. */
  #top = ''

  constructor(input: ReadStream, output: WriteStream) {
    this.#input = input
    this.#output = output
  }

  get columns(): number {
    return this.#output.columns
  }

  open(onKey: (key: string) => void): void {
    this.#open = true
    // Keys that are typed quickly arrive together.
    this.#onKey = (keys) => {
      for (const key of keys) onKey(key)
    }
    this.#output.write('\x1b[?1049h\x1b[?25l')
    this.#input.setRawMode(true)
    this.#input.setEncoding('utf8').on('data', this.#onKey).resume()
    // Restores the terminal however the process ends.
    process.once('exit', this.#restore)
  }

  draw(lines: readonly string[]): void {
    if (!this.#open) return
    // The first line has an address to copy, and terminals drop the selection of a line that is written again.
    const top = `${this.columns} ${this.#output.rows} ${lines[0]}`
    const stays = top === this.#top && (lines[0] ?? '').length < this.columns && lines.length <= this.#output.rows
    this.#top = lines.length <= this.#output.rows ? top : ''
    const drawn = lines.map((line, row) => (row === 0 && stays ? '' : `${line}\x1b[K`))
    this.#output.write(`\x1b[H${drawn.join('\r\n')}\x1b[J`)
  }

  close(): void {
    if (!this.#open) return
    this.#open = false
    process.off('exit', this.#restore)
    if (this.#onKey !== undefined) this.#input.off('data', this.#onKey)
    this.#input.setRawMode(false)
    this.#input.pause()
    this.#output.write('\x1b[?25h\x1b[?1049l')
  }
}
