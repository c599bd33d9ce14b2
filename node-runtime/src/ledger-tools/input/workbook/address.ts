/** References to cells, such as `B2`, `b2` and `$B$2:C7`. */

export const COLUMNS_MAX = 16_384
const LINES_MAX = 1_048_576

export interface Area {
  /** Lines, from 1. */
  readonly top: number
  readonly bottom: number
  /** Places, from 0. */
  readonly left: number
  readonly right: number
}

/** A whole column has no line, and a whole row no place. Null: the text is no reference. */
export function addressOf(text: string): { readonly line?: number; readonly place?: number } | null {
  const [, letters, digits] = /^\s*(?:\$?([A-Za-z]{1,3}))?(?:\$?(\d{1,9}))?\s*$/.exec(text) ?? []
  if (letters === undefined) return digits === undefined ? null : { line: Number(digits) }
  let number = 0
  for (let at = 0; at < letters.length; at += 1) number = number * 26 + (letters.charCodeAt(at) & 31)
  if (number > COLUMNS_MAX) return null
  return digits === undefined ? { place: number - 1 } : { place: number - 1, line: Number(digits) }
}

/** @throws Error */
export function areaOf(text: string): Area {
  const [first, last = first] = text.split(':').map(addressOf)
  if (!first || !last) throw new Error(`it names the cells ${text.slice(0, 40)}, which no sheet has`)
  const [lines, places] = [
    [first.line ?? 1, last.line ?? LINES_MAX],
    [first.place ?? 0, last.place ?? COLUMNS_MAX - 1],
  ]
  return { top: Math.min(...lines), bottom: Math.max(...lines), left: Math.min(...places), right: Math.max(...places) }
}

/** Finds the areas that have a row, for rows in their order. */
export class Sweep<Of extends Area> {
  /** The last one is the topmost. */
  readonly #below: Of[]
  #open: readonly Of[] = []

  constructor(areas: readonly Of[]) {
    this.#below = areas.toSorted((a, b) => b.top - a.top)
  }

  at(line: number): readonly Of[] {
    const open = [...this.#open]
    while ((this.#below.at(-1)?.top ?? Number.POSITIVE_INFINITY) <= line) open.push(this.#below.pop()!)
    this.#open = open.filter(({ bottom }) => bottom >= line)
    return this.#open
  }
}
