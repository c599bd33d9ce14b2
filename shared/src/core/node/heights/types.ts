/** The types of the state that a node keeps about the running height. */
import type { Hash, Height } from '../../../ids.ts'

/** How the others have received the dates that this master took from its own clock. */
export interface Dating {
  /** Its last block with such a date, while the outcome is unknown. */
  readonly tried: { readonly height: Height; readonly block: Hash } | null
  /** Such blocks that were not decided, since the last one that was. */
  readonly refused: number
  /** Blocks that this master still dates like the one before. */
  readonly resting: number
}
