/** Queries about what version 2 of the rules adds. */

import { parseAccount } from '../../../base/codec/account.ts'
import { HASH_PATTERN, type Hash, type PublicKey } from '../../../base/ids.ts'
import { SETTINGS } from '../../../formats/genesis/setting-names.ts'
import { applicationFailure, type QueryOutcome, type StateView } from '../../chain/application.ts'
import { isMember } from '../../chain/codec/owned-action.ts'
import type { Party } from '../../chain/transactions/actions.ts'
import { assetKey, balanceKey, readAsset, readBalance } from './assets.ts'
import { countersignedKey, readCountersigned, readSignature } from './countersignatures.ts'
import { guardedKey, guardedOf } from './guardians.ts'
import { admissionsKey, type Members } from './members.ts'
import { namespaceKey, readNamespace, readRecovery, recoveryKey } from './owned-records.ts'
import { proposalKey, readProposal } from './proposals.ts'
import { readReference, referenceKey } from './references.ts'
import { type Settings, settingKey } from './settings.ts'

interface OwnParts {
  readonly members: Members
  readonly settings: Settings
}
type Query = (rest: string, view: StateView, own: OwnParts) => QueryOutcome

export const OWNED_QUERIES = {
  asset: (asset, view) => answer(readAsset(view, asset), assetKey(asset)),
  balance: (rest, view) => {
    const slash = rest.indexOf('/')
    if (slash < 0) return malformed('balance/ACCOUNT/MEMBER/ASSET')
    const asset = rest.slice(slash + 1)
    return about(rest.slice(0, slash), (key) => answer(readBalance(view, key, asset), balanceKey(key, asset)))
  },
  reference: (rest, view) => {
    const [, payer = '', reference] = /^([^/]+)\/(.+)$/s.exec(rest) ?? []
    if (reference === undefined) return malformed('reference/ACCOUNT/REFERENCE, or reference/member:MEMBER/REFERENCE')
    const of = (party: Party) => answer(readReference(view, party, reference), referenceKey(party, reference))
    return isMember(payer) ? of(payer) : about(payer, of)
  },
  signatures: (record, view) => answer(readCountersigned(view, record), countersignedKey(record)),
  signature: (rest, view) => {
    const slash = rest.indexOf('/')
    if (slash < 0) return malformed('signature/ACCOUNT/RECORD')
    const record = rest.slice(slash + 1)
    return about(rest.slice(0, slash), (key) => answer(readSignature(view, key, record), countersignedKey(record)))
  },
  proposal: (id, view) =>
    HASH_PATTERN.test(id)
      ? answer(readProposal(view, id as Hash), proposalKey(id as Hash))
      : malformed('proposal/TRANSACTION'),
  /** The members that have admitted a key. */
  key: (account, view, { members }) =>
    about(account, (key) => answer(members.admissionsOf(key, view), admissionsKey(key))),
  guardian: (account, view, { members }) =>
    about(account, (key) => answer(guardedOf(view, key, members), guardedKey(key))),
  recovery: (record, view) => answer(readRecovery(view, record), recoveryKey(record)),
  namespace: (namespace, view) => answer(readNamespace(view, `${namespace}/`), namespaceKey(namespace)),
  setting: (name, view, { settings }) => {
    const setting = SETTINGS.find((known) => known === name)
    if (setting === undefined) return malformed(`setting/NAME, with one of ${SETTINGS.join(', ')}`)
    return answer(settings.read(view, setting), settingKey(setting))
  },
} as const satisfies Readonly<Record<string, Query>>

function about(account: string, query: (key: PublicKey) => QueryOutcome): QueryOutcome {
  const key = parseAccount(account)
  return key.ok ? query(key.value) : key
}

function answer(value: unknown, key: string): QueryOutcome {
  return { ok: true, value, key }
}

function malformed(form: string): QueryOutcome {
  return applicationFailure('BAD_REQUEST', `the path must be ${form}`)
}
