/** Invariants of the chain. The check returns the names of the broken ones. Used in production, tests and the simulator. */

import { compareTokens } from '../../base/ids.ts'
import { votersAt } from '../../formats/members/member-list.ts'
import { earliestDate } from './blocks/fits-chain.ts'
import { entryOf } from './blocks/tokens.ts'
import type { ChainState } from './chain.ts'
import type { TokenEntry } from './types.ts'

export type ChainInvariant =
  'tip-rises-by-one' | 'time-never-falls' | 'results-are-chained' | 'tokens-never-fall' | 'voters-follow-the-list'

/** Compares the chain before and after a block. Cheap enough to run after every block in production. */
export function chainInvariants(before: ChainState, after: ChainState): readonly ChainInvariant[] {
  const broken: ChainInvariant[] = []
  if (after.tip.height !== before.tip.height + 1) broken.push('tip-rises-by-one')
  if (after.tip.time < earliestDate(before)) broken.push('time-never-falls')
  if (after.tip.parts.previous !== before.tip.result) broken.push('results-are-chained')
  const voters = votersAt(after.members, after.tip.height)
  const { entries, observers } = after.tokens
  if (entries.length !== voters.length || entries.some(({ cluster }, i) => cluster !== voters[i])) {
    broken.push('voters-follow-the-list')
  }
  const hasFallen = (entry: TokenEntry) => compareTokens(entry, entryOf(before.tokens, entry.cluster) ?? entry) < 0
  if (entries.some(hasFallen) || observers.some(hasFallen)) broken.push('tokens-never-fall')
  return broken
}
