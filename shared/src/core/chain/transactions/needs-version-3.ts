/**
 * LE21: what a transaction may contain only from version 3 of the ledger rules on. Programs that know only version 2 cannot decode it, so it must never
 * be in a block that they execute. Mempools, proposers, validators and clients all ask here.
 */
import { unreachable } from '../../../base/assert.ts'
import type { Action } from '../types.ts'
import type { BundleAction } from './actions.ts'

/** Names the first action or field that needs version 3, such as `the action freeze`. Null: version 2 has all of it. */
export function needsVersion3(actions: readonly (Action | BundleAction)[]): string | null {
  for (const action of actions) {
    const part = newPartOf(action)
    if (part !== null) return part
  }
  return null
}

function newPartOf(action: Action | BundleAction): string | null {
  switch (action.kind) {
    case 'set':
      return action.setting === 'member-units' ? 'the setting member-units' : null
    case 'propose':
      return needsVersion3(action.actions)
    case 'freeze':
    case 'unfreeze':
    case 'entrust':
    case 'move-balance':
    case 'move-record':
    case 'sign-change':
    case 'activate':
    case 'keep-owner':
    case 'replace-owner':
      return `the action ${action.kind}`
    case 'asset':
    case 'give':
      if (action.kind === 'asset' && action.decimals !== undefined) return 'the field decimals of asset'
      return action.recovery === undefined ? null : `the field recovery of ${action.kind}`
    case 'pay':
    case 'issue':
    case 'redeem':
      return action.reference === undefined ? null : `the field reference of ${action.kind}`
    case 'once':
      return 'a reference'
    case 'put':
    case 'transfer':
    case 'mint':
    case 'countersign':
    case 'require':
    case 'admit':
    case 'expel':
    case 'replace-minter':
    case 'reserve':
    case 'approve':
    case 'withdraw':
      return null
    default:
      return unreachable(action)
  }
}
