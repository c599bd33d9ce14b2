/** The token table that belongs to what a peer has sent (LE20). */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Credential } from '@baton/shared/base/ids'
import { applyMasterships, emptyTokens, type TokenTable, tokensBefore } from '@baton/shared/core/chain/blocks/tokens'
import type { BookTrust } from '@baton/shared/trust/notice-book'
import type { Credentials } from '../verification/credentials.ts'
import { accepted } from './accepted.ts'

export interface TokenVerifier {
  readonly notices: { readonly trust: BookTrust }
  readonly credentials: Pick<Credentials, 'verifyAll'>
}

/**
 * The table after the block of a height.
 * @param before the table after the block before it. Null: `given` has the credentials of the whole table
 * @throws Error when a credential is not valid, or does not raise the token of its cluster
 */
export async function tokensAfter(
  { notices, credentials }: TokenVerifier,
  before: TokenTable | null,
  height: number,
  given: readonly Credential[],
): Promise<TokenTable> {
  const { members } = notices.trust
  const table = before === null ? emptyTokens(sha256, members, height) : tokensBefore(sha256, before, members, height)
  const masterships = accepted(await credentials.verifyAll(given)).map(({ mastership }) => mastership)
  return accepted(applyMasterships(sha256, table, masterships))
}
