/**
 * LE33: only the next block certifies a result, so a reader that waits for it need not wait for a transaction. Readers are heard only after a block
 * with transactions: they add at most one empty block to each of those.
 */

import type { Height, Round } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { merkleRoot } from '../../../base/merkle/merkle.ts'
import type { HashFunction } from '../../../base/step.ts'
import { proposer } from '../../chain/consensus/proposer.ts'
import { type CurrentStep, sendTo, setHeights } from '../current-step.ts'
import { type NodeState, tipHeight } from '../state.ts'
import { isVoter, votersNow } from '../voters.ts'
import { runConsensus } from './run-consensus.ts'

/** Whether a reader may ask for the block of this height. */
export function mayAskFor(state: NodeState, height: number, hash: HashFunction): boolean {
  const tip = tipHeight(state)
  return tip > 0 && height === tip + 1 && state.chain.tip.parts.receipts !== merkleRoot(hash, [])
}

/** A client of this node waits for the block. All masters are told, because each of them may be the one that must begin. */
export function askForBlock(step: CurrentStep, height: Height): void {
  if (!mayAskFor(step.state, height, step.context.hash)) return
  const { masterships, links } = step.state.peers
  for (const { node } of masterships.values()) if (links.has(node)) sendTo(step, node, { t: 'wantBlock', height })
  noteAwaited(step, height)
}

/** The node of the reader may have executed the block before earlier than this one. */
export function noteAwaited(step: CurrentStep, height: number): void {
  if (height > tipHeight(step.state) + LIMITS.heightsAhead || height < step.state.heights.awaited) return
  setHeights(step, { awaited: height })
  beginIfAwaited(step)
}

/**
 * Only the proposer begins, and its proposal starts the others. If they began too, they would time out on a proposer that has not heard the reader.
 * They begin only where they do not wait for the proposer.
 */
export function beginIfAwaited(step: CurrentStep): void {
  const { state } = step
  const { consensus, heights } = state
  if (consensus.kind !== 'waiting' || heights.awaited < consensus.height || !isVoter(state)) return
  if (!mayAskFor(state, consensus.height, step.context.hash)) return
  const turn = proposer(votersNow(state), consensus.height, 0 as Round)
  if (turn === state.config.election.cluster || heights.leaderless.has(turn)) runConsensus(step, { kind: 'work' })
}
