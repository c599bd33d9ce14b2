import { formatCount } from './tally.ts'

/** Counts all items, and keeps the first ones. */
export class Listed<Item> {
  count = 0
  readonly first: Item[] = []
  readonly #most: number

  constructor(most: number) {
    this.#most = most
  }

  add(item: Item): void {
    this.count += 1
    if (this.first.length < this.#most) this.first.push(item)
  }

  /** Indented lines. */
  asText(textOf: (item: Item) => string): readonly string[] {
    const more = this.count > this.first.length ? [`… and ${formatCount(this.count - this.first.length)} more`] : []
    return [...this.first.map(textOf), ...more].map((text) => `  ${text}`)
  }
}
