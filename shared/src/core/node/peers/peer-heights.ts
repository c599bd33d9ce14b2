/** The heights that peers are known to have decided. */

import type { Ms, NodeId } from '../../../ids.ts'
import { setTimer } from '../../step.ts'
import type { CurrentStep } from '../current-step.ts'
import { sayDiffering } from '../results/results.ts'
import { isLeading, tipHeight } from '../state.ts'

const LAG_MS = 20

export function noteHeight(step: CurrentStep, peer: NodeId, height: number): void {
  if ((step.state.heights.get(peer) ?? -1) >= height) return
  step.state = { ...step.state, heights: new Map(step.state.heights).set(peer, height) }
  sayDiffering(step)
  if (height <= tipHeight(step.state) || !isLeading(step.state) || step.state.lagging) return
  // A peer has decided a height that this master has not. Usually this master decides it a moment later; if not, it fetches the block.
  step.state = { ...step.state, lagging: true }
  setTimer(step, 'lag', LAG_MS as Ms)
}
