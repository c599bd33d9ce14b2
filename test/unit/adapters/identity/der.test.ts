import { generateKeyPairSync, X509Certificate } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readText } from '../../../../node-runtime/src/platform/text/read-text.ts'
import { readKeyFile } from '../../../../node-runtime/src/setup/identity/key-file.ts'
import { isPublicKeyFile, publicKeyOption } from '../../../../node-runtime/src/setup/identity/public-file.ts'
import { certify } from '../peer-links/mesh.ts'
import { temporaryFolder } from '../sqlite/temporary-folder.ts'

function fileWith(bytes: Buffer): string {
  const file = join(temporaryFolder(), 'key.pem')
  writeFileSync(file, bytes, { mode: 0o600 })
  return file
}

const { publicKey, privateKey } = generateKeyPairSync('ed25519')
const spki = publicKey.export({ format: 'der', type: 'spki' })

test('[ID1] a public key in DER, as OpenSC 0.27 writes it, is read like one in PEM', () => {
  expect(isPublicKeyFile(fileWith(spki))).toBe(true)
  expect(publicKeyOption('--public-key', fileWith(spki))).toBe(publicKey.export({ format: 'jwk' }).x)
  const other = generateKeyPairSync('ec', { namedCurve: 'P-521' }).publicKey.export({ format: 'der', type: 'spki' })
  expect(() => publicKeyOption('--public-key', fileWith(other))).toThrow('no Ed25519 public key')
  expect(() => publicKeyOption('--public-key', fileWith(Buffer.concat([spki, spki])))).toThrow('cannot be read')
})

test('[ID1] a private key in DER signs, and is refused where only public keys belong', async () => {
  const file = fileWith(privateKey.export({ format: 'der', type: 'pkcs8' }))
  expect((await readKeyFile(file)).publicKey).toBe(publicKey.export({ format: 'jwk' }).x)
  expect(() => publicKeyOption('--public-key', file)).toThrow('PRIVATE key')
})

test('[HO4] a certificate in DER is read as PEM, and a text that begins like DER stays text', async () => {
  const certificate = new X509Certificate((await certify('c1-a')).tls.cert)
  expect(readText(fileWith(certificate.raw))).toBe(certificate.toString())
  const text = `0 ${'x'.repeat(32)}`
  expect(readText(fileWith(Buffer.from(text)))).toBe(text)
})
