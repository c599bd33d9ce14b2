/** PL1: what a standby finds wrong with the work of its master in the chain of an engine. It judges by its own engine, and only while that is in step. */
import type { NodeId } from '../../../base/ids.ts'
import type { NodeEngine } from '../../../formats/engine-report.ts'
import { BLOCKS_BEHIND, type Fault } from './faults.ts'

/** A takeover costs up to two blocks. */
const BLOCKS_MISSED = 3
const RESULTS_KEPT = 32

export interface EngineSight {
  readonly own: NodeEngine
  /** Those of the other nodes of the cluster that are fresh. */
  readonly others: readonly NodeEngine[]
  /** The last results of the own engine, by height. */
  readonly results: ReadonlyMap<number, string>
  /** The height of the own engine when this mastership began. */
  readonly from: number
}

export function withResult(results: EngineSight['results'], { chain }: NodeEngine): EngineSight['results'] {
  if (chain === null || results.get(chain.height) === chain.result) return results
  // After a fork or a rollback, the later heights are of another chain.
  const earlier = [...results].filter(([height]) => height < chain.height)
  return new Map([...earlier.slice(1 - RESULTS_KEPT), [chain.height, chain.result]])
}

export function engineFault(master: NodeId, { own, others, results, from }: EngineSight): Fault | null {
  const { chain } = own
  const standing = chain?.standing
  if (own.problem !== null || chain === null || standing === undefined) return null
  const its = others.find(({ node }) => node === master)?.chain ?? null
  // During a fork, the two may run different chains.
  if ((its?.standing?.id ?? standing.id) !== standing.id) return null

  const result = its === null ? undefined : results.get(its.height)
  if (its !== null && result !== undefined && result !== its.result) {
    const sharing = (hash: string) =>
      others.filter(({ node, chain: one }) => node !== master && one?.height === its.height && one.result === hash)
        .length
    const why = `the engine of ${master} has another application hash at height ${its.height} than the other nodes`
    // An engine executes the next block only if that block confirms its hash. And a chain would not stall for the hash of a standby.
    const lead = sharing(result) - sharing(its.result)
    if (lead > 0 || chain.height > its.height || (lead === 0 && standing.stalled))
      return { error: 'result-mismatch', why }
  }
  if (standing.membership !== 'in') return null
  const missed = Math.min(standing.missedInRow, standing.height - from - 2)
  const gap = standing.height - (its?.height ?? standing.height)
  if (missed >= BLOCKS_MISSED && gap >= BLOCKS_BEHIND)
    return { error: 'behind', why: `the engine of ${master} is ${gap} blocks behind that of ${own.node}` }
  // A cluster that signs nothing waits for an operator or for its chain, and another master would do the same.
  if (missed >= BLOCKS_MISSED && chain.signed > standing.height - BLOCKS_BEHIND)
    return { error: 'missed-votes', why: `the last ${missed} blocks lack the votes that ${master} has signed` }
  if (chain.lacksVote !== true || gap < 0) return null
  return {
    error: 'missed-votes',
    why: `the chain waits at height ${standing.height + 1} for a vote that ${master} has signed`,
  }
}
