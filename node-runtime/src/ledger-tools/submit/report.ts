/** Tells the outcome of each line, and counts them. */

import type { BatonError } from '@baton/shared/base/errors'
import type { Receipt } from '@baton/shared/core/chain/types'
import { printJson } from '../../platform/program/command-io.ts'
import { oneLine } from '../../platform/text/inert.ts'
import { type InputLine, nameOf, placeOf } from '../input/input-line.ts'
import type { Tally } from './tally.ts'

const TOLD_MAX = 20
/** Removes the progress bar, which is drawn again below the next text. */
export const CLEAR = process.stderr.isTTY ? '\r\x1b[K' : ''

export class Report {
  readonly #tally: Tally
  readonly #json: boolean

  constructor(tally: Tally, json: boolean) {
    this.#tally = tally
    this.#json = json
  }

  /** The line is in a block. @param told the cause of a refusal, for people */
  decided(line: InputLine, receipt: Receipt, told: string | null = null): void {
    if (receipt.ok) this.#tally.executed += 1
    else this.#tally.refused += 1
    if (this.#json) printJson({ ...placeOf(line), ...receipt })
    else if (!receipt.ok) this.#tell(`${nameOf(line)} refused: ${receipt.code}: ${told ?? receipt.why}`)
    else if (this.#tally.total === 1)
      process.stderr.write(`${CLEAR}transaction ${receipt.id} is in block ${receipt.height}\n`)
  }

  /** An earlier run has executed the line, or the ledger its reference. */
  doneBefore(): void {
    this.#tally.skipped += 1
  }

  failed(line: InputLine, error: BatonError, id?: string, told: string | null = null): void {
    this.#tally.failed += 1
    if (this.#json) {
      printJson({ ...placeOf(line), ...(id === undefined ? {} : { id }), ok: false, ...error.toJSON() })
    } else this.#tell(`${nameOf(line)} failed: ${error.code}: ${told ?? error.message}`)
  }

  /** Prints only the first lines; the summary counts all. */
  #tell(text: string): void {
    const count = this.#tally.failed + this.#tally.refused
    if (count > TOLD_MAX) return
    const end = count === TOLD_MAX ? 'further lines are only counted; use --json to see all\n' : ''
    process.stderr.write(`${CLEAR}${oneLine(text)}\n${end}`)
  }
}
