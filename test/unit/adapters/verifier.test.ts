/** ID6: whatever verifies natively, the same signatures are valid. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { toBase64Url } from '@baton/shared/base/crypto/bytes'
import type { SignedMessage } from '@baton/shared/base/crypto/signing'
import { signatureProblem } from '@baton/shared/base/crypto/strict-ed25519'
import type { PublicKey } from '@baton/shared/base/ids'
import * as fc from 'fast-check'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { KnownKeys } from '../../../node-runtime/src/daemon/chain/verifier/keys.ts'
import { agreesWithOpenssl, chooseLibrary } from '../../../node-runtime/src/daemon/chain/verifier/libraries.ts'
import { libraryPool } from '../../../node-runtime/src/daemon/chain/verifier/library-pool.ts'
import type { Pool } from '../../../node-runtime/src/daemon/chain/verifier/pool.ts'
import { nodeSigner } from '../../../node-runtime/src/daemon/chain/verifier/signer.ts'
import { ed25519Verifier } from '../../../node-runtime/src/daemon/chain/verifier/verifier.ts'
import { times } from '../../checks/long.ts'
import { seedOr } from '../../checks/seed.ts'
import { bytesOf, expectOnlyWholeSignatures, SIGNATURE_VECTORS } from '../../support/samples/ed25519-cases.ts'
import { NODE } from '../../support/samples/fixed-network.ts'

const openssl = ed25519Verifier(null)
/** `e2e/long/verifier.test.ts` has curve25519-dalek, which needs cargo. */
const INSTALLED = [chooseLibrary().library].filter((sodium) => sodium !== null)
const VERIFIERS = [openssl, ...INSTALLED.map((sodium) => ed25519Verifier(sodium))].map(
  (verifier) => [verifier.name(), verifier] as const,
)

describe.each(VERIFIERS)('%s', (_name, verifier) => {
  test('[ID6] accepts exactly the valid ones of the golden signatures, alone and in bulk', async () => {
    const all = SIGNATURE_VECTORS.map(
      ({ key, message, signature }): SignedMessage => ({
        key: toBase64Url(bytesOf(key)) as PublicKey,
        message: bytesOf(message),
        signature: bytesOf(signature),
      }),
    )
    const valid = SIGNATURE_VECTORS.map((one) => one.valid)
    expect(all.map((one) => verifier.verify(one))).toEqual(valid)
    expect(await verifier.verifyAll(all)).toEqual(valid)
  })

  test('[ID6] accepts random signatures only when they are whole, alone and in bulk', async () => {
    await expectOnlyWholeSignatures(async (signed) => verifier.verify(signed))
    await expectOnlyWholeSignatures(async (signed) => (await verifier.verifyAll([signed]))[0]!)
  })

  test('a signature that is no longer wanted counts as invalid', async () => {
    const signer = nodeSigner(NODE)
    const message = Uint8Array.of(1)
    const good = { key: signer.publicKey, message, signature: signer.sign(message) }
    expect(await verifier.verifyAll([good, good, good], { isWanted: (at) => at !== 1 })).toEqual([true, false, true])
  })

  test('a thousand signatures at once are all answered in order', async () => {
    const signer = nodeSigner(NODE)
    const all = Array.from({ length: 1_000 }, (_, at): SignedMessage => {
      const message = new TextEncoder().encode(`${at}`.repeat(at % 50))
      const signature = signer.sign(message)
      return {
        key: signer.publicKey,
        message,
        signature: at % 7 === 3 ? signature.with(5, signature[5]! ^ 1) : signature,
      }
    })
    expect(await verifier.verifyAll(all)).toEqual(all.map((_, at) => at % 7 !== 3))
  })

  test('[ID6] agrees with OpenSSL about signatures with changed bytes', async () => {
    const signer = nodeSigner(NODE)
    const message = new Uint8Array([1, 2, 3])
    const good = signer.sign(message)
    const changes = fc.array(fc.tuple(fc.nat(63), fc.nat(255)), { maxLength: 2 })
    await fc.assert(
      fc.property(changes, (bytes) => {
        const signature = bytes.reduce((changed, [at, value]) => changed.with(at, value), good)
        const one = { key: signer.publicKey, message, signature }
        expect(verifier.verify(one)).toBe(openssl.verify(one))
      }),
      { numRuns: times(2_000, 200), seed: seedOr(7) },
    )
  })
})

/** Gives a pool full batches until it takes another number at once: its threads are ready, or have failed. Then it gets one more. */
async function roomUnderLoad(pool: Pool): Promise<number> {
  const signer = nodeSigner(NODE)
  const key = new KnownKeys().find(signer.publicKey)!
  const all = Array.from({ length: 64 }, (_, at) => {
    const message = new Uint8Array(at + 1)
    return { key, message, signature: signer.sign(at % 7 === 3 ? message.with(0, 1) : message) }
  })
  const first = pool.room()
  for (;;) {
    const batch = all.slice(0, pool.room())
    expect(await new Promise((done) => pool.check(batch, done))).toEqual(batch.map((_, at) => at % 7 !== 3))
    if (batch.length !== first) return batch.length
  }
}

test.each(INSTALLED)(
  '[ID6] under load threads take over, and no signature waits for their start',
  async (sodium) => {
    expect(await roomUnderLoad(libraryPool(sodium))).toBe(64)
  },
  30_000,
)

test.each(INSTALLED)(
  '[ID6] the threads accept exactly the valid ones of the golden signatures',
  async (sodium) => {
    const pool = libraryPool(sodium)
    await roomUnderLoad(pool)
    const keys = new KnownKeys()
    const admitted = SIGNATURE_VECTORS.flatMap(({ key, message, signature, valid }) => {
      const known = keys.find(toBase64Url(bytesOf(key)) as PublicKey)
      const signed = { message: bytesOf(message), signature: bytesOf(signature) }
      return known === null || signatureProblem(signed.signature) !== null ? [] : [{ key: known, ...signed, valid }]
    })
    expect(new Set(admitted.map(({ valid }) => valid)).size).toBe(2)
    for (const one of admitted) {
      // A full batch never stays on the event loop.
      const batch = Array.from({ length: pool.room() }, () => one)
      expect(await new Promise((done) => pool.check(batch, done))).toEqual(Array(64).fill(one.valid))
    }
  },
  30_000,
)

test.each(INSTALLED)(
  '[ID6] when the threads cannot start, OpenSSL takes over',
  async (sodium) => {
    const pool = libraryPool({ ...sodium, path: 'no-such-module' })
    expect([await roomUnderLoad(pool), pool.name()]).toEqual([1, 'OpenSSL'])
  },
  30_000,
)

test.each(INSTALLED)(
  '[HO6] when a thread hangs, OpenSSL answers its batch',
  async (sodium) => {
    const folder = mkdtempSync(join(tmpdir(), 'baton-verifier-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const path = join(folder, 'hangs.cjs')
    writeFileSync(
      path,
      `const { crypto_sign_verify_detached: verify } = require(${JSON.stringify(sodium.path)})
      exports.crypto_sign_verify_detached = (...given) => { while (given[1].length === 99); return verify(...given) }`,
    )
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
    onTestFinished(() => void vi.useRealTimers())
    const pool = libraryPool({ ...sodium, path })
    await roomUnderLoad(pool)
    const [signer, message] = [nodeSigner(NODE), new Uint8Array(99)]
    const one = { key: new KnownKeys().find(signer.publicKey)!, message, signature: signer.sign(message) }
    const answer = new Promise((done) => pool.check(Array(64).fill(one), done))
    vi.advanceTimersByTime(29_000)
    expect(pool.name()).toBe(sodium.name)
    vi.advanceTimersByTime(1_000)
    expect([await answer, pool.name()]).toEqual([Array(64).fill(true), 'OpenSSL'])
  },
  30_000,
)

test.each(['alone', 'in bulk'])('[ID6] when a library throws %s, OpenSSL gives the answer', async (how) => {
  const verifier = ed25519Verifier({
    name: 'curve25519-dalek',
    path: 'no-such-module',
    verifyAll() {
      throw new Error('a defect')
    },
  })
  const signer = nodeSigner(NODE)
  const good = { key: signer.publicKey, message: Uint8Array.of(1), signature: signer.sign(Uint8Array.of(1)) }
  const all = [good, { ...good, message: Uint8Array.of(2) }]
  expect(verifier.name()).toBe('curve25519-dalek')
  expect(how === 'alone' ? all.map(verifier.verify) : await verifier.verifyAll(all)).toEqual([true, false])
  expect(verifier.name()).toBe('OpenSSL')
})

test('[ID6] a library that accepts both kinds of signatures of mixed order, or none, is not used', () => {
  for (const valid of [true, false]) expect(agreesWithOpenssl((all) => all.map(() => valid))).toBe(false)
})

test('[PKG6] a node that is left with OpenSSL says why', () => {
  expect(chooseLibrary('missing.node', 'no-sodium')).toEqual({
    library: null,
    refusals: ['the optional package no-sodium is not installed'],
  })
})
