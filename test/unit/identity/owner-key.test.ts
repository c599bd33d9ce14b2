import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { exportPrivatePem } from '@baton/shared/base/crypto/keys'
import { afterAll, expect, test } from 'vitest'
import { explainError } from '../../../node-runtime/src/platform/program/explain-error.ts'
import { openOwnerKey, sealOwnerKey } from '../../../node-runtime/src/setup/identity/owner-key-file.ts'
import { ownerSigner, signAsOwner } from '../../../node-runtime/src/setup/identity/owner-signer.ts'
import { readNewPassphrase, readPassphrase } from '../../../node-runtime/src/setup/identity/passphrase.ts'
import { GENESIS, OUTSIDER, OWNER_C1, OWNER_C2, PAYLOADS } from '../../support/samples/fixed-network.ts'
import { signerCommandFor } from '../../support/signer-command.ts'

const folder = mkdtempSync(join(tmpdir(), 'baton-owner-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))
const TIMEOUT_MS = 60_000
const PASSPHRASE = 'correct horse battery staple'
const sealed = await sealOwnerKey(OWNER_C1, PASSPHRASE)

test('[ID1] an owner key opens with its passphrase, whichever Unicode form its characters have', {
  timeout: TIMEOUT_MS,
}, async () => {
  const accented = await sealOwnerKey(OWNER_C1, 'clé')
  expect((await openOwnerKey('f', accented, async () => 'cle\u0301')).publicKey).toBe(OWNER_C1.publicKey)
  expect((await openOwnerKey('f', sealed, async () => PASSPHRASE)).publicKey).toBe(OWNER_C1.publicKey)
})

test('[ID1, TXT1] a passphrase file in UTF-16 or with a byte order mark opens new keys and those of version 0.1.0', {
  timeout: TIMEOUT_MS,
}, async () => {
  const file = join(folder, 'passphrase')
  const environment = { BATON_PASSPHRASE_FILE: file }
  const read = () => readPassphrase('', environment)
  writeFileSync(file, Buffer.from('\uFEFFclé\r\n', 'utf16le'))
  expect(await readNewPassphrase(environment)).toBe('clé')
  const before = await sealOwnerKey(OWNER_C1, readFileSync(file, 'utf8').replace(/\r?\n$/, ''))
  for (const key of [await sealOwnerKey(OWNER_C1, 'clé'), before]) {
    expect((await openOwnerKey('f', key, read)).publicKey).toBe(OWNER_C1.publicKey)
  }
  writeFileSync(file, Buffer.from('clé\n', 'latin1'))
  expect(await read()).toEqual(['cl\uFFFD'])
  await expect(readNewPassphrase(environment)).rejects.toThrow('line 1 is not valid UTF-8; save the file as UTF-8')
})

test('[ID1] the file reveals nothing of the key, and a wrong passphrase is reported as such', {
  timeout: TIMEOUT_MS,
}, async () => {
  const pem = await exportPrivatePem(OWNER_C1)
  expect(sealed).not.toContain(pem.split('\n')[1])
  await expect(openOwnerKey('f', sealed, async () => 'wrong')).rejects.toMatchObject({ code: 'PASSPHRASE_WRONG' })
})

test('[ID1] a changed file is refused: a changed cipher text, and a changed public key', {
  timeout: TIMEOUT_MS,
}, async () => {
  const file = JSON.parse(sealed) as { pkcs8: string; publicKey: string }
  const other = file.pkcs8.startsWith('A') ? 'B' : 'A'
  for (const change of [{ pkcs8: other + file.pkcs8.slice(1) }, { publicKey: OUTSIDER.publicKey }]) {
    const changed = JSON.stringify({ ...file, ...change })
    await expect(openOwnerKey('f', changed, async () => PASSPHRASE)).rejects.toMatchObject({ code: 'PASSPHRASE_WRONG' })
  }
  for (const kdf of [{ name: 'scrypt', n: 2 ** 30, r: 8, p: 1, salt: 'A'.repeat(22) }, null]) {
    const greedy = JSON.stringify({ ...file, kdf })
    await expect(openOwnerKey('f', greedy, async () => PASSPHRASE)).rejects.toMatchObject({ code: 'IDENTITY_INVALID' })
  }
})

test('[ID1] an unencrypted key needs no passphrase', async () => {
  const pair = await openOwnerKey('f', await exportPrivatePem(OWNER_C1), () => Promise.reject(new Error('asked')))
  expect(pair.publicKey).toBe(OWNER_C1.publicKey)
})

async function keyFile(name: string, pair = OWNER_C1): Promise<string> {
  const file = join(folder, name)
  writeFileSync(file, await exportPrivatePem(pair), { mode: 0o600 })
  return file
}

test('[ID1] a command can sign instead of a key file, with a byte-identical statement', {
  timeout: TIMEOUT_MS,
}, async () => {
  const key = await keyFile('owner.pem')
  const byFile = await signAsOwner(GENESIS, 'joinToken', PAYLOADS.joinToken, await ownerSigner({ ownerKey: key }))
  const command = signerCommandFor(key)
  const byCommand = await signAsOwner(
    GENESIS,
    'joinToken',
    PAYLOADS.joinToken,
    await ownerSigner({ signerCommand: command }),
  )
  expect(byCommand).toBe(byFile)
})

test.each<[string, string]>([
  ['exit 3', 'ended with status 3'],
  ['kill -9 $$', 'was ended by SIGKILL'],
  ['echo nonsense', 'did not answer with 64 bytes in base64'],
  ['head -c 100000 /dev/zero | base64', 'did not answer with 64 bytes in base64'],
  ['/no/such/command', 'ended with status 127'],
])('[ID1] a signer command that does %j fails with a code', async (command, why) => {
  const sign = await ownerSigner({ signerCommand: command })
  await expect(sign(new Uint8Array(8))).rejects.toMatchObject({
    code: 'SIGNER_FAILED',
    message: expect.stringContaining(why),
  })
})

test("[ID1] a signature by another key is never returned: neither that of another cluster's owner, nor an invalid one from a command", async () => {
  const foreign = await ownerSigner({ ownerKey: await keyFile('other.pem', OWNER_C2) })
  const nonsense = await ownerSigner({ signerCommand: 'head -c 64 /dev/zero | base64 -w0' })
  for (const sign of [foreign, nonsense]) {
    const signed = signAsOwner(GENESIS, 'joinToken', PAYLOADS.joinToken, sign)
    await expect(signed).rejects.toMatchObject({
      code: 'IDENTITY_INVALID',
      remedy: expect.stringContaining('sign with the private key of'),
    })
  }
})

test('[ID1] a key file that other users can read is refused', async () => {
  const key = await keyFile('open.pem')
  chmodSync(key, 0o640)
  await expect(ownerSigner({ ownerKey: key })).rejects.toMatchObject({ code: 'IDENTITY_INVALID' })
})

test('[ID1] exactly one way to sign must be given', async () => {
  for (const options of [{}, { ownerKey: 'a', signerCommand: 'b' }]) {
    await expect(ownerSigner(options)).rejects.toMatchObject({ code: 'BAD_REQUEST' })
  }
})

test('without a terminal, the error says so, and how to give a passphrase', async () => {
  expect(await readNewPassphrase({}).catch(explainError)).toMatchObject({
    code: 'CONFIG_INVALID',
    what: 'the key needs a passphrase, but there is no terminal to type it on',
    remedy: expect.stringContaining('BATON_PASSPHRASE_FILE'),
  })
})

test.each([
  ['/dev/null', 'CONFIG_INVALID'],
  ['/dev/null/none', 'CONFIG_UNREADABLE'],
])('[ID1] a new key with the passphrase file %s fails with %s', async (BATON_PASSPHRASE_FILE, code) => {
  await expect(readNewPassphrase({ BATON_PASSPHRASE_FILE })).rejects.toMatchObject({ code })
})
