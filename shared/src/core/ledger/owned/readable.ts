/** LE34: the reader of each kind of entry. Execution tries it on every write, so the ledger never stores what would stop the nodes that read it. */

import type { Hash, PublicKey } from '../../../base/ids.ts'
import type { StateView } from '../../chain/application.ts'
import { storedField } from '../../chain/state/stored-field.ts'
import { readMinter } from '../built-in/minters.ts'
import { readRecord } from '../built-in/records.ts'
import { readAccount } from '../built-in/transfers.ts'
import { readAsset } from './assets.ts'
import { readPage } from './countersignatures.ts'
import { readGuarded } from './guardians.ts'
import { storedAdmissions } from './members.ts'
import { readNamespace, readRecovery } from './owned-records.ts'
import { readProposal } from './proposals.ts'
import { decodeQuota } from './quotas.ts'
import { readEntry, readQueue } from './references.ts'

/** The view has the value under every key, so any name does. */
type Reader = (view: StateView) => unknown

const ANY = 'any/any' as PublicKey
const count: Reader = (view) => storedField(view.get(ANY), (fields) => fields.count())
const page: Reader = (view) => readPage(view, ANY, 0)

/** By the key up to its first slash. */
const READERS: ReadonlyMap<string, Reader> = new Map<string, Reader>([
  ['a/', (view) => readAccount(view, ANY)],
  ['b/', count],
  ['c/', count],
  ['e/', (view) => readAsset(view, ANY)],
  ['g/', (view) => readGuarded(view, ANY)],
  ['i/', (view) => readEntry(view, ANY)],
  ['j/', readQueue],
  ['k/', (view) => storedAdmissions(ANY, view)],
  ['m/', (view) => readMinter(view, ANY)],
  ['minted', count],
  ['n/', (view) => readNamespace(view, ANY)],
  ['p/', (view) => readProposal(view, ANY as string as Hash)],
  ['q/', (view) => decodeQuota(view.get(ANY))],
  ['r/', (view) => readRecord(view, ANY)],
  ['s/', page],
  ['t/', count],
  ['u/', page],
  ['v/', (view) => readRecovery(view, ANY)],
  ['w/', count],
])

/** Null: the key is not the ledger's, so a module that wraps the ledger can use it. */
export function readerOf(key: string): Reader | null {
  return READERS.get(key[1] === '/' ? key.slice(0, 2) : key) ?? null
}

export function isReadable(key: string, value: Uint8Array): boolean {
  try {
    readerOf(key)?.({ get: () => value })
    return true
  } catch {
    return false
  }
}
