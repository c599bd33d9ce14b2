/**
 * LE21: what a transaction may contain only from a later version of the ledger rules on. Programs that know only an earlier version cannot decode it, so
 * it must never be in a block that they execute. Mempools, proposers, validators and clients all ask here.
 */
import { isMemberAction } from '../../../formats/members/change.ts'
import type { Action } from '../types.ts'
import { type BundleAction, fieldValue, OWNED_ACTIONS } from './actions.ts'

export interface LaterPart {
  /** An action or a field, such as `the action freeze`. */
  readonly name: string
  /** The first version of the rules that has it. */
  readonly since: number
}

/** The first part of the actions that this version of the rules lacks. Null: it has all of them. @param rules from 2 */
export function needsLaterRules(actions: readonly (Action | BundleAction)[], rules: number): LaterPart | null {
  for (const action of actions) {
    const part = findLaterPart(action, rules)
    if (part !== null) return part
  }
  return null
}

function findLaterPart(action: Action | BundleAction, rules: number): LaterPart | null {
  if (action.kind === 'transfer' || action.kind === 'mint') return null
  if (isMemberAction(action)) {
    const since = action.kind === 'vote-application' ? 4 : 3
    return rules < since ? { name: `the action ${action.kind}`, since } : null
  }
  const { since, fields } = OWNED_ACTIONS[action.kind]
  // A user gives a reference, and the client makes the action `once` of it.
  if (since > rules) return { name: action.kind === 'once' ? 'a reference' : `the action ${action.kind}`, since }
  if (action.kind === 'set' && action.setting === 'member-units' && rules < 3) {
    return { name: 'the setting member-units', since: 3 }
  }
  for (const field of fields) {
    if (field.since !== undefined && field.since > rules && fieldValue(action, field) !== undefined) {
      return { name: `the field ${field.name} of ${action.kind}`, since: field.since }
    }
  }
  return action.kind === 'propose' ? needsLaterRules(action.actions, rules) : null
}
