/** Signs transactions of format 2. */
import { randomBytes } from 'node:crypto'
import { signEd25519 } from '@baton/shared/base/crypto/ed25519'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { KeyPair } from '@baton/shared/base/crypto/keys'
import type { Height } from '@baton/shared/base/ids'
import { encodeTransaction, joinSignature } from '@baton/shared/core/chain/codec/transaction'
import type { Bundle, OwnedAction } from '@baton/shared/core/chain/transactions/actions'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import type { ReadyTransaction } from '../../../node-runtime/src/client/sign.ts'

/** @param until the last height at which it can be executed */
export async function signBundle(
  genesis: Genesis,
  { publicKey, privateKey }: KeyPair,
  until: number,
  ...actions: readonly OwnedAction[]
): Promise<ReadyTransaction> {
  const bundle: Bundle = {
    network: genesis.network,
    genesis: genesisHash(sha256, genesis),
    sender: publicKey,
    nonce: randomBytes(12).toString('base64url'),
    until: until as Height,
    actions,
  }
  const signed = encodeTransaction(bundle)
  return { id: sha256(signed), bytes: joinSignature(signed, await signEd25519(privateKey, signed)) }
}
