/**
 * Minters: the owner keys of the voters, and the keys that minters have named to replace them. Only transactions change the minters, so that all nodes
 * know the same ones at every height. Notices of new owner keys (ID1) have no effect here, because they reach each node at a different time.
 */

import { parseAccount } from '../../../base/codec/account.ts'
import { encodeCanonical } from '../../../base/codec/cbor.ts'
import { publicKeyBytes } from '../../../base/codec/public-key.ts'
import type { PublicKey } from '../../../base/ids.ts'
import type { Genesis } from '../../../formats/genesis/genesis.ts'
import {
  applicationFailure,
  type CheckResult,
  type ExecutionOutcome,
  type QueryOutcome,
  type QueryView,
  type StateView,
} from '../../chain/application.ts'
import { minterKey } from '../../chain/state/ledger-keys.ts'
import { storedField } from '../../chain/state/stored-field.ts'
import type { Action } from '../../chain/types.ts'

export type ReplaceMinter = Extract<Action, { kind: 'replace-minter' }>

interface StoredMinter {
  /** The key that has replaced this minter; null: it still mints. */
  readonly replacedBy: PublicKey | null
}

export class Minters {
  readonly #ofGenesis: ReadonlySet<PublicKey>

  constructor(genesis: Pick<Genesis, 'clusters'>) {
    this.#ofGenesis = new Set(genesis.clusters.flatMap(({ ownerKeys }) => ownerKeys))
  }

  mints(key: PublicKey, view: StateView): boolean {
    const known = this.#of(key, view)
    return known !== null && known.replacedBy === null && !hasEnded(key, view)
  }

  /** A refusal is final, because a key that has been a minter can never become one again. */
  check(sender: PublicKey, { to }: ReplaceMinter, view: StateView): CheckResult {
    if (!this.mints(sender, view)) return notMinter()
    return this.#of(to, view) === null ? { ok: true } : known(to)
  }

  execute(sender: PublicKey, action: ReplaceMinter, view: StateView): ExecutionOutcome {
    const checked = this.check(sender, action, view)
    if (!checked.ok) return checked
    const { to } = action
    return { ok: true, writes: [write(sender, { replacedBy: to }), write(to, { replacedBy: null })] }
  }

  /** Returns `{mints, replacedBy}`. A key of genesis that was never replaced has no state entry, so the proof shows its absence. */
  query(key: string, view: QueryView): QueryOutcome {
    const parsed = parseAccount(key)
    if (!parsed.ok) return parsed
    const minter = parsed.value
    const value = { mints: this.mints(minter, view), replacedBy: this.#of(minter, view)?.replacedBy ?? null }
    return { ok: true, value, key: minterKey(minter) }
  }

  /** Null: the key has never been a minter. */
  #of(key: PublicKey, view: StateView): StoredMinter | null {
    const stored = readMinter(view, key)
    return stored ?? (this.#ofGenesis.has(key) || cameLater(key, view) ? { replacedBy: null } : null)
  }
}

export function readMinter(view: StateView, key: PublicKey): StoredMinter | null {
  return storedField(view.get(minterKey(key)), (fields) => ({ replacedBy: fields.nullable(() => fields.publicKey()) }))
}

/** MB7, MB8: its member has left, or it was replaced as lost. */
export function hasEnded(key: PublicKey, view: StateView): boolean {
  return view.changedMembers?.()?.ended.includes(key) ?? false
}

/** Whether a change of the members has made the key a minter. */
function cameLater(key: PublicKey, view: StateView): boolean {
  return view.changedMembers?.() != null && (view.mintsFor?.(key) != null || hasEnded(key, view))
}

export function notMinter() {
  return applicationFailure('NOT_A_MINTER', 'only owner keys of the genesis mint, or the keys that took their place')
}

function known(to: PublicKey) {
  return applicationFailure('KNOWN_MINTER', `${to} mints already, or has been replaced: name a key that never did`)
}

function write(key: PublicKey, { replacedBy }: StoredMinter) {
  const value = encodeCanonical([replacedBy === null ? null : publicKeyBytes(replacedBy)])
  return { key: minterKey(key), value }
}
