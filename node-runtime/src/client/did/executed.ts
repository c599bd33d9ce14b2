/** DI2: sends a change, and reports it only when it is proven. A node could acknowledge a revocation, and drop it. */

import { BatonError } from '@baton/shared/base/errors'
import type { Hash, Height } from '@baton/shared/base/ids'
import type { PlainAction } from '@baton/shared/core/chain/transactions/actions'
import { lacks, notProven } from '../../api/open-header.ts'
import type { SigningKey } from '../../setup/identity/signing-key.ts'
import type { BatonClient } from '../baton-client.ts'
import type { Identifier } from './identifier.ts'

export function remedyForControllers({ record }: Identifier): string {
  return `sign with a key of a controller: \`baton query record ${record}\` shows them as writers`
}

/**
 * @param remedies by the code of the refusal
 * @throws BatonError TRANSACTION_REJECTED with that code as `details.refusal`; after any other, the outcome is unknown
 */
export async function executed(
  client: BatonClient,
  key: SigningKey,
  { record }: Identifier,
  actions: readonly PlainAction[],
  remedies: Readonly<Record<string, string>>,
): Promise<{ readonly transaction: Hash; readonly height: Height }> {
  // A node refuses at once what cannot succeed any more, and the ledger refuses the rest in a receipt.
  const refused = (why: string) => {
    const refusal = /^[A-Z_]+/.exec(why)?.[0] ?? ''
    const remedy = remedies[refusal] ?? 'see docs/ledger.md, "Refusals"'
    return new BatonError('TRANSACTION_REJECTED', `${why}. Nothing has changed`, { remedy, details: { refusal } })
  }
  const { id, bytes } = await client.sign(key, actions)
  const said = await client.submit(bytes).catch((error: unknown) => {
    throw error instanceof BatonError && error.code === 'TRANSACTION_REJECTED' ? refused(error.message) : error
  })
  if (!said.receipt.ok) throw refused(`${said.receipt.code}: ${said.receipt.why}`)
  // Waits for the block that certifies the receipt.
  await client.provenQuery(`record/${record}`, { minHeight: said.height })
  const { receipt, height } = await client.provenTransaction(id).catch(lacks(`transaction ${id}`))
  if (receipt?.ok !== true) throw notProven(`it does not show that transaction ${id} took effect`)
  return { transaction: id, height }
}
