/** Signs and submits actions. A transaction whose reference was executed before gets the result of that execution (API20). */

import { BatonError } from '@baton/shared/base/errors'
import type { Hash, PublicKey } from '@baton/shared/base/ids'
import type { Receipt } from '@baton/shared/core/chain/types'
import type { Referenced, UsedReference } from '@baton/shared/core/ledger/owned/references'
import type { QueryAnswer, Submitted } from '../api/node-service.ts'
import type { SigningKey } from '../setup/identity/signing-key.ts'
import type { AnyAction } from './action.ts'
import { callOptionsIn } from './call-arguments.ts'
import type { CallOptions, CallTime } from './call-time.ts'
import { type ChainFacts, type SignOptions, transactionFor } from './chain-facts.ts'
import { nullFor } from './proof-source.ts'
import { lookUp, referenceForNonce, referenceOfAll, withReference } from './references.ts'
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

const BEHIND_PAUSE_MS = 50

/** @param time limits the wait for a node that is behind the one that has answered */
export async function execute(
  client: Calls,
  pair: SigningKey,
  given: readonly AnyAction[],
  options: SignOptions & CallOptions,
  time: CallTime,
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
  const first = async (height: number): Promise<Executed | null> =>
    referenced === null ? null : firstExecution(client, pair.publicKey, referenced, { height, call, time })
  try {
    const executed = await client.submit(bytes, call).then(
      async (submitted) => (submitted.receipt.ok ? submitted : ((await first(submitted.height)) ?? submitted)),
      async (error: unknown) => {
        const found = error instanceof BatonError && error.code === 'TRANSACTION_REJECTED' ? await first(0) : null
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

/** @throws BatonError NOT_HELD when no node reaches the height of the refusal in time */
async function firstExecution(
  client: Calls,
  sender: PublicKey,
  action: Referenced,
  { height, call, time }: { readonly height: number; readonly call: CallOptions; readonly time: CallTime },
): Promise<Executed | null> {
  for (;;) {
    const known = await lookUp(client, sender, action, call)
    if (known.used !== null) return known.isRepeat ? resultOf(client, known.used, call) : null
    if (known.height >= height) return null
    if (!(await time.pause(BEHIND_PAUSE_MS))) {
      throw new BatonError('NOT_HELD', 'the node is behind, and cannot tell whether the reference was executed', {
        remedy: 'repeat the call with the same reference',
      })
    }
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
  if (!receipt.ok) return actions === 1 ? { ...receipt, why: receipt.why.replace(/^action \d+: /, '') } : receipt
  if (!Array.isArray(receipt.data)) return receipt
  return { ...receipt, data: actions === 1 ? receipt.data[0] : receipt.data.slice(0, actions) }
}
