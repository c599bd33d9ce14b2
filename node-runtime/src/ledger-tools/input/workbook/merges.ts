/** Merged cells. A person reads a cell that spans several rows in each of them. */
import { isBlank } from '../table/row.ts'
import { type Area, Sweep } from './address.ts'
import type { Cell } from './cell.ts'

interface Merge extends Area {
  /** Its first cell, once that was read. */
  cell?: Cell | undefined
}

export class Merges {
  readonly #merges: Sweep<Merge>

  constructor(areas: readonly Area[]) {
    this.#merges = new Sweep(areas.map((area) => ({ ...area })))
  }

  /** Takes rows in order, and changes their cells. @returns the work done, in cells */
  apply(line: number, cells: (Cell | undefined)[]): number {
    const open = this.#merges.at(line)
    let work = open.length
    for (const merge of open) {
      if (merge.top === line) merge.cell = cells[merge.left]
      // A covered cell can still have a value, which nobody sees.
      const [from, to] = [merge.left + (merge.top === line ? 1 : 0), Math.min(merge.right + 1, cells.length)]
      cells.fill(undefined, from, to)
      work += Math.max(0, to - from)
    }
    if (open.length === 0 || cells.every((cell) => isBlank(cell?.text ?? ''))) return work
    for (const { top, left, cell } of open) {
      if (top < line && cell !== undefined) cells[left] = { ...cell, facts: { ...cell.facts, isMerged: true } }
    }
    return work
  }
}
