/** The key of a command whose signature alone does not do: it must also know the public key. */
import type { KeyPair } from '@baton/shared/base/crypto/keys'
import { BatonError } from '@baton/shared/base/errors'
import { openKeyFile } from './owner-signer.ts'
import { publicKeyOption } from './public-file.ts'
import { signerCommand } from './signer-command.ts'
import type { SigningKey } from './signing-key.ts'

export interface KeyOptions {
  /** File with the private key. */
  readonly key?: string | undefined
  readonly signerCommand?: string | undefined
  readonly publicKey?: string | undefined
}

/** What the command calls these options. */
type Names = Readonly<Record<keyof KeyOptions, string>>

export const KEY_OPTIONS: Names = { key: '--key', signerCommand: '--signer-command', publicKey: '--public-key' }

/** @throws BatonError BAD_REQUEST unless there is either a file, or a command with its public key; IDENTITY_INVALID, PASSPHRASE_WRONG */
export async function signingKeyOf(
  { key, signerCommand: command, publicKey }: KeyOptions,
  names: Names = KEY_OPTIONS,
  open: (file: string) => Promise<KeyPair> = openKeyFile,
): Promise<SigningKey> {
  if (key !== undefined && command === undefined && publicKey === undefined) return open(key)
  if (key === undefined && command !== undefined && publicKey !== undefined) {
    return { publicKey: publicKeyOption(names.publicKey, publicKey), sign: signerCommand(command) }
  }
  throw new BatonError('BAD_REQUEST', `give either ${names.key}, or ${names.signerCommand} with ${names.publicKey}`, {
    remedy: 'see docs/network/keys.md, "Sign as the owner"',
  })
}
