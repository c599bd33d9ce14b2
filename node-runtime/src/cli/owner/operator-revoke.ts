/** `baton operator revoke`: revokes an operator token by its id (ID7, ID8). */

import { BatonError } from '@baton/shared/base/errors'
import * as id from '@baton/shared/base/id-schemas'
import type { NoticeOptions } from './commands.ts'
import { revoke } from './notices/revoke.ts'

/** @throws BatonError BAD_REQUEST when `operator` is not an id, and what `revoke` throws */
export async function operatorRevoke(operator: string, options: NoticeOptions): Promise<void> {
  if (!id.nonce.safeParse(operator).success)
    throw new BatonError('BAD_REQUEST', `"${operator}" is not the id of a token`)
  await revoke(options, async () => ({ kind: 'operator', operator }))
}
