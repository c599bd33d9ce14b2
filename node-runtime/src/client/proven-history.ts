/** The versions of a record of the built-in application, each proven by the transaction that wrote it. */
import {
  decodeRecordEntry,
  type RecordVersion,
  recordKey,
  versionWrittenBy,
} from '@baton/shared/core/ledger/built-in/records'
import { type AnyTransaction, actionsOf } from '@baton/shared/core/ledger/types'
import type { Hash } from '@baton/shared/ids'
import { notProven } from './open-header.ts'
import type { ProvenTransaction } from './proof.ts'
import type { ProvenAnswer } from './proven-answer.ts'

/** `sender` is the key that signed it, `time` the date of the block. */
export interface ProvenVersion extends RecordVersion {
  readonly time: number
}

export interface ProvenHistory {
  /** Newest first. */
  readonly versions: readonly ProvenVersion[]
  /** The transaction that wrote the next older version; null at the end. */
  readonly next: Hash | null
}

/** The transaction that wrote the present version; null when there is no such record. @throws BatonError PROOF_INVALID */
export function newestVersion(key: string, answer: ProvenAnswer): Hash | null {
  if (answer.key !== recordKey(key)) throw notProven('it is about another record')
  return decodeRecordEntry(answer.stored)?.transaction ?? null
}

/**
 * @param read returns another proven transaction: a version can be written by the approval of a proposal, which only names it
 * @throws BatonError PROOF_INVALID when the transaction has not written a version of the record
 */
export async function provenVersion(
  key: string,
  { id, time, transaction, receipt }: ProvenTransaction,
  read: (id: Hash) => Promise<ProvenTransaction>,
): Promise<ProvenVersion> {
  if (receipt === null) throw notProven('the node does not have the next block yet')
  if (transaction === null) throw notProven(`transaction ${id} has not written ${key}`)
  const proposals = await proposalsOf(transaction, async (proposal) => (await read(proposal)).transaction)
  const executed = (other: Hash) => {
    const found = other === id ? transaction : (proposals.get(other) ?? null)
    return found === null ? null : { transaction: found, receipt }
  }
  const version = versionWrittenBy(id, key, { executed })
  if (version === null) throw notProven(`transaction ${id} has not written ${key}`)
  return { ...version, time }
}

/** The transactions with the proposals that this one approves. */
export async function proposalsOf(
  transaction: AnyTransaction,
  read: (id: Hash) => Promise<AnyTransaction | null>,
): Promise<ReadonlyMap<Hash, AnyTransaction>> {
  const proposals = new Map<Hash, AnyTransaction>()
  for (const action of actionsOf(transaction)) {
    if (action.kind !== 'approve') continue
    const made = await read(action.proposal)
    if (made !== null) proposals.set(action.proposal, made)
  }
  return proposals
}
