/** CLI27: the files from which a validator's key is read. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { standInKey } from '../../../node-runtime/src/daemon/engines/cometbft/key.ts'
import { wholeKeyIn } from '../../../node-runtime/src/daemon/engines/cometbft/key-formats.ts'

const KEY = standInKey()
const SEED = Buffer.from(JSON.parse(KEY).priv_key.value, 'base64').subarray(0, 32)
const folder = mkdtempSync(join(tmpdir(), 'baton-keys-'))
afterAll(() => rmSync(folder, { recursive: true }))

function read(text: string): string {
  writeFileSync(join(folder, 'key'), text)
  return wholeKeyIn(join(folder, 'key'))
}

function withOtherSeed(): string {
  const file = JSON.parse(KEY)
  file.priv_key.value = Buffer.concat([Buffer.alloc(32, 1), Buffer.from(file.pub_key.value, 'base64')]).toString(
    'base64',
  )
  return JSON.stringify(file)
}

test.each([
  ['CometBFT', KEY],
  ['tmkms', SEED.toString('base64')],
  ['tmkms, saved by an editor', `${SEED.toString('base64')}\r\n`],
])('[CLI27] the key of %s gives the file of CometBFT', (_signer, text) => {
  expect(read(text)).toBe(KEY)
})

test.each([
  ['one shard of Horcrux', JSON.stringify({ pubKey: 'CiA=', privateShard: SEED.toString('base64'), id: 1 })],
  ['an expanded key', Buffer.alloc(64, 7).toString('base64')],
  ['an expanded key', Buffer.alloc(96, 7).toString('base64')],
  ['has 48 bytes', SEED.toString('hex')],
  ['is damaged', withOtherSeed()],
  ['not supported', KEY.replace('PrivKeyEd25519', 'PrivKeySecp256k1')],
  ['is no key', ''],
])('[CLI27] a file that is no whole key is refused: %s', (why, text) => {
  expect(() => read(text)).toThrow(why)
})
