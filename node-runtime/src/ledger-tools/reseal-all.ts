/**
 * SE7: seals many records again. The ledger is the only record of the progress: a second run finds what is done unchanged, and what is proposed open.
 */

import { BatonError } from '@baton/shared/base/errors'
import type { Hash } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { isMember } from '@baton/shared/core/chain/codec/owned-action'
import { actionsOf } from '@baton/shared/core/chain/types'
import type { BatonClient } from '../client/baton-client.ts'
import { freshOptions } from '../client/proven-change.ts'
import { envelopeIn } from '../client/sealed/envelope.ts'
import { recipientsOf } from '../client/sealed/readers.ts'
import type { ReadingKey } from '../client/sealed/reading-key.ts'
import {
  audienceOf,
  nextVersion,
  opened,
  type ReaderChange,
  type ResealedPut,
  writeResealed,
} from '../client/sealed/records.ts'
import { SealError } from '../client/sealed/seal-error.ts'
import { inBatches } from '../platform/at-once.ts'
import type { SigningKey } from '../setup/identity/signing-key.ts'
import { everyFound } from './every-found.ts'

export type Outcome = { readonly key: string } & (
  | { readonly state: 'unchanged' }
  | { readonly state: 'resealed' | 'proposed'; readonly transaction: Hash }
  | { readonly state: 'failed'; readonly why: string }
)

interface Planned {
  readonly put: ResealedPut
  readonly found: Parameters<typeof writeResealed>[2]
}

/** The records of two rounds are in memory together. */
const ROUND_RECORDS = 1_000
const AT_ONCE = 32
/** Beside keys and values: of a transaction, and of each action. */
const FRAME_BYTES = { transaction: 1_024, action: 32 }

/**
 * Every record under `prefix` that one of `keys` opens. The search is the word of a node, and each text is proven.
 * @throws BatonError as `everyFound` and `proveReader`; of the nodes
 */
export async function* resealAll(
  client: BatonClient,
  pair: SigningKey,
  prefix: string,
  keys: readonly ReadingKey[],
  change: ReaderChange,
): AsyncGenerator<readonly Outcome[]> {
  const prove = (readers: readonly string[]) => recipientsOf(client, readers, {})
  // A wrong name would fail every record.
  await prove(change.add)
  const { records, proposed } = await search(client, pair, prefix, keys)

  /** Null: the record does not concern these keys any more. */
  async function plan(key: string): Promise<Planned | Outcome | null> {
    try {
      const found = await opened(client, key, keys, freshOptions({}))
      if (found === null) return null
      const { put } = await nextVersion(found, change, prove)
      if (put === null) return { key, state: 'unchanged' }
      const transaction = proposed.size === 0 ? undefined : proposed.get(wishOf(put))
      if (transaction !== undefined) return { key, state: 'proposed', transaction }
      const maySign = found.record.writers?.parties.some((party) => party === pair.publicKey || isMember(party)) ?? true
      return maySign ? { put, found } : { key, state: 'failed', why: 'the key of --key is no writer of it' }
    } catch (error) {
      if (error instanceof SealError && ['NOT_A_READER', 'NOT_SEALED'].includes(error.refusal)) return null
      if (!(error instanceof BatonError) || error.code !== 'BAD_REQUEST') throw error
      return { key, state: 'failed', why: error.message }
    }
  }

  async function send(batch: readonly Planned[]): Promise<readonly Outcome[]> {
    const puts = batch.map(({ put }) => put)
    try {
      const { transaction, proposedUntil } = await writeResealed(client, pair, batch[0]!.found, puts)
      return puts.map(({ key }) => ({ key, state: proposedUntil === undefined ? 'resealed' : 'proposed', transaction }))
    } catch (error) {
      if (!(error instanceof BatonError) || error.code !== 'TRANSACTION_REJECTED') throw error
      return puts.map(({ key }) => ({ key, state: 'failed', why: `its batch was refused: ${error.message}` }))
    }
  }

  // The nodes execute one round while the next is sealed.
  let plans: readonly (Planned | Outcome)[] = []
  for (let at = 0; at < records.length + ROUND_RECORDS; at += ROUND_RECORDS) {
    const [planned, sent] = await Promise.allSettled([
      inBatches(records.slice(at, at + ROUND_RECORDS), AT_ONCE, plan),
      inBatches(batchesOf(plans.filter((one) => 'put' in one)), AT_ONCE, send),
    ])
    if (sent.status === 'rejected') throw sent.reason
    if (at > 0) yield [...plans.filter((one) => 'state' in one), ...sent.value.flat()]
    if (planned.status === 'rejected') throw planned.reason
    plans = planned.value.filter((one) => one !== null)
  }
}

/** The records that were ever sealed for one of the keys, and the open proposals of `pair` by what they would write. */
async function search(client: BatonClient, pair: SigningKey, prefix: string, keys: readonly ReadingKey[]) {
  const [records, proposed] = [new Set<string>(), new Map<string, Hash>()]
  const isOwn = (kid: string) => keys.some(({ publicKey }) => publicKey === kid)
  const { height } = await client.status()
  for await (const { id, transaction, receipt } of everyFound(client, [{ key: prefix }])) {
    if (transaction === null || !receipt.ok) continue
    for (const action of actionsOf(transaction)) {
      const isWaiting =
        action.kind === 'propose' &&
        transaction.sender === pair.publicKey &&
        action.until > height &&
        (await client.query(`proposal/${id}`)).value !== null
      for (const put of action.kind === 'propose' ? action.actions : [action]) {
        if (put.kind !== 'put' || !put.key.startsWith(prefix)) continue
        if (envelopeIn(put.value)?.jwe.recipients.some(({ header }) => isOwn(header.kid))) records.add(put.key)
        if (isWaiting) proposed.set(wishOf(put), id)
      }
    }
  }
  return { records: [...records].sort(), proposed }
}

/** Sealing is random, so two runs make different values for one wish. */
function wishOf({ key, value, ifVersion }: { key: string; value: string; ifVersion?: number | undefined }): string {
  const envelope = envelopeIn(value)
  return JSON.stringify([key, ifVersion, envelope?.digest, envelope && audienceOf(envelope)])
}

/** The records of a batch have the same writers, so the same keys can sign it. */
function batchesOf(plans: readonly Planned[]): readonly (readonly Planned[])[] {
  const batches: Planned[][] = []
  for (const alike of Map.groupBy(plans, ({ found }) => JSON.stringify(found.record.writers)).values()) {
    let room = 0
    for (const one of alike) {
      const bytes = Buffer.byteLength(one.put.key) + one.put.value.length + FRAME_BYTES.action
      if (bytes > room) {
        batches.push([])
        room = LIMITS.transactionBytes - FRAME_BYTES.transaction
      }
      batches.at(-1)!.push(one)
      room -= bytes
    }
  }
  return batches
}
