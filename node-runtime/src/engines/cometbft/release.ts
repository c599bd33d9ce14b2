/** Moves a validator between CometBFT's own signer and Baton. */
import { existsSync, mkdirSync, renameSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { decodeContent } from '@baton/shared/codec/entry-content'
import { signStateOf } from '@baton/shared/core/node/log/signatures'
import { comparePlaces, SIGN_STEPS, type SignPlace } from '@baton/shared/core/signer/sign-rules'
import { BatonError } from '@baton/shared/errors'
import { openSqliteStore } from '../../adapters/sqlite-store.ts'
import type { NodeConfig } from '../../config/types.ts'
import { replaceFile } from '../../identity/durable-file.ts'
import { readText } from '../../text/read-text.ts'
import { signedInFile } from './home.ts'
import { readValidatorKey, validatorKeyOf } from './key.ts'
import type { KeyFile } from './key-file.ts'

const KEY = join('config', 'priv_validator_key.json')
const TAKEN = '.under-baton'
const STATE = join('data', 'priv_validator_state.json')

/** Whether the folder has this key, or had it until `takeKey`. @throws BatonError CONFIG_INVALID */
export function hasKey(home: string, keyFile: KeyFile): boolean {
  const file = [join(home, KEY), join(home, KEY + TAKEN)].find(existsSync)
  return file !== undefined && validatorKeyOf(readText(file), file).address === readValidatorKey(keyFile).address
}

/** Takes the key out of the folder, so that nobody starts the validator there by hand. @throws BatonError STORAGE_FAILED, BAD_REQUEST */
export function takeKey(home: string, keyFile: KeyFile): void {
  const from = join(home, KEY)
  if (!existsSync(from)) {
    if (keyFile.exists()) return
    throw new BatonError('BAD_REQUEST', `there is no ${from}, and no ${keyFile.path}`)
  }
  if (!keyFile.exists()) keyFile.write(readText(from))
  renameSync(from, from + TAKEN)
}

/**
 * What the cluster has signed last, as the log of this stopped node says. Null when it has signed nothing.
 * @throws BatonError DATA_FOLDER_IN_USE, BAD_REQUEST when the node was not the last master, so that its log may lack signatures
 */
export function lastSigned({ dataFolder, node }: Pick<NodeConfig, 'dataFolder' | 'node'>): SignPlace | null {
  const store = openSqliteStore({ folder: dataFolder })
  try {
    const { own, entries } = store.load()
    if (own !== null && own.node !== node) {
      const why = `${own.node} was the last master, and knows best what was signed`
      throw new BatonError('BAD_REQUEST', why, { remedy: `run this command on the host of ${own.node}` })
    }
    const signatures = entries
      .filter(({ kind }) => kind === 'signature')
      .flatMap(({ index, kind, body }) => {
        const entry = decodeContent(kind, body)
        return entry.ok && entry.value.kind === 'signature' ? [{ index, state: entry.value.state }] : []
      })
    const { last, lost } = signStateOf({ log: { signatures } })
    if (lost) throw new BatonError('BAD_REQUEST', 'the cluster has lost the log of what it signed')
    return last
  } finally {
    store.close()
  }
}

/** Gives the key and what was signed back to CometBFT's own signer. A higher place in its file stays. */
export function giveKey(home: string, keyFile: KeyFile, last: SignPlace | null): void {
  const [height, round, step] = last === null ? [0, 0, 0] : [last.height, last.round, SIGN_STEPS.indexOf(last.step) + 1]
  for (const file of [KEY, STATE]) mkdirSync(dirname(join(home, file)), { recursive: true, mode: 0o700 })
  const inFile = signedInFile(home)
  if (inFile === null || (last !== null && comparePlaces(last, inFile) > 0)) {
    replaceFile(join(home, STATE), `${JSON.stringify({ height: String(height), round, step }, null, 2)}\n`, true)
  }
  replaceFile(join(home, KEY), keyFile.read(), true)
}
