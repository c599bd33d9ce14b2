import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { KeyFile } from '../../../node-runtime/src/daemon/engines/cometbft/key-file.ts'

const SECRET = '{"priv_key":{"value":"the private key"}}'
const PASSPHRASE = 'correct horse battery staple'

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'baton-key-file-'))
  writeFileSync(passphraseFile(), `${PASSPHRASE}\n`)
})
afterEach(() => rmSync(folder, { recursive: true }))

const keyFile = () => join(folder, 'validator.key.json')
const passphraseFile = () => join(folder, 'passphrase')
const stored = () => readFileSync(keyFile(), 'utf8')
const encrypted = () => new KeyFile({ keyFile: keyFile(), passphraseFile: passphraseFile() })
const plain = () => new KeyFile({ keyFile: keyFile(), passphraseFile: null })

test('a key is encrypted on disk, also one that an operator has put there as CometBFT writes it', () => {
  encrypted().write(SECRET)
  expect(encrypted().read()).toBe(SECRET)
  const first = stored()
  expect(first).not.toContain('private')
  writeFileSync(keyFile(), SECRET)
  expect(encrypted().read()).toBe(SECRET)
  encrypted().seal()
  expect(stored()).not.toContain('private')
  expect(stored()).not.toBe(first)
  expect(statSync(keyFile()).mode & 0o777).toBe(0o600)
  const sealed = stored()
  encrypted().seal()
  expect(stored()).toBe(sealed)
  expect(encrypted().read()).toBe(SECRET)
})

test('without a passphrase, the file is what CometBFT writes', () => {
  plain().write(SECRET)
  plain().seal()
  expect(stored()).toBe(SECRET)
})

test('a wrong, short or missing passphrase is named, and so is a damaged file', () => {
  encrypted().write(SECRET)
  const sealed = stored()
  expect(() => plain().read()).toThrow('is encrypted, and there is no passphrase')
  writeFileSync(passphraseFile(), 'another passphrase')
  expect(() => encrypted().read()).toThrow('cannot be decrypted')
  writeFileSync(passphraseFile(), 'short')
  expect(() => encrypted().read()).toThrow('at least 16 characters')
  rmSync(passphraseFile())
  expect(() => encrypted().read()).toThrow('which engine.passphrase names')
  writeFileSync(passphraseFile(), PASSPHRASE)
  const parts = JSON.parse(sealed)
  const changed = Buffer.from(parts.sealed, 'base64url')
  changed[3]! ^= 1
  for (const wrong of [
    { ...parts, sealed: changed.toString('base64url') },
    { ...parts, sealed: '' },
  ]) {
    writeFileSync(keyFile(), JSON.stringify(wrong))
    expect(() => encrypted().read()).toThrow('cannot be decrypted')
  }
  writeFileSync(keyFile(), JSON.stringify({ format: parts.format }))
  expect(() => encrypted().read()).toThrow('damaged')
})
