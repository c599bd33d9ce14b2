/** The heights that peers are known to have decided. */

import type { Height, Ms, NodeId } from '../../../base/ids.ts'
import { setTimer } from '../../../base/step.ts'
import { type CurrentStep, setPeers } from '../current-step.ts'
import { isLeading, type NodeState, tipHeight } from '../state.ts'
import { underLoadMs } from '../under-load.ts'

const LAG_MS = 20 as Ms

export function noteHeight(step: CurrentStep, peer: NodeId, height: number): void {
  if ((step.state.peers.heights.get(peer) ?? -1) >= height) return
  setPeers(step, { heights: new Map(step.state.peers.heights).set(peer, height) })
  if (height <= tipHeight(step.state) || !isLeading(step.state) || step.state.peers.lagging) return
  // A peer has decided a height that this master has not. Usually this master decides it a moment later; if not, it fetches the block.
  setPeers(step, { lagging: true })
  setTimer(step, 'lag', height > tipHeight(step.state) + 1 ? LAG_MS : underLoadMs(step.state, 'lag', LAG_MS))
}

/** One peer's word, which may be a lie: good for asking for blocks, and for nothing else. */
export function highestPeerHeight({ peers }: NodeState): Height {
  return Math.max(0, ...peers.heights.values()) as Height
}

/** The `lag` timer has fired. */
export function endLag(step: CurrentStep): void {
  setPeers(step, { lagging: false })
}
