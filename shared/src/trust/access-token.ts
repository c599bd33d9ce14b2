/** ID11: verifies the tokens that let a member use the API of its nodes, and read the registry. */

import type { PublicKey, UnixMs } from '../base/ids.ts'
import { isoDate } from '../base/iso-date.ts'
import { type Failure, failure, type Result, success } from '../base/result.ts'
import { whyUnknown } from '../core/membership/standing.ts'
import { clusterOf } from '../formats/genesis/schema.ts'
import type { AccessToken } from '../formats/statements/types.ts'
import type { Trust } from './authority-keys.ts'
import { verifyBound } from './binding.ts'
import { certificateExpired, verifyCertificate } from './certificate-chain.ts'
import type { Revocations } from './notices.ts'
import { endOfOwnerKey } from './owner-keys.ts'
import { peekStatement } from './statements.ts'

interface Known {
  readonly trust: Trust
  readonly revocations: Pick<Revocations, 'of' | 'ofOperator'>
}

/** Fails with `UNAUTHENTICATED`. The caller decides whether the token's cluster may come in. */
export async function verifyAccessToken(
  known: Known,
  audience: AccessToken['audience'],
  jws: string,
  now: UnixMs,
): Promise<Result<AccessToken>> {
  const read = peekStatement('accessToken', jws)
  if (!read.ok) return refused(read.why)
  const token = read.payload
  if (token.audience !== audience) return refused(`the token is for the ${token.audience}, not for the ${audience}`)
  const signers = await signersOf(known, token, now)
  if (!signers.ok) return signers
  const verified = await verifyBound(known.trust, 'accessToken', jws, signers.value)
  if (!verified.ok) return refused(`${verified.why}. If the owner has replaced its key, ask for a new context`)
  if (now >= token.expiresAt) return refused(`the token of ${token.name} expired at ${isoDate(token.expiresAt)}`)
  return known.revocations.ofOperator(token) === null
    ? success(token)
    : refused(`the token of ${token.name} is revoked`)
}

/** A token lasts only as long as the key that has signed it. */
async function signersOf(
  { trust, revocations }: Known,
  { cluster, certificate }: AccessToken,
  now: UnixMs,
): Promise<Result<readonly PublicKey[]>> {
  const owned = clusterOf(trust, cluster)
  if (owned === null) return refused(whyUnknown(cluster))
  if (certificate === undefined)
    return success(owned.ownerKeys.filter((key) => now < (endOfOwnerKey(trust, cluster, key) ?? Infinity)))
  const node = await verifyCertificate(trust, certificate)
  if (!node.ok) return refused(node.why)
  const hasEnded = certificateExpired(node.value, now) || revocations.of(node.value) !== null
  if (node.value.cluster === cluster && !hasEnded) return success([node.value.key])
  return refused(`${node.value.node} has signed the token, and has no valid certificate of ${cluster}`)
}

function refused(why: string): Failure {
  return failure('UNAUTHENTICATED', why)
}
