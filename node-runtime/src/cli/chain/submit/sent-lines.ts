/** Transactions of format 2 whose outcome is unknown, as the progress file names them. */

/** From its lines and its last height, the same transaction can be signed again. */
export interface Sent {
  readonly id: string
  readonly until: number
  /** How many lines of the input it has. */
  readonly lines: number
}

interface Open extends Sent {
  readonly orders: readonly number[]
  /** Lines without a known outcome. */
  left: number
}

export class SentLines {
  readonly #byId = new Map<string, Open>()
  readonly #byLine = new Map<number, Open>()

  /** The transaction in which an earlier run has sent this line, unless the outcome of all its lines is known. */
  of(order: number): Sent | null {
    return this.#byLine.get(order) ?? null
  }

  add(id: string, until: number, orders: readonly number[]): void {
    const open: Open = { id, until, lines: orders.length, orders, left: orders.length }
    this.#byId.set(id, open)
    for (const order of orders) this.#byLine.set(order, open)
  }

  done(order: number): void {
    const open = this.#byLine.get(order)
    if (open === undefined) return
    open.left -= 1
    if (open.left === 0) this.dropped(open.id)
  }

  /** Its lines are done, or will be sent in other transactions, because this one can never take effect. */
  dropped(id: string): void {
    const open = this.#byId.get(id)
    this.#byId.delete(id)
    for (const order of open?.orders ?? []) if (this.#byLine.get(order) === open) this.#byLine.delete(order)
  }
}

/** `[[1,49],[51,100]]`: the first and the last number of each run. */
export function toRanges(orders: readonly number[]): readonly (readonly [number, number])[] {
  const ranges: [number, number][] = []
  for (const order of orders) {
    const last = ranges.at(-1)
    if (last !== undefined && last[1] === order - 1) last[1] = order
    else ranges.push([order, order])
  }
  return ranges
}

/** Null when these are no ranges of at most `most` numbers. */
export function fromRanges(ranges: unknown, most: number): readonly number[] | null {
  if (!Array.isArray(ranges)) return null
  const orders: number[] = []
  for (const range of ranges) {
    const [first, last] = Array.isArray(range) ? (range as unknown[]) : []
    if (!Number.isSafeInteger(first) || !Number.isSafeInteger(last)) return null
    if ((last as number) - (first as number) >= most - orders.length) return null
    for (let order = first as number; order <= (last as number); order += 1) orders.push(order)
  }
  return orders
}
