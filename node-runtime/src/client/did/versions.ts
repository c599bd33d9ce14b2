/** DI1, DI2: all versions of a DID, proven from genesis. */

import type { Height } from '@baton/shared/base/ids'
import { actionsOf } from '@baton/shared/core/chain/types'
import type { BatonClient } from '../baton-client.ts'
import { callOptionsIn } from '../call-arguments.ts'
import type { CallOptions } from '../call-time.ts'
import { freshOptions } from '../proven-change.ts'
import type { ProvenVersion } from '../proven-history.ts'
import type { Freshness } from '../proven-reads.ts'
import { DidError } from './did-error.ts'
import { type DidValue, didValueIn } from './document.ts'
import type { Identifier } from './identifier.ts'

/** Each costs a reader one proof. */
export const VERSIONS_MAX = 256

/** `maxAgeMs` is 60,000 by default. */
export type DidReadOptions = CallOptions & Freshness

export interface DidVersion extends Omit<ProvenVersion, 'value'> {
  /** Null: the method does not define it. */
  readonly value: DidValue | null
}

export interface DidHistory {
  /** Of the proven state. */
  readonly height: Height
  readonly time: number
  /** The oldest first, and at least one. A deactivation is the last. */
  readonly versions: readonly DidVersion[]
}

export function isDeactivated({ versions }: DidHistory): boolean {
  return versions.some(deactivates)
}

function deactivates({ value }: DidVersion): boolean {
  return value !== null && 'deactivated' in value
}

/** @throws DidError, which is proven; BatonError as `provenHistory` */
export async function proveVersions(client: BatonClient, id: Identifier, options: DidReadOptions): Promise<DidHistory> {
  const first = await client.provenHistory(id.record, freshOptions(options))
  const [newest] = first.versions
  if (newest === undefined) throw new DidError('notFound', `${id.did} does not exist at height ${first.height}`)
  if (newest.version > VERSIONS_MAX)
    throw new DidError('invalidDidDocument', `${id.did} has more than ${VERSIONS_MAX} versions`)
  const written = [...first.versions]
  for (let from = first.next; from !== null;) {
    const page = await client.provenHistory(id.record, { ...callOptionsIn(options), from })
    written.push(...page.versions)
    from = page.next
  }
  await checkCreation(client, id, written.at(-1)!, options)
  const versions = written.reverse().map((one) => ({ ...one, value: didValueIn(one.value) }))
  const end = versions.findIndex(deactivates)
  return { height: first.height, time: first.time, versions: end === -1 ? versions : versions.slice(0, end + 1) }
}

/**
 * A namespace alone does not show who wrote a record: it is open before its member has joined and under version 2 of the ledger rules, and always to the
 * member's clients. But only an agent of the member can execute `reserve`.
 */
async function checkCreation(client: BatonClient, id: Identifier, first: ProvenVersion, options: CallOptions) {
  const { transaction } = await client.provenTransaction(first.transaction, callOptionsIn(options))
  if (transaction?.network !== id.network) {
    throw new DidError(
      'notFound',
      `${id.did} is of the network ${id.network}, and the genesis is of ${transaction?.network}`,
    )
  }
  const actions = actionsOf(transaction)
  const reserves = actions.some(
    (one) => one.kind === 'reserve' && one.namespace === id.namespace && one.member === id.member,
  )
  const hasStatus = actions.some((one) => one.kind === 'put' && one.key === id.statusRecord && one.ifVersion === 0)
  if (!reserves || !hasStatus)
    throw new DidError('notFound', `no agent of ${id.member} has created the record ${id.record} as a DID`)
}
