/** What a reader trusts: genesis, and the application that runs its queries. */

import { BatonError } from '@baton/shared/base/errors'
import type { Jws } from '@baton/shared/base/ids'
import type { Queries } from '@baton/shared/core/chain/proofs/proven-view'
import { RECORDS_AND_TRANSFERS, RecordsAndTransfers } from '@baton/shared/core/ledger/built-in/records-and-transfers'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { checked } from '../platform/text/check-input.ts'
import type { ApplicationModule } from '../setup/application-module.ts'
import * as takes from './call-arguments.ts'
import { checkedFields } from './own-fields.ts'
import { type Anchor, checkProofFile, type Statement } from './proof-file.ts'

/** @param module of the network's own application. It is created once, when a query first needs it */
export function anchorOf(genesis: Genesis, module: ApplicationModule | undefined): Anchor {
  let made: Promise<Queries> | null = null
  return { genesis, application: () => (made ??= applicationOf(genesis, module)) }
}

/**
 * Verifies a file of `BatonClient.proof` or `baton query --save`, without a node. `notices` is as for `BatonClient`.
 * @throws BatonError PROOF_INVALID
 */
export async function verifyProofFile(
  text: string,
  trusted: {
    readonly genesis: Genesis
    readonly application?: ApplicationModule
    readonly notices?: readonly string[]
  },
): Promise<Statement> {
  checked(takes.fileText, text, 'text')
  checkedFields(takes.TRUSTED, trusted, 'trusted')
  return checkProofFile(
    text,
    anchorOf(trusted.genesis, trusted.application),
    trusted.notices as readonly Jws[] | undefined,
  )
}

async function applicationOf(genesis: Genesis, module: ApplicationModule | undefined): Promise<Queries> {
  const builtIn = () => new RecordsAndTransfers(genesis)
  const application = module === undefined ? builtIn() : await module.create({ genesis, builtIn })
  if (application.name === genesis.application) return application
  const has = module === undefined ? RECORDS_AND_TRANSFERS : application.name
  throw new BatonError(
    'BAD_REQUEST',
    `the network runs the application "${genesis.application}", so "${has}" cannot prove its queries`,
    { remedy: 'give the module of that application: the option `application`' },
  )
}
