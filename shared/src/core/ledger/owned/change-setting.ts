/** The action that changes a setting of the network. */

import { encodeCanonical } from '../../../base/codec/cbor.ts'
import type { ActionResult } from '../../chain/execution/all-or-none.ts'
import type { OwnedAction } from '../../chain/transactions/actions.ts'
import { type Acting, DONE, unauthorized } from './acting.ts'
import { settingKey } from './settings.ts'

export function set({ setting, value }: Extract<OwnedAction, { kind: 'set' }>, acting: Acting): ActionResult {
  if (!acting.signers.areMostMembers()) return unauthorized('most members')
  acting.draft.set(settingKey(setting), encodeCanonical([value]))
  return DONE
}
