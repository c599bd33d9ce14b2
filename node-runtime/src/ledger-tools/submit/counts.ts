const FIELDS = 3
const FIRST_SLOTS = 1_024

/** How often each digest of 16 hexadecimal digits occurs. A hash table in one array, because a file may have more lines than a `Map` can hold. */
export class Counts {
  /** For each slot: the two halves of a digest, and its count plus one. 0: the slot is free. */
  #table = new Uint32Array(FIRST_SLOTS * FIELDS)
  #used = 0
  #total = 0

  /** The sum of all counts. */
  get total(): number {
    return this.#total
  }

  of(digest: string): number {
    return Math.max(0, this.#table[this.#slotOf(...halves(digest)) + 2]! - 1)
  }

  add(digest: string): void {
    if (4 * FIELDS * this.#used >= 3 * this.#table.length) this.#grow()
    const [high, low] = halves(digest)
    const at = this.#slotOf(high, low)
    if (this.#table[at + 2] === 0) {
      this.#table.set([high, low, 1], at)
      this.#used += 1
    }
    this.#table[at + 2]! += 1
    this.#total += 1
  }

  /** Lowers the count by one. False when it is 0. */
  take(digest: string): boolean {
    const at = this.#slotOf(...halves(digest))
    if (this.#table[at + 2]! <= 1) return false
    this.#table[at + 2]! -= 1
    this.#total -= 1
    return true
  }

  copy(): Counts {
    const copy = new Counts()
    copy.#table = this.#table.slice()
    copy.#used = this.#used
    copy.#total = this.#total
    return copy
  }

  /** The digests whose count is not 0. */
  *digests(): Generator<string> {
    const hex = (at: number) => this.#table[at]!.toString(16).padStart(8, '0')
    for (let at = 0; at < this.#table.length; at += FIELDS) if (this.#table[at + 2]! > 1) yield hex(at) + hex(at + 1)
  }

  /** How many of the counted items `other` lacks. */
  missingIn(other: Counts): number {
    let missing = 0
    for (const digest of this.digests()) missing += Math.max(0, this.of(digest) - other.of(digest))
    return missing
  }

  /** The slot that has the digest, or the free one for it. */
  #slotOf(high: number, low: number): number {
    const table = this.#table
    let at = (low % (table.length / FIELDS)) * FIELDS
    while (table[at + 2] !== 0 && (table[at] !== high || table[at + 1] !== low)) at = (at + FIELDS) % table.length
    return at
  }

  #grow(): void {
    const old = this.#table
    this.#table = new Uint32Array(2 * old.length)
    for (let at = 0; at < old.length; at += FIELDS) {
      if (old[at + 2] !== 0) this.#table.set(old.subarray(at, at + FIELDS), this.#slotOf(old[at]!, old[at + 1]!))
    }
  }
}

function halves(digest: string): [high: number, low: number] {
  return [Number.parseInt(digest.slice(0, 8), 16), Number.parseInt(digest.slice(8), 16)]
}
