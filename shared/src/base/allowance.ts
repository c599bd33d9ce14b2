/** LM3: an amount that several sources share and that cannot be taken back, such as bytes or open calls. Beyond it lies a reserve for sources that hold little. */

/** Of the amount: the reserve, and what a source may hold to use it. */
const RESERVE = 1 / 4
const LITTLE = 1 / 16

/** @param total of all sources, and `own` of the source that asks: both with what it asks for */
export function isAllowed(most: number, total: number, own: number): boolean {
  return total <= most || (own <= most * LITTLE && total <= most * (1 + RESERVE))
}

export class Allowance {
  readonly #most: number
  readonly #held = new Map<string, number>()
  #total = 0

  constructor(most: number) {
    this.#most = most
  }

  get total(): number {
    return this.#total
  }

  heldBy(source: string): number {
    return this.#held.get(source) ?? 0
  }

  has(source: string, amount: number): boolean {
    return isAllowed(this.#most, this.#total + amount, this.heldBy(source) + amount)
  }

  take(source: string, amount: number): void {
    const held = this.heldBy(source) + amount
    this.#total += amount
    if (held === 0) this.#held.delete(source)
    else this.#held.set(source, held)
  }

  giveBack(source: string, amount: number): void {
    this.take(source, -amount)
  }
}
