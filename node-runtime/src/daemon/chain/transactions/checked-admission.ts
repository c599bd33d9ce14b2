/** HI3: an admission that gives a client its outcome, a refusal or an earlier receipt, rests on no damaged data. Nor does one that takes a transaction for new. The rest is checked with its block. */

import type { Hash } from '@baton/shared/base/ids'
import { finish } from '@baton/shared/base/long-work'
import type { HashFunction } from '@baton/shared/base/step'
import type { Application } from '@baton/shared/core/chain/application'
import { type Admission, admitTransaction } from '@baton/shared/core/chain/blocks/admit-transaction'
import { Trial } from '@baton/shared/core/chain/blocks/trial'
import { checkedState } from '@baton/shared/core/chain/state/checked-state'
import { isLacking } from '@baton/shared/core/chain/state/first-block'
import type { ChainReader } from '@baton/shared/core/chain/store'
import type { SignedTransaction } from '@baton/shared/core/chain/types'
import type { NodeState } from '@baton/shared/core/node/state'
import type { StoredReceipts } from '../verification/stored-receipts.ts'

export interface AdmissionPorts {
  readonly state: () => NodeState
  readonly reader: ChainReader
  readonly receipts: StoredReceipts
  /** That of the next block, so it is read for each use. */
  readonly application: Application
  readonly hash: HashFunction
  /** Gets the error of a check, before it is thrown. */
  readonly readFailed?: (error: unknown) => void
}

/** The function throws BatonError STORAGE_DAMAGED. Gossip comes from another member, which has checked that it is new, and votes on the block too. */
export function checkedAdmission(ports: AdmissionPorts): (signed: SignedTransaction, isGossip?: boolean) => Admission {
  const { hash, state, reader, receipts } = ports
  return (signed, isGossip = false) => {
    const { chain } = state()
    const reads = new Map<string, Uint8Array | null>()
    const noting = {
      transaction(id: Hash) {
        const found = reader.transaction(id)
        if (found === null && !isGossip) reader.checkAbsent?.(id)
        return found
      },
      stateValue(key: string) {
        if (!reads.has(key)) reads.set(key, reader.stateValue(key))
        return reads.get(key) ?? null
      },
    }
    try {
      const admission = admitTransaction(hash, chain, signed, noting, ports.application)
      if (!admission.ok) for (const key of reads.keys()) checkedState(hash, chain.tree, reader).stateValue(key)
      // A block that needs the damaged entry would stop a master that nobody can replace.
      if (admission.ok && admission.kind !== 'executed' && state().results.damage !== null)
        Trial.of(chain, chain.tip.time, {
          hash,
          reader: checkedState(hash, chain.tree, reader),
          application: ports.application,
        })?.take(signed, undefined, 'admit')
      if (!admission.ok || admission.kind !== 'executed') return admission
      const { height } = reader.transaction(signed.id)!
      if (!isLacking(reader, height)) finish(receipts.check(height))
      return admission
    } catch (error) {
      ports.readFailed?.(error)
      throw error
    }
  }
}
