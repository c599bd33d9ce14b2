import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { exportPrivateJwk, exportPrivatePem, importPrivateJwk, importPrivatePem } from '@baton/shared/base/crypto/keys'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import { verifyCredential, verifyGrant } from '@baton/shared/trust/credential'
import { verifyStatement } from '@baton/shared/trust/statements'
import { describe, expect, test } from 'vitest'
import genesis from '../golden/genesis.json' with { type: 'json' }
import majority from '../golden/majority-grant.json' with { type: 'json' }
import stored from '../golden/statements.json' with { type: 'json' }
import { OF_FIVE, signedBy } from '../support/samples/arbiter-nodes.ts'
import { registerChainCases } from '../support/samples/chain-cases.ts'
import { bytesOf, registerStrictnessCases, SIGNATURE_VECTORS } from '../support/samples/ed25519-cases.ts'
import { C1, C1A, GENESIS, NODE, PAYLOADS } from '../support/samples/fixed-network.ts'
import { KINDS, SIGNERS, signedSamples } from '../support/samples/statement-samples.ts'

describe('strict Ed25519 in workerd', registerStrictnessCases)

describe('certificate chains in workerd', registerChainCases)

describe('statements in workerd', () => {
  test('[ID1] signs every kind of statement to the same bytes as Node', async () => {
    expect(await signedSamples()).toEqual(stored)
  })

  test.each(KINDS)('[ID1] verifies the stored %s', async (kind) => {
    const verified = await verifyStatement(kind, stored[kind], [SIGNERS[kind].publicKey])
    expect(verified).toEqual({ ok: true, payload: PAYLOADS[kind] })
  })

  test('[MJ1, NW1] verifies the stored grant of a majority, and refuses one of a minority', async () => {
    expect(await verifyGrant(OF_FIVE, majority.grant)).toMatchObject({ ok: true, value: { cluster: C1, epoch: 3 } })
    expect(await verifyGrant(OF_FIVE, await signedBy([C1A]))).toMatchObject({ ok: false, code: 'STATEMENT_INVALID' })
  })

  test('[NW1] verifies a credential against genesis', async () => {
    const verified = await verifyCredential(GENESIS, stored as never)
    expect(verified).toMatchObject({ ok: true, value: { cluster: C1, node: C1A, key: NODE.publicKey } })
  })
})

test('[ID6] the native verification of workerd is not sufficient: it accepts signatures that are refused here', async () => {
  const accepted: string[] = []
  for (const { name, key, message, signature, valid } of SIGNATURE_VECTORS) {
    const native = await crypto.subtle.importKey('raw', bytesOf(key), 'Ed25519', true, ['verify']).catch(() => null)
    if (native === null || valid) continue
    const answer = await crypto.subtle
      .verify('Ed25519', native, bytesOf(signature), bytesOf(message))
      .catch(() => false)
    if (answer) accepted.push(name)
  }
  expect(accepted).toContain('key of small order: identity')
})

test('[ID2] reads back the private keys that it writes', async () => {
  expect(await importPrivateJwk(await exportPrivateJwk(NODE))).toMatchObject({ ok: true })
  const read = await importPrivatePem(await exportPrivatePem(NODE))
  expect(read.ok && read.value.publicKey).toBe(NODE.publicKey)
})

test('[ID1] computes the same hash of genesis as Node', () => {
  expect(genesisHash(sha256, GENESIS)).toBe(genesis.hash)
})
