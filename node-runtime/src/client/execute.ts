/** Signs and submits actions. A transaction whose reference was executed before gets the result of that execution (API20). */

import { BatonError } from '@baton/shared/base/errors'
import type { Hash } from '@baton/shared/base/ids'
import type { Receipt } from '@baton/shared/core/chain/types'
import type { UsedReference } from '@baton/shared/core/ledger/owned/references'
import { readRefusal } from '@baton/shared/formats/messages'
import type { QueryAnswer, Submitted } from '../api/node-service.ts'
import type { SigningKey } from '../setup/identity/signing-key.ts'
import type { AnyAction } from './action.ts'
import { callOptionsIn } from './call-arguments.ts'
import type { CallOptions, CallTime } from './call-time.ts'
import { type ChainFacts, type SignOptions, transactionFor } from './chain-facts.ts'
import type { OtherNodes } from './other-nodes.ts'
import { nullFor } from './proof-source.ts'
import { heightOfRefusal, lookUpAfter, referenceForNonce, referenceOfAll, withReference } from './references.ts'
import { withDetails } from './retry.ts'
import { signTransaction } from './sign.ts'

export interface Executed extends Submitted {
  /** The reference was executed before, and this is the result of that transaction. */
  readonly repeated?: true
}

interface Calls {
  chainFacts(options?: CallOptions): Promise<ChainFacts>
  submit(bytes: Uint8Array, options?: CallOptions): Promise<Submitted>
  query(path: string, options?: CallOptions): Promise<QueryAnswer>
  transaction(id: Hash, options?: CallOptions): Promise<unknown>
}

/** @param time limits the wait for a node that is behind the one that has answered */
export async function execute(
  client: Calls,
  pair: SigningKey,
  given: readonly AnyAction[],
  options: SignOptions & CallOptions,
  { time, others }: { readonly time: CallTime; readonly others: Pick<OtherNodes, 'highest'> },
): Promise<Executed> {
  const call = callOptionsIn(options)
  const facts = await client.chainFacts(call)
  const actions = withReference(
    given,
    options.reference ?? (await referenceForNonce(client, pair.publicKey, given, options, facts)),
  )
  const { id, bytes } = await signTransaction(pair, transactionFor(facts, pair.publicKey, actions, options))
  const referenced = referenceOfAll(actions)
  // Another refusal may come first in a repeat, such as that of a record which the first execution has changed.
  const first = async (refusedAt: number | null): Promise<Executed | null> => {
    if (referenced === null) return null
    const height = refusedAt ?? (await others.highest())
    const { used, isRepeat } = await lookUpAfter(client, pair.publicKey, referenced, { height, time, call })
    return used !== null && isRepeat ? resultOf(client, used, call) : null
  }
  try {
    const executed = await client.submit(bytes, call).then(
      async (submitted) => (submitted.receipt.ok ? submitted : ((await first(submitted.height)) ?? submitted)),
      async (error: unknown) => {
        const isRefusal = error instanceof BatonError && error.code === 'TRANSACTION_REJECTED'
        const found = isRefusal ? await first(heightOfRefusal(error)) : null
        if (found === null) throw error
        return found
      },
    )
    return actions.length > given.length
      ? { ...executed, receipt: withoutOnce(executed.receipt, given.length) }
      : executed
  } catch (error) {
    throw error instanceof BatonError ? withDetails(error, { id }) : error
  }
}

async function resultOf(client: Calls, used: UsedReference, call: CallOptions): Promise<Executed> {
  const place = { id: used.transaction, height: used.height, index: used.index }
  // A payment has no data, and may have shared its transaction. A node without that block does not have the data.
  const found =
    used.action.kind === 'once'
      ? await client.transaction(place.id, call).catch(nullFor('NOT_FOUND', 'NOT_HERE'))
      : null
  const receipt = (found as { readonly receipt: Receipt } | null)?.receipt ?? { ...place, ok: true }
  return { ...place, receipt, repeated: true }
}

/** The receipt as the caller's actions alone would have it. */
function withoutOnce(receipt: Receipt, actions: number): Receipt {
  if (!receipt.ok)
    return actions === 1 && readRefusal(receipt.why).action
      ? { ...receipt, why: readRefusal(receipt.why).rest }
      : receipt
  if (!Array.isArray(receipt.data)) return receipt
  return { ...receipt, data: actions === 1 ? receipt.data[0] : receipt.data.slice(0, actions) }
}
