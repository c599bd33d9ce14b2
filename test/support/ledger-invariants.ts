/** Invariants of the whole ledger, which are too slow for production. Each check returns the names of the broken ones. */
import type { PublicKey } from '@baton/shared/base/ids'
import type { StateView } from '@baton/shared/core/chain/application'
import type { SignedTransaction } from '@baton/shared/core/chain/types'
import { ACCOUNT_PREFIX, decodeAccount, readMinted } from '@baton/shared/core/ledger/built-in/transfers'
import { readAsset, readBalance } from '@baton/shared/core/ledger/owned/assets'

type LedgerInvariant = 'balances-sum-to-minted' | 'balances-sum-to-issued' | 'ids-are-unique'

/** Checks the whole state. */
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

/** Checks all transactions of the chain. */
export function historyInvariants(transactions: Iterable<SignedTransaction>): readonly LedgerInvariant[] {
  const seen = new Set<string>()
  for (const { id } of transactions) {
    if (seen.has(id)) return ['ids-are-unique']
    seen.add(id)
  }
  return []
}
