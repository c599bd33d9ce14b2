import { existsSync } from 'node:fs'
import { formatAccount, parseAccount } from '@baton/shared/base/codec/account'
import { BatonError } from '@baton/shared/base/errors'
import type { PublicKey } from '@baton/shared/base/ids'
import { type OutputOptions, print, printJson } from '../../platform/program/command-io.ts'
import { openKeyFile } from '../../setup/identity/owner-signer.ts'
import { isPublicKeyFile, publicKeyOption } from '../../setup/identity/public-file.ts'

/** @throws BatonError BAD_REQUEST, IDENTITY_INVALID, PASSPHRASE_WRONG */
export async function keyShow(key: string, { json }: OutputOptions): Promise<void> {
  const publicKey = await publicKeyOf(key)
  const account = formatAccount(publicKey)
  if (json) printJson({ account, publicKey })
  else print(`account: ${account}\npublic key: ${publicKey}`)
}

async function publicKeyOf(key: string): Promise<PublicKey> {
  if (isPublicKeyFile(key)) return publicKeyOption('the file', key)
  if (existsSync(key)) return (await openKeyFile(key)).publicKey
  const parsed = parseAccount(key)
  if (parsed.ok) return parsed.value
  throw new BatonError(parsed.code, `there is no such file, and it is ${parsed.why}`)
}
