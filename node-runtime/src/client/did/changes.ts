/** DI1, DI4: creates, rotates and deactivates a DID. Each is one transaction, which the ledger authorizes by the writers of the records. */

import { BatonError } from '@baton/shared/base/errors'
import { publicKey as strongKey } from '@baton/shared/base/id-schemas'
import type { Hash, Height, PublicKey } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { Party, PlainAction, Writers } from '@baton/shared/core/chain/transactions/actions'
import type { RecordEntry } from '@baton/shared/core/ledger/built-in/records'
import * as z from 'zod'
import type { SigningKey } from '../../setup/identity/signing-key.ts'
import { party, publicKey } from '../action-fields.ts'
import type { BatonClient } from '../baton-client.ts'
import { checkedFields } from '../own-fields.ts'
import { executed, freshOptions } from '../proven-change.ts'
import { DidError } from './did-error.ts'
import { type DidValue, KEYS_MAX } from './document.ts'
import { type Identifier, readIdentifier, remedyForControllers } from './identifier.ts'
import { emptyList, writeList } from './status-list.ts'
import { type DidHistory, type DidVersion, isDeactivated, proveVersions, VERSIONS_MAX } from './versions.ts'

/** SHA-256 of `did:baton deactivated 9`: a point of the curve whose private key nobody knows. */
const NOBODY = 'cPDQcRnqFbkfRH8FhRY-K30Sb_J83NL1zh6dQ8ZUHSg' as PublicKey

export interface DidKeys {
  /** The keys that sign for the DID, as accounts or public keys. */
  readonly keys: readonly string[]
  /** Each of them can change the DID: accounts, or `member:NAME` for the agents of a member. */
  readonly controllers?: readonly string[] | undefined
}

export interface DidChange {
  readonly did: string
  readonly versionId: string
  readonly transaction: Hash
  readonly height: Height
}

const keysSchema = z.strictObject({
  keys: z.array(publicKey.pipe(strongKey)).min(1).max(KEYS_MAX),
  controllers: z.array(party).min(1).max(LIMITS.writers).optional(),
})

/**
 * @param client with `genesis`
 * @param agent a key that signs for the member in the DID
 * @param given default of `controllers`: that member
 * @throws BatonError BAD_REQUEST, TRANSACTION_REJECTED; as `submit` and `provenQuery`
 */
export async function createDid(
  client: BatonClient,
  agent: SigningKey,
  did: string,
  given: DidKeys,
): Promise<DidChange> {
  const id = readIdentifier(did)
  const { keys, controllers = [`member:${id.member}`] } = checkedFields(keysSchema, given, '')
  const { network } = await client.chainFacts()
  if (network !== id.network) {
    throw new DidError('invalidDid', `${did} is of the network ${id.network}, and this network is ${network}`)
  }
  // Nothing is sent if its outcome could not be proven.
  await client.provenQuery(`record/${id.record}`)
  const actions: readonly PlainAction[] = [
    { kind: 'reserve', namespace: id.namespace, member: id.member },
    putOf(id, { keys }, 0),
    { kind: 'put', key: id.statusRecord, value: writeList(emptyList()), ifVersion: 0 },
    ...giveBoth(id, anyOf(controllers)),
  ]
  const done = await executed(client, agent, id, actions, {
    NOT_AUTHORIZED: `sign with a key that ${id.member} has admitted as an agent`,
    VERSION_CONFLICT: 'the name is taken, perhaps by an earlier try: resolve the DID, or choose another name',
  })
  return { did, versionId: '1', ...done }
}

/**
 * Replaces the keys. Without `controllers`, a key that is removed and was a controller passes that to the first new key.
 * @param client with `genesis`
 * @throws BatonError as `resolveDid` and `createDid`
 */
export async function rotateDid(
  client: BatonClient,
  controller: SigningKey,
  did: string,
  given: DidKeys,
): Promise<DidChange> {
  const id = readIdentifier(did)
  const { keys, controllers } = checkedFields(keysSchema, given, '')
  const last = lastVersionOf(id, await proveVersions(client, id, {}))
  if (last.version >= VERSIONS_MAX - 1) {
    throw new BatonError('BAD_REQUEST', `${did} has ${last.version} versions, and can only be deactivated`, {
      remedy: 'create another DID',
    })
  }
  const writers = controllers === undefined ? await writersAfter(client, id, last, keys) : anyOf(controllers)
  return change(client, controller, id, last, { keys }, writers)
}

/** For good. @param client with `genesis` @throws BatonError as `rotateDid` */
export async function deactivateDid(client: BatonClient, controller: SigningKey, did: string): Promise<DidChange> {
  const id = readIdentifier(did)
  const last = lastVersionOf(id, await proveVersions(client, id, {}))
  return change(client, controller, id, last, { deactivated: true }, anyOf([NOBODY]))
}

function lastVersionOf({ did }: Identifier, history: DidHistory): DidVersion {
  if (!isDeactivated(history)) return history.versions.at(-1)!
  throw new BatonError('TRANSACTION_REJECTED', `DEACTIVATED: ${did} is deactivated for good`, {
    remedy: 'nothing can change this DID. If you need an active one, create another DID',
  })
}

/** Null: the writers stay. */
async function writersAfter(client: BatonClient, id: Identifier, last: DidVersion, keys: readonly PublicKey[]) {
  const removed: readonly Party[] =
    last.value && 'keys' in last.value ? last.value.keys.filter((key) => !keys.includes(key)) : []
  const { value } = await client.provenQuery(`record/${id.record}`, freshOptions({}))
  const { parties, threshold } = (value as Required<RecordEntry>).writers
  if (!parties.some((one) => removed.includes(one))) return null
  return { parties: [...new Set(parties.map((one) => (removed.includes(one) ? keys[0]! : one)))], threshold }
}

async function change(
  client: BatonClient,
  controller: SigningKey,
  id: Identifier,
  last: DidVersion,
  value: DidValue,
  writers: Writers | null,
): Promise<DidChange> {
  const actions = [putOf(id, value, last.version), ...(writers === null ? [] : giveBoth(id, writers))]
  const done = await executed(client, controller, id, actions, {
    NOT_AUTHORIZED: remedyForControllers(id),
    VERSION_CONFLICT: 'the DID has been changed meanwhile: resolve it, and repeat the change if it is still needed',
  })
  return { did: id.did, versionId: String(last.version + 1), ...done }
}

function putOf({ record }: Identifier, value: DidValue, ifVersion: number): PlainAction {
  return { kind: 'put', key: record, value: JSON.stringify(value), ifVersion }
}

function giveBoth({ record, statusRecord }: Identifier, writers: Writers): readonly PlainAction[] {
  return [record, statusRecord].map((key) => ({ kind: 'give', key, writers }))
}

function anyOf(parties: readonly string[]): Writers {
  return { parties: [...new Set(parties)] as Party[], threshold: 1 }
}
