/** SE4: turns each `seal` into the `put` of a sealed value, just before its transaction is signed. */

import { fromHex, toBase64Url, toUtf8 } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { PlainAction } from '@baton/shared/core/chain/transactions/actions'
import { wrongField } from '../../platform/text/check-input.ts'
import { type SigningKey, signWith } from '../../setup/identity/signing-key.ts'
import { type AnyAction, isToSeal, sealsIn } from '../action.ts'
import type { BatonClient } from '../baton-client.ts'
import { callOptionsIn } from '../call-arguments.ts'
import type { CallOptions } from '../call-time.ts'
import type { SignOptions } from '../chain-facts.ts'
import { freshSalt, type Place, seal } from './envelope.ts'
import { genesisOf, recipientsOf } from './readers.ts'

/** @throws BatonError as `proveReader` */
export async function withSealedValues(
  client: BatonClient,
  pair: SigningKey,
  actions: readonly AnyAction[],
  options: SignOptions & CallOptions = {},
): Promise<readonly AnyAction[]> {
  if (sealsIn(actions).length === 0) return actions
  const { reference, nonce } = options
  if (nonce !== undefined) {
    throw wrongField(
      'options.nonce',
      'cannot name a transaction that seals, because sealing is random: give a reference',
    )
  }
  const sealed = async (action: AnyAction): Promise<AnyAction> => {
    if (action.kind === 'propose') {
      return { ...action, actions: (await Promise.all(action.actions.map(sealed))) as PlainAction[] }
    }
    if (!isToSeal(action)) return action
    const { readers, value: text, ...put } = action
    const recipients = await recipientsOf(client, readers, callOptionsIn(options))
    const place = { genesis: await genesisOf(client, options), key: put.key }
    const salt = reference === undefined ? freshSalt() : await repeatableSalt(pair, place, reference, text)
    return { ...put, value: await seal(place, { text, salt }, recipients) }
  }
  return Promise.all(actions.map(sealed))
}

/**
 * The ledger knows a repeat by a public hash. That hash must be the same each time, and still confirm no guessed text. An Ed25519 signature is the same
 * each time, and only the writer can make it.
 */
export async function repeatableSalt(pair: SigningKey, place: Place, reference: string, text: string): Promise<string> {
  const hashes = [place.key, reference, text].map((one) => sha256(toUtf8(one)))
  const signature = await signWith(pair, toUtf8(['baton-sealed-salt/1', place.genesis, ...hashes].join('\n')))
  return toBase64Url(fromHex(sha256(signature))!)
}
