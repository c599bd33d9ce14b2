/** How a master recovers from lost messages. Links drop, and peers repeat a message only on request. */

import type { Ms } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { setTimer } from '../../../base/step.ts'
import type { CurrentStep } from '../current-step.ts'
import { startCatchUp } from '../log/fetch-blocks.ts'
import { extensionMs } from '../peers/extension.ts'
import { wantCurrentHeight } from '../peers/masters.ts'
import { highestPeerHeight } from '../peers/peer-heights.ts'
import { isLeading, tipHeight } from '../state.ts'
import { hasLeft } from '../voters.ts'
import { REPAIR_MS, repairMs } from './height.ts'

const IDLE_REPAIR_MS = 1_000 as Ms
/** How long this master waits for blocks that a peer claims to have decided, before it asks the others. The peer may be lying. */
const FETCH_MS = 1_000 as Ms

/** Asks the other masters about a height that takes long. Each new height restarts this timer. */
export function repairHeight(step: CurrentStep): void {
  const { consensus, heights } = step.state
  if (!isLeading(step.state) || hasLeft(step.state)) return
  // An idle master also asks, but less often. Otherwise it would notice a missed decision only with the next block.
  setTimer(step, 'repair', consensus.kind === 'waiting' ? IDLE_REPAIR_MS : repairMs(step.state, 'repairAgain'))
  const patience = fetchIfBehind(step) ? FETCH_MS : REPAIR_MS
  const { now } = step.context
  // The wait for work does not make a first round late. Each needless question brings votes or blocks from all other masters.
  const isFirstRound = (consensus.kind === 'running' || consensus.kind === 'decided') && consensus.round === 0
  const earlyMs = isFirstRound ? (heights.roundSince ?? 0) + REPAIR_MS - now : 0
  if (earlyMs > 0) setTimer(step, 'repair', Math.ceil(earlyMs) as Ms)
  else if (now - heights.heightSince >= patience) wantCurrentHeight(step)
}

/** GU5: fetches the missing blocks if a peer is known to have decided more. Returns whether one has. */
export function fetchIfBehind(step: CurrentStep): boolean {
  const ahead = highestPeerHeight(step.state)
  if (hasLeft(step.state)) return false
  if (ahead <= tipHeight(step.state) || step.state.log.decided.has(tipHeight(step.state) + 1)) return false
  if (step.state.log.catchUp === null && !awaitsProposal(step, ahead)) startCatchUp(step, ahead)
  return true
}

/** FL2: votes pass proposals, so the others may have decided a block that is still arriving here. This master then decides it by those votes. */
function awaitsProposal(step: CurrentStep, ahead: number): boolean {
  const { consensus, peers } = step.state
  const hasArrived = consensus.kind === 'running' && consensus.proposals.has(consensus.round)
  if (hasArrived || ahead >= tipHeight(step.state) + LIMITS.heightsAhead) return false
  return extensionMs(step, peers.delays.since, peers.delays.arrivingAt) > 0
}
