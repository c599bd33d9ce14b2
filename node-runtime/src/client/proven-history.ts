/** The versions of a record of the built-in application, each proven by the transaction that wrote it, and the changes of its owner. */

import type { Hash, Height, PublicKey } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import {
  effectsOf,
  givenBy,
  type Proposals,
  type SpelledOut,
  spelledOut,
  writtenBy,
} from '@baton/shared/core/chain/transactions/effects'
import {
  decodeRecordEntry,
  queryRecord,
  type RecordEntry,
  type RecordVersion,
} from '@baton/shared/core/ledger/built-in/records'
import type { FoundTransaction } from '../api/node-service.ts'
import { notProven } from '../api/open-header.ts'
import type { Stale } from '../api/stale.ts'
import type { Prover } from './prover.ts'
import { isNewestFirst } from './search.ts'

/** `sender` is the key that signed it, `time` the date of the block. */
export interface ProvenVersion extends RecordVersion {
  readonly time: number
}

/** A transaction that gave a record other writers. It writes no version. */
export interface OwnerChange {
  readonly transaction: Hash
  readonly height: Height
  readonly time: number
  /** The key that signed it: of a sale, the last one to approve. */
  readonly sender: PublicKey
  /** All that it did, such as the `pay` and the `give` of a sale. */
  readonly effects: readonly SpelledOut[]
}

export interface ProvenHistory {
  /** As in `ProvenAnswer`. */
  readonly stale?: Stale
  /** The history is that of this height, whose state a block of this date certifies. */
  readonly height: Height
  readonly time: number
  /** Newest first. */
  readonly versions: readonly ProvenVersion[]
  /** The transaction that wrote the next older version; null at the end. */
  readonly next: Hash | null
  /** The last ones that the node finds, newest first; it can leave some out. Null on later pages, and when no node can search. */
  readonly ownerChanges: readonly OwnerChange[] | null
  /** Who owns the record at `height`, whatever `ownerChanges` leaves out. Missing without a record, and in one of version 1 of the rules. */
  readonly writers?: NonNullable<RecordEntry['writers']>
}

/** @param from the transaction that wrote the first version of the page. Default: the newest @throws BatonError as `Prover.query` */
export async function proveHistory(prover: Prover, key: string, from?: Hash): Promise<ProvenHistory> {
  const { height, time, stored } = await prover.query({ query: (_, view) => queryRecord(key, view) }, `record/${key}`)
  const versions: ProvenVersion[] = []
  const { transaction = null, writers } = decodeRecordEntry(stored) ?? {}
  let next = from ?? transaction
  while (next !== null && versions.length < LIMITS.historyVersions) {
    const version = await proveVersion(prover, key, next, height)
    versions.push(version)
    next = version.previous
  }
  const ownerChanges = from === undefined ? await proveOwnerChanges(prover, key, height) : null
  return { height, time, versions, next, ownerChanges, ...(writers && { writers }) }
}

async function proveVersion(prover: Prover, key: string, id: Hash, upTo: Height): Promise<ProvenVersion> {
  const executed = await prover.named(id, upTo)
  const { transaction, receipt, height, time } = executed
  const written = writtenBy(transaction, receipt, await prover.proposalsOf(executed)).find((one) => one.key === key)
  if (written === undefined) throw notProven(`transaction ${id} has not written ${key}`)
  const { version, previous, value } = written
  return { version, previous, value, transaction: id, height, sender: transaction.sender, time }
}

async function proveOwnerChanges(prover: Prover, key: string, height: Height): Promise<ProvenHistory['ownerChanges']> {
  const found = await prover.ownerChanges(key, height)
  if (found === null) return null
  if (!isNewestFirst(found)) throw notProven('the changes of the owner are not in order')
  const changes: OwnerChange[] = []
  for (const one of found) {
    const change = ownerChangeIn(one, await prover.proposalsOf(one))
    if (!change.effects.some((action) => givenBy(action) === key)) {
      throw notProven(`transaction ${one.id} has not changed the owner of ${key}`)
    }
    changes.push(change)
  }
  return changes
}

export function ownerChangeIn(found: FoundTransaction, proposals: Proposals): OwnerChange {
  const { id, height, time, transaction, receipt } = found
  const effects = effectsOf(transaction, receipt, proposals).map(spelledOut)
  return { transaction: id, height, time, sender: transaction.sender, effects }
}
