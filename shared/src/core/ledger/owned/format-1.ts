/** Actions that only transactions of format 1 have. Under version 2 of the rules they go on working, with the rights of their key. */

import { encodeCanonical } from '../../../base/codec/cbor.ts'
import type { ActionResult } from '../../chain/execution/all-or-none.ts'
import { storedField } from '../../chain/state/stored-field.ts'
import type { Action } from '../../chain/types.ts'
import { executeMint, executeTransfer, readMinted } from '../built-in/transfers.ts'
import { type Acting, DONE, refuse, unauthorized } from './acting.ts'
import { meetKeys } from './freezes.ts'

export function executeFormat1(action: Extract<Action, { kind: 'transfer' | 'mint' }>, acting: Acting): ActionResult {
  const { signers, minters, settings, draft } = acting
  if (action.kind === 'mint') {
    if (!minters.mints(signers.first, draft)) return unauthorized('an owner key')
    const [minted, limit] = [readMinted(draft), settings.read(draft, 'units')]
    if (action.amount > limit - minted) return refuse('ABOVE_LIMIT', `${minted} units exist, and the limit is ${limit}`)
    const counted = acting.rules < 3 ? DONE : countForMember(action.amount, acting)
    if (!counted.ok) return counted
  }
  const met = meetKeys(action, acting)
  if (!met.ok) return met
  const done = action.kind === 'mint' ? executeMint(action, draft) : executeTransfer(signers.first, action, draft)
  if (!done.ok) return done
  draft.apply(done.writes)
  return DONE
}

/** LE31: no member mints the units that the others may. */
function countForMember(amount: number, { signers, members, settings, draft }: Acting): ActionResult {
  const member = members.admissionsOf(signers.first, draft).find(({ agent }) => agent)?.member
  if (member === undefined) return unauthorized('an owner key')
  const key = `w/${member}`
  const minted = storedField(draft.get(key), (fields) => fields.count()) ?? 0
  const limit = settings.read(draft, 'member-units')
  if (amount > limit - minted) {
    return refuse('ABOVE_LIMIT', `${member} has minted ${minted} units, and the limit for a member is ${limit}`)
  }
  draft.set(key, encodeCanonical([minted + amount]))
  return DONE
}
