/**
 * LE21: what a transaction may contain only from version 3 of the ledger rules on. Programs that know only version 2 cannot decode it, so it must never
 * be in a block that they execute. Mempools, proposers, validators and clients all ask here.
 */
import { isMemberAction } from '../../../formats/members/change.ts'
import type { Action } from '../types.ts'
import { type BundleAction, fieldValue, OWNED_ACTIONS } from './actions.ts'

/** Names the first action or field that needs version 3, such as `the action freeze`. Null: version 2 has all of it. */
export function needsVersion3(actions: readonly (Action | BundleAction)[]): string | null {
  for (const action of actions) {
    const part = newPartOf(action)
    if (part !== null) return part
  }
  return null
}

function newPartOf(action: Action | BundleAction): string | null {
  if (action.kind === 'transfer' || action.kind === 'mint') return null
  if (action.kind === 'propose') return needsVersion3(action.actions)
  if (action.kind === 'set' && action.setting === 'member-units') return 'the setting member-units'
  // A user gives a reference, and the client makes this action of it.
  if (action.kind === 'once') return 'a reference'
  if (isMemberAction(action) || OWNED_ACTIONS[action.kind].since >= 3) return `the action ${action.kind}`
  const { fields } = OWNED_ACTIONS[action.kind]
  const field = fields.find((one) => (one.since ?? 0) >= 3 && fieldValue(action, one) !== undefined)
  return field === undefined ? null : `the field ${field.name} of ${action.kind}`
}
