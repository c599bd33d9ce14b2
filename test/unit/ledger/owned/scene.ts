/** A ledger of three members under version 2 or later of the ledger rules, without a chain. */

import { toBase64Url } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { ClusterId, Hash, Height, NetworkId, PublicKey } from '@baton/shared/base/ids'
import type { StateView } from '@baton/shared/core/chain/application'
import { encodeTransaction } from '@baton/shared/core/chain/codec/transaction'
import { BlockState } from '@baton/shared/core/chain/execution/block-state'
import { executeTransaction } from '@baton/shared/core/chain/execution/execute-transaction'
import { genesisVotes } from '@baton/shared/core/chain/execution/rules-votes'
import type { OwnedAction } from '@baton/shared/core/chain/transactions/actions'
import type { Action, AnyTransaction, Receipt } from '@baton/shared/core/chain/types'
import { RecordsAndTransfers } from '@baton/shared/core/ledger/built-in/records-and-transfers'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { ORIGIN } from '../ledger-network.ts'

export const MEMBERS = ['c1', 'c2', 'c3'] as ClusterId[]
export const [C1, C2] = MEMBERS as [ClusterId, ClusterId]

export function keyNumber(number: number): PublicKey {
  return toBase64Url(new Uint8Array(32).fill(number)) as PublicKey
}

/** The owner keys of the members. */
export const OWNERS = [1, 2, 3].map(keyNumber)
export const [OWNER1, OWNER2, OWNER3] = OWNERS as [PublicKey, PublicKey, PublicKey]
export const [ALICE, BOB, CAROL] = [11, 12, 13].map(keyNumber) as [PublicKey, PublicKey, PublicKey]

const NO_VOTES = { votes: { ...genesisVotes(ORIGIN.members, 2), minters: new Map() } }

export class Scene {
  readonly state = new Map<string, Uint8Array>()
  readonly view: StateView = { get: (key) => this.state.get(key) ?? null }
  /** The version in force. A test raises it as a vote would. */
  rules: 2 | 3 | 4
  height = 1
  time = 0
  bytes = 200
  readonly #ledger: RecordsAndTransfers
  #count = 0

  constructor(settings: NonNullable<Genesis['settings']> = {}, rules: 2 | 3 | 4 = 2) {
    this.rules = rules
    const clusters = MEMBERS.map((cluster, i) => ({ cluster, ownerKeys: [OWNERS[i]!] })) as never
    this.#ledger = new RecordsAndTransfers({ rules, settings, clusters })
  }

  /** Executes a transaction of format 2 in a block of its own. */
  send(sender: PublicKey, ...actions: OwnedAction[]): Receipt {
    return this.#execute({ ...this.#head(sender), genesis: '0'.repeat(64) as Hash, until: 1e6 as Height, actions })
  }

  /** Whether a node would take the transaction: null, or the code of its refusal. */
  refusal(sender: PublicKey, action: OwnedAction): string | null {
    const checked = this.#ledger.check({ ...this.#head(sender), action }, { ...this.view, rules: this.rules })
    return checked.ok ? null : checked.code
  }

  sendFormat1(sender: PublicKey, action: Action): Receipt {
    return this.#execute({ ...this.#head(sender), action })
  }

  #head(sender: PublicKey) {
    return { network: 'trade' as NetworkId, sender, nonce: `${++this.#count}` }
  }

  #execute(transaction: AnyTransaction): Receipt {
    const id = sha256(encodeTransaction(transaction))
    const state = new BlockState({ stateValue: (key) => this.state.get(key) ?? null }, NO_VOTES)
    const signed = { id, transaction, signature: new Uint8Array(64), bytes: new Uint8Array(this.bytes) }
    const context = { id, height: this.height++ as Height, index: 0, time: this.time, rules: this.rules }
    const { receipt } = executeTransaction(signed, context, state, this.#ledger)
    for (const [key, value] of state.changes()) {
      if (value === null) this.state.delete(key)
      else this.state.set(key, value)
    }
    return receipt
  }
}
