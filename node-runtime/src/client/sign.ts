import { toBase64Url } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { KeyPair } from '@baton/shared/base/crypto/keys'
import type { Hash, Height, NetworkId, PublicKey } from '@baton/shared/base/ids'
import { encodeTransaction, joinSignature } from '@baton/shared/core/chain/codec/transaction'
import type { OwnedAction } from '@baton/shared/core/chain/transactions/actions'
import { type Action, type AnyTransaction, isBundle } from '@baton/shared/core/chain/types'
import { checked } from '../platform/text/check-input.ts'
import { type SigningKey, signWith } from '../setup/identity/signing-key.ts'
import { checkedActions, checkedFormat1 } from './action.ts'
import * as takes from './call-arguments.ts'

/** The key that signs, and the network of the transaction. */
export interface Signer {
  readonly network: NetworkId
  readonly pair: KeyPair
  /** Hash of the genesis document, as `/v1/status` names it. Only `signActions` needs it. */
  readonly genesis?: Hash
}

/** `bytes` can be passed to `BatonClient.submit`. */
export interface ReadyTransaction {
  readonly id: Hash
  readonly bytes: Uint8Array
  /** The last height at which it can be executed. Transactions of format 1 have none. */
  readonly until?: number
}

/** @param nonce the same action with the same nonce is the same transaction, which executes only once. Default: random */
export async function signAction(
  signer: Signer,
  action: Action,
  nonce: string = freshNonce(),
): Promise<ReadyTransaction> {
  return signOne(signer, checkedActions(action, 'action', 1)[0] as Action, nonce)
}

async function signOne(signer: Signer, action: Action, nonce = freshNonce()): Promise<ReadyTransaction> {
  checked(takes.signer, signer, 'signer')
  checked(takes.nonce, nonce, 'nonce')
  const { network, pair } = signer
  return signTransaction(pair, { network, sender: pair.publicKey, nonce, action })
}

async function signKind(signer: Signer, kind: Action['kind'], fields: object, nonce?: string) {
  return signOne(signer, checkedFormat1(kind, fields), nonce)
}

/**
 * Signs up to 1,000 actions that all take effect, or none, as a transaction of format 2. The network must have version 2 of the ledger rules.
 * @param until the last height at which it can be executed: at most 100,000 above the next block
 * @param nonce as for `signAction`
 */
export async function signActions(
  signer: Required<Signer>,
  given: readonly OwnedAction[],
  until: number,
  nonce: string = freshNonce(),
): Promise<ReadyTransaction> {
  checked(takes.signerWithGenesis, signer, 'signer')
  const last = checked(takes.height, until, 'until') as Height
  checked(takes.nonce, nonce, 'nonce')
  const actions = checkedActions(given, 'actions', 2) as readonly OwnedAction[]
  const { network, genesis, pair } = signer
  return signTransaction(pair, { network, genesis, sender: pair.publicKey, nonce, until: last, actions })
}

export async function signTransaction(key: SigningKey, transaction: AnyTransaction): Promise<ReadyTransaction> {
  const signed = encodeTransaction(transaction)
  const signature = await signWith(key, signed)
  return readyTransaction(transaction, signed, signature)
}

/** Writes a record. With `ifVersion` only if the record has this version; 0 means that it must not exist. */
export function signPut(
  signer: Signer,
  put: { readonly key: string; readonly value: string; readonly ifVersion?: number },
  nonce?: string,
): Promise<ReadyTransaction> {
  return signKind(signer, 'put', put, nonce)
}

/** Transfers an amount from the signer's account. `sequence` is the next sequence number of that account. */
export function signTransfer(
  signer: Signer,
  transfer: { readonly to: PublicKey; readonly amount: number; readonly sequence: number },
  nonce?: string,
): Promise<ReadyTransaction> {
  return signKind(signer, 'transfer', transfer, nonce)
}

/** Creates an amount on an account. The signer must be a minter: an owner key of genesis, or the key that has replaced it. */
export function signMint(
  signer: Signer,
  mint: { readonly to: PublicKey; readonly amount: number },
  nonce?: string,
): Promise<ReadyTransaction> {
  return signKind(signer, 'mint', mint, nonce)
}

/** @param signed the encoded transaction, which was signed */
export function readyTransaction(
  transaction: AnyTransaction,
  signed: Uint8Array,
  signature: Uint8Array,
): ReadyTransaction {
  const ready = { id: sha256(signed), bytes: joinSignature(signed, signature) }
  return isBundle(transaction) ? { ...ready, until: transaction.until } : ready
}

export function freshNonce(): string {
  return toBase64Url(crypto.getRandomValues(new Uint8Array(12)))
}
