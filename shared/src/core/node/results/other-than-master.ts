/**
 * GU4, within a cluster: the master tells its followers its result of each height. A follower with a different result reports that and
 * stays electable, since only certificates show which result is the network's.
 */

import { type Hash, type Height, type NodeId, sameToken } from '../../../base/ids.ts'
import { type CurrentStep, sendTo, setResults } from '../current-step.ts'
import { isLeading, type NodeState, tipHeight } from '../state.ts'

export function tellResult(step: CurrentStep, height: Height, result: Hash): void {
  const { config, peers } = step.state
  for (const [peer, cluster] of peers.links) {
    if (cluster === config.election.cluster) sendTo(step, peer, { t: 'executed', height, result })
  }
}

/** Ignores every node but the master that this one follows: the message may be late, or its sender may not be master. */
export function hearResult(
  step: CurrentStep,
  from: NodeId,
  { height, result }: { readonly height: Height; readonly result: Hash },
): void {
  const { role } = step.state.guard
  if (role.kind !== 'following' || role.master !== from || height < tipHeight(step.state)) return
  setResults(step, { masterResult: { height, result } })
}

/** The height at which this node has another result than its present master; null if none is known. */
export function differsFromMasterAt({ results: { otherThanMaster }, guard }: NodeState): Height | null {
  return otherThanMaster !== null && sameToken(otherThanMaster.token, guard.token) ? otherThanMaster.height : null
}

/** Compares once the master's result has arrived and this node has executed that height. */
export function compareWithMaster(step: CurrentStep): void {
  const { chain } = step.state
  const { masterResult } = step.state.results
  if (masterResult === null || masterResult.height > tipHeight(step.state)) return
  setResults(step, { masterResult: null })
  const { height, result } = masterResult
  if (isLeading(step.state) || height < tipHeight(step.state)) return
  if (result !== chain.tip.result && differsFromMasterAt(step.state) === height) return
  const otherThanMaster = result === chain.tip.result ? null : { token: step.state.guard.token, height }
  if (otherThanMaster !== step.state.results.otherThanMaster) setResults(step, { otherThanMaster })
  if (otherThanMaster === null) return
  step.events.push({ kind: 'differs-from-master', height, own: chain.tip.result, master: result })
}
