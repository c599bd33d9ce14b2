/** SE: nothing leaves the chain again, so a node takes no plain text for a record that is sealed. */

import { fromBase64Url, fromUtf8 } from '../../../base/crypto/bytes.ts'
import { applicationFailure, type CheckResult, type StateView } from '../../chain/application.ts'
import type { TransactionPart } from '../../chain/types.ts'
import { readRecord } from './records.ts'

export const SEALED_TYPE = 'baton-sealed/1'

/** Whether the value says that it is sealed. Only a reader can find out whether it opens. */
export function isSealed(value: string): boolean {
  const header = fromBase64Url(/"protected":"([\w-]+)"/.exec(value)?.[1] ?? '')
  return header !== null && value.includes('"recipients"') && fromUtf8(header)?.includes(`"${SEALED_TYPE}"`) === true
}

/** An empty value shows nothing. It is how an owner ends the sealing of a record. */
export function checkSealing({ action }: TransactionPart, view: StateView): CheckResult {
  for (const one of action.kind === 'propose' ? action.actions : [action]) {
    if (one.kind !== 'put' || one.value === '') continue
    const stored = readRecord(view, one.key)
    if (stored === null || !isSealed(stored.value) || isSealed(one.value)) continue
    const why = `the record ${one.key} is sealed, and every member would read this text for ever. Seal it, or first write an empty value to make the record public`
    return applicationFailure('SEALED', why)
  }
  return { ok: true }
}
