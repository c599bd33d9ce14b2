/** Invariants of the ledger. Each check returns the names of the broken ones. Used in production, tests and the simulator. */

import { compareTokens, type PublicKey } from '../../ids.ts'
import { votersAt } from '../members/member-list.ts'
import type { StateView } from './application.ts'
import { entryOf } from './blocks/tokens.ts'
import { ACCOUNT_PREFIX, decodeAccount, readMinted } from './built-in/transfers.ts'
import type { ChainState } from './chain.ts'
import { readAsset, readBalance } from './owned/assets.ts'
import type { SignedTransaction, TokenEntry } from './types.ts'

export type LedgerInvariant =
  | 'tip-rises-by-one'
  | 'time-never-falls'
  | 'results-are-chained'
  | 'tokens-never-fall'
  | 'voters-follow-the-list'
  | 'balances-sum-to-minted'
  | 'balances-sum-to-issued'
  | 'ids-are-unique'

/** Compares the chain before and after a block. Cheap enough to run after every block in production. */
export function chainInvariants(before: ChainState, after: ChainState): readonly LedgerInvariant[] {
  const broken: LedgerInvariant[] = []
  if (after.tip.height !== before.tip.height + 1) broken.push('tip-rises-by-one')
  if (after.tip.time < before.tip.time) broken.push('time-never-falls')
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

/** Checks the whole state. Only for tests and the simulator. */
export function stateInvariants(view: StateView, keys: Iterable<string>): readonly LedgerInvariant[] {
  let sum = 0n
  const held = new Map<string, bigint>()
  for (const key of keys) {
    if (key.startsWith(ACCOUNT_PREFIX)) sum += BigInt(decodeAccount(view.get(key))?.balance ?? 0)
    const [, owner, asset] = /^(?:e|b\/([^/]+))\/(.+)$/.exec(key) ?? []
    if (asset === undefined) continue
    const balance = owner === undefined ? 0 : readBalance(view, owner as PublicKey, asset)
    held.set(asset, (held.get(asset) ?? 0n) + BigInt(balance))
  }
  const broken: LedgerInvariant[] = sum === BigInt(readMinted(view)) ? [] : ['balances-sum-to-minted']
  const differs = [...held].some(([asset, total]) => total !== BigInt(readAsset(view, asset)?.issued ?? 0))
  return differs ? [...broken, 'balances-sum-to-issued'] : broken
}

/** Checks all transactions of the chain. Only for tests and the simulator. */
export function historyInvariants(transactions: Iterable<SignedTransaction>): readonly LedgerInvariant[] {
  const seen = new Set<string>()
  for (const { id } of transactions) {
    if (seen.has(id)) return ['ids-are-unique']
    seen.add(id)
  }
  return []
}
