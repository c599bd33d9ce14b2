import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { readValidatorKey } from '../../../node-runtime/src/daemon/engines/cometbft/key.ts'
import { KeyFile } from '../../../node-runtime/src/daemon/engines/cometbft/key-file.ts'
import { openOwnerKey } from '../../../node-runtime/src/setup/identity/owner-key-file.ts'
import { ANSWERED, unpackPart } from '../../support/released/folders.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

describe.each(ANSWERED)('a key that version $version has encrypted opens with its passphrase', (release) => {
  function unpacked(name: string) {
    const folder = unpackPart(release, 'keys', temporaryFolder())
    return { keyFile: join(folder, name), passphraseFile: join(folder, 'passphrase.txt') }
  }

  test('[ID1] that of an owner', async () => {
    const { keyFile, passphraseFile } = unpacked('owner.key.json')
    const text = readFileSync(keyFile, 'utf8')
    expect(text).toContain('scrypt')
    const pair = await openOwnerKey(keyFile, text, async () => readFileSync(passphraseFile, 'utf8').trim())
    expect(pair.publicKey).toBe(release.publicKeys.owner)
  })

  test('that of an engine', () => {
    const files = unpacked('engine.key.json')
    expect(readFileSync(files.keyFile, 'utf8')).toContain('scrypt')
    const { publicKey } = readValidatorKey(new KeyFile(files))
    expect(Buffer.from(publicKey).toString('base64')).toBe(release.publicKeys.engine)
  })
})
