/** A master reports its result of each height (NW4, NW5), or that it has none because its chain differs from the network's (GU4). */

import type { Hash, Height } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { faultsTolerated } from '../../../base/quorum.ts'
import type { Continuation } from '../../../formats/members/continuation.ts'
import type { BlockFault } from '../../chain/blocks/judgement.ts'
import { silentClusters } from '../../chain/consensus/vote-keeper.ts'
import type { MissedRun } from '../../mastership/audit/types.ts'
import { type CurrentStep, setResults } from '../current-step.ts'
import { isLeading, type NodeState } from '../state.ts'
import { votersNow } from '../voters.ts'
import { tellResult } from './other-than-master.ts'

/**
 * Reports the result of an executed block. Missed votes are known only if this master decided the height itself, not if it fetched the
 * block.
 */
export function sayResult(step: CurrentStep, height: Height, block: Hash, result: Hash): void {
  if (!isLeading(step.state)) return
  tellResult(step, height, result)
  step.send.push({ kind: 'result', entry: { height, block, result }, missed: missedAt(step.state, height) })
}

function missedAt({ consensus, peers: { masterships } }: NodeState, height: Height): readonly MissedRun[] {
  if (consensus.kind !== 'decided' || consensus.height !== height) return []
  return silentClusters(consensus.votes).flatMap((cluster) => {
    const mastership = masterships.get(cluster)
    if (mastership === undefined) return []
    const { generation, epoch } = mastership
    return { cluster, generation, epoch, from: height, to: height }
  })
}

/**
 * Notes that the certified block of `height` does not continue this node's chain, so it can compute no result from there on. False if that
 * was known already: peers may send the block again and again.
 */
export function noteDiffering(step: CurrentStep, height: Height, fault: BlockFault): boolean {
  if (step.state.results.differing?.at === height) return false
  const ofResultSince = fault === 'result' ? step.context.now : undefined
  setResults(step, { differing: { at: height, told: (height - 1) as Height, ofResultSince } })
  if (isLeading(step.state)) sayNone(step, height)
  return true
}

/** RC5: this node has a block at `height` that the network has given up. It has no result to report for that height. */
export function noteGivenUp(step: CurrentStep, height: Height): void {
  setResults(step, { givenUpFrom: height, differing: { at: height, told: height } })
}

export function noteContinuations(step: CurrentStep, continuations: readonly Continuation[]): void {
  setResults(step, { continuations })
}

/** A new master finds a difference again, and has heard no cluster yet. */
export function resetResults(step: CurrentStep): void {
  setResults(step, { differing: null, heardAt: new Map(), leadingSince: step.context.now })
}

/** Reports each further height that the network decides, since this master has no result for it. */
export function sayDiffering(step: CurrentStep): void {
  if (step.state.results.differing !== null && isLeading(step.state)) sayNone(step, decidedElsewhere(step.state))
}

function sayNone(step: CurrentStep, upTo: Height): void {
  const { differing } = step.state.results
  if (differing === null || upTo <= differing.told) return
  const { told } = differing
  setResults(step, { differing: { ...differing, told: upTo } })
  for (let height = Math.max(told + 1, upTo - LIMITS.resultsPerReport + 1); height <= upTo; height++) {
    step.send.push({ kind: 'result', entry: { height: height as Height, block: null, result: null }, missed: [] })
  }
}

/**
 * The height that masters of more than f other voters have decided. So f lying masters cannot make this node report heights that do not
 * exist.
 */
export function decidedElsewhere(state: NodeState): Height {
  const { masterships, heights } = state.peers
  const voters = votersNow(state)
  const known = [...masterships.values()].flatMap(({ cluster, node }) =>
    cluster === state.config.election.cluster || !voters.includes(cluster) ? [] : [heights.get(node) ?? 0],
  )
  known.sort((a, b) => b - a)
  return (known[faultsTolerated(voters.length)] ?? 0) as Height
}

/** HI3: `mastership/damage.ts` draws the consequences. */
export function noteDamage(step: CurrentStep, why: string): void {
  if (step.state.results.damage !== null) return
  setResults(step, { damage: why })
  step.events.push({ kind: 'state-damaged', why })
}
