import { formatAccount } from '@baton/shared/base/codec/account'
import { readAccount } from '../../client/account.ts'
import { carryOut, type SigningOptions, withClient } from '../../ledger-tools/account/session.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { signingKeyOf } from '../../setup/identity/key-options.ts'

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
