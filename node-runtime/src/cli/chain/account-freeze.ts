import { formatAccount } from '@baton/shared/base/codec/account'
import { BatonError } from '@baton/shared/base/errors'
import type { PublicKey } from '@baton/shared/base/ids'
import type { PlainAction } from '@baton/shared/core/chain/transactions/actions'
import { readAccount } from '../../client/account.ts'
import type { BatonClient } from '../../client/baton-client.ts'
import { admissionsAt, carryOut, guardedAt, withClient } from '../../ledger-tools/account/session.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { signingKeyOf } from '../../setup/identity/key-options.ts'
import { urlOption } from '../next-step.ts'
import type { Options } from './commands.ts'

/** @throws BatonError BAD_REQUEST, IDENTITY_INVALID, TRANSACTION_REJECTED, UNREACHABLE */
export async function accountFreeze(text: string, options: Options['account']['freeze']): Promise<void> {
  const key = readAccount(text)
  const successor = options.successor === undefined ? undefined : readAccount(options.successor, '--successor')
  if (successor === key) throw new BatonError('BAD_REQUEST', '--successor is the account itself')
  const pair = await signingKeyOf(options)
  await withClient(options, async (client) => {
    const actions: readonly PlainAction[] =
      successor === undefined
        ? [{ kind: 'freeze', key }]
        : [...(await admissionOf(client, key, successor)), { kind: 'freeze', key, successor }]
    const { id, height } = await carryOut(client, pair, actions)
    const account = formatAccount(key)
    if (options.json) return printJson({ id, height, account })
    print(`${account} is frozen (block ${height}).`)
    if (successor === undefined) return
    print(`Its successor is ${formatAccount(successor)}. What it holds moves with:`)
    print(`  baton account move ${account} --to ${formatAccount(successor)} --key FILE ${urlOption(options)}`)
  })
}

/** Admitting a key again would end its being an agent. */
async function admissionOf(client: BatonClient, key: PublicKey, successor: PublicKey): Promise<readonly PlainAction[]> {
  const [{ guardian }, admissions] = await Promise.all([guardedAt(client, key), admissionsAt(client, successor)])
  if (guardian === null || admissions.some(({ member }) => member === guardian)) return []
  return [{ kind: 'admit', member: guardian, key: successor, agent: false }]
}
