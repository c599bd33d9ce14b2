/** The types of the state that a node keeps about the results of its blocks. */
import type { Height, Instant } from '../../../ids.ts'

export interface Verifying {
  /** The tip when the bar became known. */
  readonly since: Height
  readonly saidAt: Instant | null
}
