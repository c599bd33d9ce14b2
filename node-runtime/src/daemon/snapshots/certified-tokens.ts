/** The token table that belongs to what a peer has sent (LE20). */

import { applyMasterships, emptyTokens, type TokenTable } from '@baton/shared/core/ledger/blocks/tokens'
import type { HashFunction } from '@baton/shared/core/step'
import type { Trust } from '@baton/shared/crypto/authority-keys'
import type { Credential } from '@baton/shared/crypto/statement-types'
import { foundersOf } from '../../client/open-header.ts'
import type { Credentials } from '../verification/credentials.ts'
import { accepted } from './accepted.ts'

export interface TokenPorts {
  readonly genesis: Trust
  readonly hash: HashFunction
  readonly credentials: Pick<Credentials, 'verifyAll'>
}

/** @param before null: the table of genesis. @throws Error when a credential is not valid, or does not raise the token of its cluster */
export async function tokensAfter(
  { genesis, hash, credentials }: TokenPorts,
  before: TokenTable | null,
  given: readonly Credential[],
): Promise<TokenTable> {
  const verified = accepted(await credentials.verifyAll(given))
  const masterships = verified.map(({ mastership }) => mastership)
  return accepted(applyMasterships(hash, before ?? emptyTokens(hash, foundersOf(genesis), 1), masterships))
}
