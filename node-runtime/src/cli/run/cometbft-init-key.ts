/** For `baton cometbft init`: how the new cluster gets at the validator's key. */
import { existsSync } from 'node:fs'
import { BatonError } from '@baton/shared/base/errors'
import type { Home } from '../../daemon/engines/cometbft/home.ts'
import { addressOf, validatorKeyOf } from '../../daemon/engines/cometbft/key.ts'
import { parsePublicKey, publicKeyIn, wholeKeyIn } from '../../daemon/engines/cometbft/key-formats.ts'
import { ownKeyIn } from '../../daemon/engines/cometbft/own-signer.ts'
import { identityOf, statusOf } from '../../daemon/engines/cometbft/rpc.ts'
import { isKeyUri, parseKeyUri } from '../../daemon/engines/hsm/key-uri.ts'
import { HOLDERS_LEAST } from '../../daemon/engines/shares/share-file.ts'
import type { Options } from './commands.ts'

export interface InitKey {
  readonly kind: 'whole' | 'shares' | 'hsm'
  readonly address: string
  /** The text of the key file for the first node; null if no node gets the key. */
  readonly text: string | null
  /** Keys of `[engine]`. */
  readonly settings: { readonly key?: string; readonly publicKey?: string }
  readonly warnings: readonly string[]
}

/** @throws BatonError BAD_REQUEST, CONFIG_INVALID */
export async function keyForInit(old: Home, options: Options['cometbft']['init']): Promise<InitKey> {
  const { key: file, wholeKey = false, hsm, hosts } = options
  if (wholeKey && (options.shares === true || hsm !== undefined))
    throw refuse('--whole-key puts the key on every host', 'leave it out, or leave out --shares and --hsm')
  const shares = options.shares ?? (!wholeKey && hsm === undefined && hosts.length >= HOLDERS_LEAST)
  if (shares !== true && hsm === undefined) {
    const text = file === undefined ? ownKeyIn(old) : wholeKeyIn(file)
    const { address } = validatorKeyOf(text, file ?? old.keyFile)
    return {
      kind: 'whole',
      address,
      text,
      settings: {},
      warnings: file === undefined ? [] : await compareKey(old, address, file),
    }
  }
  if (shares === true && hsm !== undefined)
    throw refuse('a key in an HSM cannot have shares', 'leave out --shares or --hsm')
  if (shares === true && hosts.length < HOLDERS_LEAST)
    throw refuse(`shares need ${HOLDERS_LEAST} hosts`, 'name a third host')
  const parsed = hsm === undefined ? null : isKeyUri(hsm) ? parseKeyUri(hsm) : 'must begin with pkcs11:'
  if (typeof parsed === 'string') throw refuse(`--hsm ${parsed}`, 'see docs/validator/hsm.md')
  const publicKey = file === undefined ? await publicKeyOf(old) : publicKeyIn(file)
  const address = addressOf(publicKey)
  return {
    kind: hsm === undefined ? 'shares' : 'hsm',
    address,
    text: null,
    settings: { ...(hsm !== undefined && { key: hsm }), publicKey: Buffer.from(publicKey).toString('base64') },
    warnings: file === undefined ? [] : await compareKey(old, address, file),
  }
}

/** With a remote signer, the key in the folder is not the validator's, so this asks the daemon. */
async function publicKeyOf(home: Home): Promise<Uint8Array> {
  const { rpc, signer, keyFile, folder } = home
  const identity = rpc === null || signer === '' ? null : await identityOf(rpc).catch(() => null)
  if (identity !== null) return parsePublicKey(identity.publicKey, `the daemon at ${rpc}`)
  if (signer === '' && existsSync(keyFile)) return validatorKeyOf(ownKeyIn(home), keyFile).publicKey
  const remedy =
    "start its daemon, or give --key with a shard of Horcrux, or with the output of the daemon's show-validator"
  throw refuse(`${folder} does not show the public key of the validator`, remedy)
}

/**
 * Checks that the running daemon votes with this key. Any 32 bytes parse as a tmkms key, including the identity key of
 * tmkms itself, so the file alone proves nothing.
 * @returns a warning if the daemon does not answer
 */
async function compareKey({ folder, rpc }: Home, address: string, file: string): Promise<readonly string[]> {
  const status = rpc === null ? null : await statusOf(rpc).catch(() => null)
  if (status === null)
    return [`the daemon of ${folder} does not answer, so check yourself that your validator has the address ${address}`]
  if (status.validator === address) return []
  throw refuse(
    `${file} is the key of ${address}, and the daemon at ${rpc} votes as ${status.validator}`,
    'name the consensus key of the validator, and the folder of a daemon that its signer serves',
  )
}

function refuse(why: string, remedy: string): BatonError {
  return new BatonError('BAD_REQUEST', `${why}: nothing was written`, { remedy })
}
