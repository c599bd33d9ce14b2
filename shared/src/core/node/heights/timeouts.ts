/** FL3, FL5: the timeouts of consensus wait for a block that is still on its way, and for hosts under load. */
import type { ClusterId, Ms } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { setTimer } from '../../../base/step.ts'
import { proposer } from '../../chain/consensus/proposer.ts'
import type { TimeoutKind } from '../../chain/consensus/timeouts.ts'
import type { RunningState } from '../../chain/consensus/types.ts'
import { votesOfRound } from '../../chain/consensus/vote-keeper.ts'
import type { CurrentStep } from '../current-step.ts'
import { extensionMs, lastMoved } from '../peers/extension.ts'
import { underLoadMs } from '../under-load.ts'
import { runConsensus } from './run-consensus.ts'

/** The timer of a step has fired. */
export function timeOut(step: CurrentStep, timeout: TimeoutKind): void {
  const { consensus, heights } = step.state
  const set = heights.consensusTimers.get(timeout)
  if (set === undefined) return
  const { height, round, since } = set
  const awaited = consensus.kind === 'running' ? awaitedClusters(consensus, timeout) : []
  // The next measurement may show that the load is gone.
  const loadedMs = Math.min(since + underLoadMs(step.state, timeout, 0) - step.context.now, LIMITS.measureEveryMs)
  const leftMs = Math.max(loadedMs, extensionMs(step, since, lastMoved(step.state, awaited)))
  if (leftMs > 0) setTimer(step, `consensus:${timeout}`, Math.ceil(leftMs) as Ms)
  else runConsensus(step, { kind: 'timeout', timeout, height, round })
}

/** The clusters whose acts this step lacks. */
function awaitedClusters({ setting, height, round, votes }: RunningState, timeout: TimeoutKind): readonly ClusterId[] {
  const { clusters } = setting.roster
  if (timeout === 'propose') return [proposer(clusters, height, round)]
  const { slots } = votesOfRound(votes, round)[timeout]
  return clusters.filter((_, position) => slots[position] === undefined)
}
