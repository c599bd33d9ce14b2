/**
 * Moves a validator between CometBFT's own file signer and Baton: its key, and its last signed height, round and step.
 */

import { existsSync, realpathSync } from 'node:fs'
import { dirname } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { comparePlaces } from '@baton/shared/core/mastership/signer/sign-rules'
import { SIGN_STEPS, type SignPlace } from '@baton/shared/formats/log/sign-state'
import { giveToOwnerOfFolder } from '../../../platform/files/file-owner.ts'
import { makeFolder } from '../../../platform/files/make-folder.ts'
import { formatAddress } from '../../../platform/sockets/address.ts'
import { readText } from '../../../platform/text/read-text.ts'
import { replaceFile } from '../../../setup/identity/durable-file.ts'
import { chainInFile, chainOf, type Home, homeAt, readAs, signatureInFile, signedInFile } from './home.ts'
import { addressOf, keySchema, readValidatorKey, standInKey, type ValidatorKey, validatorKeyOf } from './key.ts'
import { KeyFile } from './key-file.ts'
import type { CometbftConfig } from './kind.ts'
import { refusal } from './refusal.ts'

/** Added to the name of the copy of the key that `adopt` leaves in the old folder. */
export const ADOPTED_SUFFIX = '.under-baton'
/** Added to the name of the key file that `release` replaces. */
const REPLACED_SUFFIX = '.before-release'
const OTHER_FOLDER = 'name the folder in which the validator of this cluster has signed so far'
const WITH_ITS_STATE = 'stop that signer, and name the file with its sign state as --sign-state'
const WITHOUT_STATE =
  'stop every other signer of the validator, put its key at engine.key, and run baton cometbft confirm-fenced on the master'

/**
 * Returns the key of the validator in a CometBFT folder, after checking that the folder's sign state can be trusted.
 * @throws BatonError BAD_REQUEST, CONFIG_INVALID
 */
export function validatorIn(home: Home, engine: CometbftConfig): ValidatorKey {
  const { folder, keyFile, stateFile, signer } = home
  if (signer !== '' && (engine.remote === null || !signer.endsWith(formatAddress(engine.remote.signer)))) {
    throw refusal(`${folder} has a remote signer at ${signer}, which alone knows the last vote`, WITH_ITS_STATE)
  }
  const batonKeyFile = new KeyFile(engine)
  const publicKey = engine.publicKey ?? (batonKeyFile.exists() ? readValidatorKey(batonKeyFile).publicKey : null)
  const batonAddress = publicKey && addressOf(publicKey)
  const files = [keyFile + ADOPTED_SUFFIX, keyFile].filter(existsSync)
  if (files.length === 0) throw refusal(`${folder} has no validator, since there is no ${keyFile}`, OTHER_FOLDER)
  const key = files.map(keyAt).find(({ address }) => address === (batonAddress ?? address))
  if (key === undefined)
    throw refusal(`${engine.publicKey ? 'engine.publicKey' : engine.keyFile} is not the key in ${folder}`, OTHER_FOLDER)
  if (batonKeyFile.exists() && existsSync(keyFile) && realpathSync(batonKeyFile.path) === realpathSync(keyFile)) {
    throw refusal(`engine.key is ${keyFile}, which must lose the key`, 'set engine.key to a file outside that folder')
  }
  checkSameChain(home, engine)
  if (!existsSync(stateFile)) throw refusal(`there is no ${stateFile}, so the last vote is unknown`, WITHOUT_STATE)
  if (!matchesSignState(home, key)) {
    throw refusal(`${stateFile} has the signature of another key, so the last vote is unknown`, WITHOUT_STATE)
  }
  if (signedInFile(home) !== null) return key
  // Every CometBFT folder has a key, even that of a full node. So a key that has signed nothing may not be a
  // validator's.
  if (batonAddress === null) {
    const remedy = `${OTHER_FOLDER}. For a validator that is new, copy its key to ${engine.keyFile}`
    throw refusal(`the key in ${folder} has signed nothing`, remedy)
  }
  if (!folderHasKey(home, key))
    throw refusal(`${stateFile} names no vote, and may have been reset without the key`, WITHOUT_STATE)
  return key
}

/** @throws BatonError BAD_REQUEST, CONFIG_INVALID */
export function checkSameChain(home: Home, engine: CometbftConfig): void {
  const [chain, ownChain] = [chainOf(home), engine.remote?.chain ?? chainOf(homeAt(engine.home))]
  if (chain === null || ownChain === null || chain === ownChain) return
  throw refusal(`${home.folder} is for the chain ${chain}, and this cluster for ${ownChain}`, OTHER_FOLDER)
}

/**
 * The text of the key file with which a CometBFT folder currently signs.
 * @throws BatonError BAD_REQUEST, CONFIG_INVALID
 */
export function ownKeyIn(home: Home): string {
  const { folder, keyFile, signer } = home
  const refuse = (why: string, remedy = 'name the folder of the validator, or the file with its key as --key') =>
    new BatonError('BAD_REQUEST', `${why}: nothing was written`, { remedy })
  if (signer !== '') {
    const remedy =
      'add --shares, or give --key with the backup of priv_validator_key.json, or with the softsign key of tmkms'
    throw refuse(`${folder} has a remote signer at ${signer}, which has the key`, remedy)
  }
  if (!existsSync(keyFile)) throw refuse(`${folder} has no validator, since there is no ${keyFile}`)
  const key = keyAt(keyFile)
  if (!matchesSignState(home, key)) throw refuse(`${keyFile} is not the key that has signed last in ${folder}`)
  return readText(keyFile)
}

/**
 * Moves the key from a CometBFT folder to Baton, and puts a random key in its place, so that a process started there
 * cannot sign. A renamed copy stays in the folder. Safe to repeat.
 * @param needsKey false for a node that signs with a share or an HSM, which gets no copy
 * @throws BatonError BAD_REQUEST, CONFIG_INVALID, STORAGE_FAILED
 */
export function takeKey(home: Home, engine: CometbftConfig, needsKey = true): void {
  const key = validatorIn(home, engine)
  const isInFolder = folderHasKey(home, key)
  if (isInFolder) writeSecret(home.keyFile + ADOPTED_SUFFIX, readText(home.keyFile))
  const batonKeyFile = new KeyFile(engine)
  if (needsKey && !batonKeyFile.exists()) {
    batonKeyFile.write(readText(home.keyFile + ADOPTED_SUFFIX))
    giveToOwnerOfFolder(batonKeyFile.path)
  }
  if (isInFolder) writeSecret(home.keyFile, standInKey())
  else keepSignState(home)
}

/**
 * Puts a random key into a folder that has a sign state but no key. CometBFT resets its sign state when it starts
 * without a key file, even with a remote signer.
 * @throws BatonError STORAGE_FAILED
 */
export function keepSignState({ keyFile, stateFile }: Home): void {
  if (!existsSync(keyFile) && existsSync(stateFile)) writeSecret(keyFile, standInKey())
}

/**
 * Gives the key and the last signed height, round and step back to CometBFT's own signer.
 * @throws BatonError CONFIG_INVALID, STORAGE_FAILED
 */
export function giveKey(home: Home, batonKeyFile: KeyFile, last: SignPlace, chain: string | null): void {
  const key = readValidatorKey(batonKeyFile)
  giveSignState(home, last, chain)
  if (folderHasKey(home, key)) return
  if (existsSync(home.keyFile)) writeSecret(home.keyFile + REPLACED_SUFFIX, readText(home.keyFile))
  writeSecret(home.keyFile, batonKeyFile.read())
}

/**
 * Writes the folder's state file, unless that is already further ahead in the same chain.
 * @throws BatonError CONFIG_INVALID, STORAGE_FAILED
 */
export function giveSignState(home: Home, last: SignPlace, chain: string | null): void {
  const isOfOtherChain = chain !== null && (chainInFile(home) ?? chain) !== chain
  const inFile = isOfOtherChain ? null : signedInFile(home)
  if (inFile === null || comparePlaces(last, inFile) > 0) {
    const state = { height: String(last.height), round: last.round, step: SIGN_STEPS.indexOf(last.step) + 1 }
    writeSecret(home.stateFile, `${JSON.stringify(state, null, 2)}\n`)
  }
}

/**
 * Whether the folder's key file has this key. Compares only public keys, because the folder's key may be of a type that
 * Baton cannot parse.
 */
function folderHasKey({ keyFile }: Home, { publicKey }: ValidatorKey): boolean {
  if (!existsSync(keyFile)) return false
  const { data } = keySchema.safeParse(readAs(keyFile, JSON.parse))
  return data !== undefined && Buffer.from(data.pub_key.value, 'base64').equals(publicKey)
}

function matchesSignState(home: Home, key: ValidatorKey): boolean {
  const last = signatureInFile(home)
  return last === null || key.verify(last.bytes, last.signature)
}

function keyAt(file: string): ValidatorKey {
  return readAs(file, (text) => validatorKeyOf(text, file))
}

function writeSecret(file: string, text: string): void {
  if (makeFolder(dirname(file), 0o700)) giveToOwnerOfFolder(dirname(file))
  replaceFile(file, text, true)
  giveToOwnerOfFolder(file)
}
