/** What the commands of `baton account` share: a client, typed queries, and transactions that must take effect. */

import { BatonError } from '@baton/shared/base/errors'
import type { PublicKey } from '@baton/shared/base/ids'
import type { OwnedAction } from '@baton/shared/core/chain/transactions/actions'
import type { Guarded } from '@baton/shared/core/ledger/owned/guardians'
import type { Admission } from '@baton/shared/core/ledger/owned/members'
import type { Submitted } from '../../api/node-service.ts'
import type { BatonClient } from '../../client/baton-client.ts'
import { withNetwork } from '../../client/with-network.ts'
import type { OutputOptions } from '../../platform/program/command-io.ts'
import type { KeyOptions } from '../../setup/identity/key-options.ts'
import type { SigningKey } from '../../setup/identity/signing-key.ts'

export interface AccountOptions extends OutputOptions {
  readonly url?: readonly string[]
}

export type SigningOptions = AccountOptions & KeyOptions

/** Long enough to outlast a switch, short enough for a person who waits. */
const RETRY_MS = 10_000

const REMEDIES: Readonly<Record<string, string>> = {
  NOT_AUTHORIZED: 'give --key with an agent of the guardian, which `baton account show` names',
  NOT_GUARDIAN:
    'see docs/ledger/accounts.md, "The guardian". A successor must be a key that was never used, or has the same guardian',
  NOT_ADMITTED: 'the guardian must first admit the key, with the action admit',
  OWNER_KEY: 'see docs/network/keys.md, "Replace an owner\'s key"',
}

/** @throws BatonError BAD_REQUEST before version 3 of the ledger rules; UNREACHABLE */
export async function withClient(options: AccountOptions, work: (client: BatonClient) => Promise<void>): Promise<void> {
  await withNetwork({ url: options.url, retryForMs: RETRY_MS }, async (client) => {
    const { rules } = await client.chainFacts()
    if (rules < 3) {
      throw new BatonError(
        'BAD_REQUEST',
        `the network has version ${rules} of the ledger rules, and this needs version 3`,
        {
          remedy:
            'see `baton rules` for how the members agree on it. Until then, `expel` stops a key in a closed network',
        },
      )
    }
    await work(client)
  })
}

export async function ask<Value>(client: BatonClient, path: string): Promise<Value> {
  return (await client.query(path)).value as Value
}

export function guardedAt(client: BatonClient, key: PublicKey): Promise<Guarded> {
  return ask(client, `guardian/${key}`)
}

export function admissionsAt(client: BatonClient, key: PublicKey): Promise<readonly Admission[]> {
  return ask(client, `key/${key}`)
}

/** @throws BatonError TRANSACTION_REJECTED when the ledger refuses the actions */
export async function carryOut(
  client: BatonClient,
  pair: SigningKey,
  actions: readonly OwnedAction[],
): Promise<Submitted> {
  const submitted = await client.execute(pair, actions)
  const { receipt } = submitted
  if (receipt.ok) return submitted
  const remedy = REMEDIES[receipt.code] ?? 'check the account with `baton account show`'
  throw new BatonError('TRANSACTION_REJECTED', `${receipt.code}: ${receipt.why}. Nothing has changed`, { remedy })
}
