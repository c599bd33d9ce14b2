/**
 * GU4, within a cluster: the master tells its followers its result of each height. A follower with a different result reports that and
 * stays electable, since only certificates show which result is the network's.
 */
import type { Hash, Height, NodeId } from '../../../ids.ts'
import { isLeading, tipHeight } from '../state.ts'
import { sendTo, type Turn } from '../turn.ts'

export function tellResult(turn: Turn, height: Height, result: Hash): void {
  const { links, config } = turn.state
  for (const [peer, cluster] of links) {
    if (cluster === config.election.cluster) sendTo(turn, peer, { t: 'executed', height, result })
  }
}

/** Ignores every node but the master that this one follows: the message may be late, or its sender may not be master. */
export function hearResult(
  turn: Turn,
  from: NodeId,
  { height, result }: { readonly height: Height; readonly result: Hash },
): void {
  const { role } = turn.state.guard
  if (role.kind !== 'following' || role.master !== from || height < tipHeight(turn.state)) return
  turn.state = { ...turn.state, masterResult: { height, result } }
  compareWithMaster(turn)
}

/** Called when a result of the master arrives and when this node has executed a height. Compares once both have happened. */
export function compareWithMaster(turn: Turn): void {
  const { masterResult, chain } = turn.state
  if (masterResult === null || masterResult.height > tipHeight(turn.state)) return
  turn.state = { ...turn.state, masterResult: null }
  const { height, result } = masterResult
  if (isLeading(turn.state) || height < tipHeight(turn.state) || result === chain.tip.result) return
  turn.events.push({ kind: 'differs-from-master', height, own: chain.tip.result, master: result })
}
