import { signEd25519 } from '@baton/shared/base/crypto/ed25519'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height } from '@baton/shared/base/ids'
import { decodeSigned } from '@baton/shared/core/chain/codec/transaction'
import type { OwnerRotation } from '@baton/shared/formats/statements/types'
import { expect, test } from 'vitest'
import { minterTransaction } from '../../../node-runtime/src/setup/identity/minter-transaction.ts'
import { C1, HASH_A, NETWORK, OUTSIDER, OWNER_C1, OWNER_C2 } from '../../support/samples/fixed-network.ts'

const [from, to] = [OWNER_C1.publicKey, OUTSIDER.publicKey]
const rotation = { network: NETWORK, cluster: C1, sequence: 1, from, to, until: 9 } as unknown as OwnerRotation
const sign = (message: Uint8Array) => signEd25519(OWNER_C1.privateKey, message)

test('[LE13] the new key becomes minter with a transaction of either format, always the same one', async () => {
  const formats = [null, { genesis: HASH_A, until: 5_000 as Height }]
  const [first, second] = await Promise.all(
    formats.map(async (validity) => {
      const signed = await minterTransaction(rotation, sign, validity)
      expect(await minterTransaction(rotation, sign, validity)).toEqual(signed)
      const decoded = decodeSigned(sha256, signed)
      return decoded.ok ? decoded.value.transaction : null
    }),
  )
  const action = { kind: 'replace-minter', to }
  expect(first).toEqual({ network: NETWORK, sender: from, nonce: 'owner key 1 of c1', action })
  expect(second).toMatchObject({ sender: from, genesis: HASH_A, until: 5_000, actions: [action] })
})

test('[LE13] another key than the old one cannot sign it', async () => {
  const other = (message: Uint8Array) => signEd25519(OWNER_C2.privateKey, message)
  await expect(minterTransaction(rotation, other, null)).rejects.toThrow('must sign this transaction')
})
