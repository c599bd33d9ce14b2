/** DI2, SE1: records on which others rely for keys. A node could acknowledge a change and drop it, or answer from the time before the change. */

import { BatonError } from '@baton/shared/base/errors'
import type { Hash, Height } from '@baton/shared/base/ids'
import type { OwnedAction } from '@baton/shared/core/chain/transactions/actions'
import { reasonOf } from '@baton/shared/formats/messages'
import { lacks, notProven } from '../api/open-header.ts'
import type { SigningKey } from '../setup/identity/signing-key.ts'
import type { BatonClient } from './baton-client.ts'
import { callOptionsIn } from './call-arguments.ts'
import type { CallOptions } from './call-time.ts'
import type { Freshness } from './proven-reads.ts'

/** A node can hide a change for as long as its old answer is accepted. */
const MAX_AGE_MS = 60_000

export function freshOptions(options: CallOptions & Freshness): CallOptions & Freshness {
  const { minHeight = 0, maxAgeMs = MAX_AGE_MS } = options
  return { ...callOptionsIn(options), minHeight, maxAgeMs }
}

/**
 * Sends a change, and reports it only when it is proven.
 * @param remedies by the code of the refusal
 * @throws BatonError TRANSACTION_REJECTED with that code as `details.refusal`; after any other, the outcome is unknown
 */
export async function executed(
  client: BatonClient,
  key: SigningKey,
  { record }: { readonly record: string },
  actions: readonly OwnedAction[],
  remedies: Readonly<Record<string, string>>,
): Promise<{ readonly transaction: Hash; readonly height: Height }> {
  // A node refuses at once what cannot succeed any more, and the ledger refuses the rest in a receipt.
  const refused = (why: string, refusal = '') => {
    const remedy = Object.hasOwn(remedies, refusal) ? remedies[refusal]! : 'see docs/ledger/ledger.md, "Refusals"'
    return new BatonError('TRANSACTION_REJECTED', `${why}. Nothing has changed`, { remedy, details: { refusal } })
  }
  const { id, bytes } = await client.sign(key, actions)
  const said = await client.submit(bytes).catch((error: unknown) => {
    throw error instanceof BatonError && error.code === 'TRANSACTION_REJECTED'
      ? refused(error.message, reasonOf(error).refusal)
      : error
  })
  if (!said.receipt.ok) throw refused(`${said.receipt.code}: ${said.receipt.why}`, said.receipt.code)
  // Waits for the block that certifies the receipt.
  await client.provenQuery(`record/${record}`, { minHeight: said.height })
  const { receipt, height } = await client.provenTransaction(id).catch(lacks(`transaction ${id}`))
  if (receipt?.ok !== true) throw notProven(`it does not show that transaction ${id} took effect`)
  return { transaction: id, height }
}
