/** Merged cells. A person reads a cell that spans several rows in each of them. */
import { isBlank } from '../table/row.ts'
import type { Archive } from './archive.ts'
import type { Cell } from './cell.ts'

interface Merge {
  readonly top: number
  readonly bottom: number
  /** Places, from 0. */
  readonly left: number
  readonly right: number
  /** Its first cell, once that was read. */
  cell?: Cell | undefined
}

const MERGE = /<(?:\w+:)?mergeCell\s+ref=["']([A-Z]{1,3})(\d+):([A-Z]{1,3})(\d+)["']/g
const COLUMNS_MAX = 16_384
const MERGES_MAX = 1_000_000

export class Merges {
  /** The last one is the topmost. */
  readonly #below: Merge[]
  #open: Merge[] = []

  private constructor(merges: Merge[]) {
    this.#below = merges.sort((a, b) => b.top - a.top)
  }

  /** They stand behind the rows, so the part is searched first. This also checks it whole before a row is used. @throws Error */
  static async of(archive: Archive, part: string): Promise<Merges> {
    const merges: Merge[] = []
    for await (const piece of archive.text(part)) {
      for (const [, left, top, right, bottom] of piece.matchAll(MERGE)) {
        merges.push({ top: Number(top), bottom: Number(bottom), left: placeOf(left!), right: placeOf(right!) })
      }
      if (merges.length > MERGES_MAX) throw new Error(`it has more than ${MERGES_MAX} merged cells`)
    }
    return new Merges(merges)
  }

  /** Takes rows in order, and changes their cells. @returns the work done, in cells */
  apply(line: number, cells: (Cell | undefined)[]): number {
    while ((this.#below.at(-1)?.top ?? Number.POSITIVE_INFINITY) <= line) this.#open.push(this.#below.pop()!)
    this.#open = this.#open.filter(({ bottom }) => bottom >= line)
    let work = this.#open.length
    for (const merge of this.#open) {
      if (merge.top === line) merge.cell = cells[merge.left]
      // A covered cell can still have a value, which nobody sees.
      const [from, to] = [merge.left + (merge.top === line ? 1 : 0), Math.min(merge.right + 1, cells.length)]
      cells.fill(undefined, from, to)
      work += Math.max(0, to - from)
    }
    if (this.#open.length === 0 || cells.every((cell) => isBlank(cell?.text ?? ''))) return work
    for (const { top, left, cell } of this.#open) {
      if (top < line && cell !== undefined) cells[left] = { text: cell.text, facts: { ...cell.facts, isMerged: true } }
    }
    return work
  }
}

/** 0 for `A`. @throws Error beyond the last column */
export function placeOf(letters: string): number {
  let number = 0
  for (let at = 0; at < letters.length; at += 1) number = number * 26 + letters.charCodeAt(at) - 64
  if (number > COLUMNS_MAX) throw new Error(`it has the column ${letters}, which no sheet has`)
  return number - 1
}
