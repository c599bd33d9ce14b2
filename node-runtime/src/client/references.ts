/** The reference of a transaction is its idempotency key: the ledger executes it once, from any client (API20). */
import { encodeCanonical } from '@baton/shared/base/codec/cbor'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import type { Hash, PublicKey } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { encodeOwnedAction } from '@baton/shared/core/chain/codec/owned-action'
import type { OwnedAction } from '@baton/shared/core/chain/transactions/actions'
import {
  hasReference,
  isRepeatOf,
  payerOf,
  type Referenced,
  type UsedReference,
} from '@baton/shared/core/ledger/owned/references'
import type { QueryAnswer } from '../api/node-service.ts'
import { type AnyAction, needsFormat1 } from './action.ts'
import { callOptionsIn } from './call-arguments.ts'
import type { CallOptions, CallTime } from './call-time.ts'
import type { ChainFacts, SignOptions } from './chain-facts.ts'
import { envelopeIn } from './sealed/envelope.ts'

interface Querying {
  query(path: string, options?: CallOptions): Promise<QueryAnswer>
}

const BEHIND_PAUSE_MS = 50

/** A single payment gets the reference itself. Other actions are followed by `once`. @throws BatonError BAD_REQUEST */
export function withReference(actions: readonly AnyAction[], reference: string | undefined): readonly AnyAction[] {
  if (reference === undefined) return actions
  if (needsFormat1(actions)) throw wrong('a transfer or mint cannot have one: use pay or issue')
  const [first, ...others] = actions
  if (others.length === 0 && (first?.kind === 'pay' || first?.kind === 'issue' || first?.kind === 'redeem')) {
    if ((first.reference ?? reference) !== reference) throw wrong('the payment has another reference')
    return [{ ...first, reference }]
  }
  if (actions.length >= LIMITS.transactionActions) {
    throw wrong(`it takes the place of an action, so at most ${LIMITS.transactionActions - 1} others fit`)
  }
  return [...actions, { kind: 'once', reference, content: contentOf(actions) }]
}

/**
 * A nonce alone does not name a transaction of format 2, because the last height moves with the chain. So it becomes a reference. The same nonce with
 * other actions has always been another transaction, and gets another reference.
 */
export async function referenceForNonce(
  client: Querying,
  sender: PublicKey,
  actions: readonly AnyAction[],
  options: SignOptions & CallOptions,
  { rules }: Pick<ChainFacts, 'rules'>,
): Promise<string | undefined> {
  const { nonce, until } = options
  if (nonce === undefined || until !== undefined || rules < 3) return undefined
  if (needsFormat1(actions) || referenceOfAll(actions) !== null) return undefined
  const reference = `nonce:${sha256(encodeCanonical([nonce, contentOf(actions)]))}`
  try {
    await client.query(`reference/${sender}/${reference}`, callOptionsIn(options))
    return reference
  } catch (error) {
    // The network has an application of its own, which keeps no references.
    if (error instanceof BatonError && error.code === 'BAD_REQUEST') return undefined
    throw error
  }
}

/** The action whose reference stands for all of these; null when there is none. */
export function referenceOfAll(actions: readonly AnyAction[]): Referenced | null {
  const last = actions.at(-1)
  if (last === undefined || !hasReference(last)) return null
  return actions.length === 1 || last.kind === 'once' ? last : null
}

/** What a node at `height` knows of the action's reference. `isRepeat`: it was executed with this content. */
export async function lookUp(
  client: Querying,
  sender: PublicKey,
  action: Referenced,
  options?: CallOptions,
): Promise<{ readonly used: UsedReference | null; readonly isRepeat: boolean; readonly height: number }> {
  const { value, height } = await client.query(`reference/${payerOf(action, sender)}/${action.reference}`, options)
  const used = value as UsedReference | null
  return { used, isRepeat: used !== null && isRepeatOf(used, action), height }
}

/**
 * API32: the same after a refusal at `height`. A node that is behind the refusal may lack the execution that has caused it.
 * @throws BatonError NOT_HELD when no node reaches that height in time
 */
export async function lookUpAfter(
  client: Querying,
  sender: PublicKey,
  action: Referenced,
  { height, time, call }: { readonly height: number; readonly time: CallTime; readonly call?: CallOptions },
): ReturnType<typeof lookUp> {
  for (;;) {
    const known = await lookUp(client, sender, action, call)
    if (known.used !== null || known.height >= height) return known
    if (!(await time.pause(BEHIND_PAUSE_MS))) {
      throw new BatonError('NOT_HELD', 'the node is behind, and cannot tell whether the reference was executed', {
        remedy: 'repeat the call with the same reference',
      })
    }
  }
}

/** The last block of the master that has refused a transaction at admission. */
export function heightOfRefusal({ details }: BatonError): number | null {
  return typeof details.height === 'number' ? details.height : null
}

function contentOf(actions: readonly AnyAction[]): Hash {
  return sha256(encodeCanonical((actions as readonly OwnedAction[]).map(repeatable).map(encodeOwnedAction)))
}

/** SE4: a sealed value differs each time. Its digest and its readers stand for it. */
function repeatable<Action extends OwnedAction>(action: Action): Action {
  if (action.kind === 'propose') return { ...action, actions: action.actions.map(repeatable) }
  const sealed = action.kind === 'put' ? envelopeIn(action.value) : null
  return sealed === null
    ? action
    : { ...action, value: ['sealed', sealed.digest, ...sealed.readers.toSorted()].join(' ') }
}

function wrong(why: string): BatonError {
  return new BatonError('BAD_REQUEST', `options.reference: ${why}`, { details: { field: 'options.reference' } })
}
