import { formatAccount } from '@baton/shared/codec/account'
import { readAccount } from '../../client/account.ts'
import { print, printJson } from '../../program/command-io.ts'
import { signingKeyOf } from '../key-options.ts'
import { carryOut, type SigningOptions, withClient } from './account/session.ts'

/** @throws BatonError BAD_REQUEST, IDENTITY_INVALID, TRANSACTION_REJECTED, UNREACHABLE */
export async function accountUnfreeze(text: string, options: SigningOptions): Promise<void> {
  const key = readAccount(text)
  const pair = await signingKeyOf(options)
  await withClient(options, async (client) => {
    const { id, height } = await carryOut(client, pair, [{ kind: 'unfreeze', key }])
    const account = formatAccount(key)
    if (options.json) printJson({ id, height, account })
    else print(`${account} can sign again (block ${height}).`)
  })
}
