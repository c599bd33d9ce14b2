/** LM3: those who hold places of a limited number, by source. When the places run out, the source that has the most gives one up. */

export class Crowd<Holder> {
  /** In both, the holder that was added last comes last. */
  readonly #sources = new Map<Holder, string>()
  readonly #holders = new Map<string, Set<Holder>>()

  get size(): number {
    return this.#sources.size
  }

  /** Oldest first. */
  all(): readonly Holder[] {
    return [...this.#sources.keys()]
  }

  /** A holder that is added again counts as the newest. */
  add(holder: Holder, source: string): void {
    this.delete(holder)
    this.#sources.set(holder, source)
    this.#holders.set(source, (this.#holders.get(source) ?? new Set<Holder>()).add(holder))
  }

  delete(holder: Holder): void {
    const source = this.#sources.get(holder)
    if (source === undefined) return
    this.#sources.delete(holder)
    const others = this.#holders.get(source)!
    others.delete(holder)
    if (others.size === 0) this.#holders.delete(source)
  }

  /**
   * Who gives up a place, after a newcomer of `source` was added: the oldest idle holder of the largest source, or else its newest one. A busy holder
   * stays if its source is no larger than that of the newcomer.
   */
  givesWay(source: string, isIdle: (holder: Holder) => boolean = () => true): Holder | undefined {
    const own = this.#holders.get(source)?.size ?? 0
    let largest = new Set<Holder>()
    for (const holders of this.#holders.values()) if (holders.size > largest.size) largest = holders
    const idle = firstOf(largest, isIdle)
    return idle ?? (largest.size > own ? [...largest].at(-1) : firstOf(this.#sources.keys(), isIdle))
  }
}

function firstOf<Item>(items: Iterable<Item>, fits: (item: Item) => boolean): Item | undefined {
  for (const item of items) if (fits(item)) return item
  return undefined
}
