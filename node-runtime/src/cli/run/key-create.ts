import { resolve } from 'node:path'
import { formatAccount } from '@baton/shared/base/codec/account'
import { exportPrivateJwk, generateKeyPair } from '@baton/shared/base/crypto/keys'
import { writeNewFile } from '../../platform/files/write-files.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { sealOwnerKey } from '../../setup/identity/owner-key-file.ts'
import { readNewPassphrase } from '../../setup/identity/passphrase.ts'
import type { Options } from './commands.ts'

/** @throws BatonError CONFIG_INVALID when the file exists, PASSPHRASE_WRONG, STORAGE_FAILED */
export async function keyCreate({ out, passphrase = false, json }: Options['key']['create']): Promise<void> {
  const file = resolve(out)
  const pair = await generateKeyPair()
  const content = passphrase ? await sealOwnerKey(pair, await readNewPassphrase()) : await exportPrivateJwk(pair)
  writeNewFile(file, content, true)
  const account = formatAccount(pair.publicKey)
  if (json) return printJson({ file, publicKey: pair.publicKey, account, encrypted: passphrase })
  print(`${file} written (mode 0600${passphrase ? ', encrypted' : ''}), account: ${account}`)
  // Scripts take the last word of the output as the public key.
  print(`public key: ${pair.publicKey}`)
}
