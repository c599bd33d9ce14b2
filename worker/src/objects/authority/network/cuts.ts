/** SP2: tells the directory of a cut that has stranded the master of this cluster, and passes the move that it answers with to the registry. */

import type { Ms } from '@baton/shared/base/ids'
import type { RegistryInput } from '@baton/shared/core/mastership/registry/messages'
import { cutOf } from '@baton/shared/core/mastership/registry/nodes/cut'
import type { Registrar } from '../registry/registrar.ts'
import type { DirectoryLink } from './directory-link.ts'

/** A node that reports too often must not flood the directory. */
const PAUSE_MS = 200

export interface CutsParts {
  readonly decider: Pick<Registrar, 'state' | 'context'>
  readonly directory: Pick<DirectoryLink, 'cut'>
  readonly decide: (input: RegistryInput) => void
}

export class Cuts {
  readonly #parts: CutsParts
  #toldAt = Number.NEGATIVE_INFINITY
  #wasCut = false

  constructor(parts: CutsParts) {
    this.#parts = parts
  }

  /** Called after each report. So a call that is lost is repeated with the next report, and without a cut there is no call. Never rejects. */
  async tell(): Promise<void> {
    const { decider, directory, decide } = this.#parts
    const context = decider.context()
    const cut = cutOf(decider.state, context)
    if ((cut === null && !this.#wasCut) || context.now - this.#toldAt < PAUSE_MS) return
    this.#toldAt = context.now
    this.#wasCut = cut !== null
    const move = await directory.cut(cut)
    if (move === null) return
    // A slow answer must not let the move outlast the choice that it belongs to.
    const withinMs = Math.floor(move.withinMs - (decider.context().now - context.now)) as Ms
    if (withinMs > 0) decide({ kind: 'move', ...move, withinMs })
  }
}
