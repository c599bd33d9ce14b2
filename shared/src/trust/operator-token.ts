/** ID7: identifies operators and checks their roles. There are no accounts: the owner's signature on the token is enough. */

import type { ClusterId, Jws, UnixMs } from '../base/ids.ts'
import { isoDate } from '../base/iso-date.ts'
import { failure, type Result, success } from '../base/result.ts'
import { whyFormer, whyUnknown } from '../core/membership/standing.ts'
import { clusterOf } from '../formats/genesis/schema.ts'
import { OPERATOR_ROLES, type OperatorRole, type OperatorToken } from '../formats/statements/types.ts'
import type { Trust } from './authority-keys.ts'
import { verifyBound } from './binding.ts'
import { endOfOwnerKey } from './owner-keys.ts'
import { peekStatement } from './statements.ts'

/**
 * Verifies that an owner key of the named cluster has signed the token, that it is valid at `now`, and that it belongs to
 * `cluster` (null: to any). Fails with `FORBIDDEN` for a token of another cluster, `FORMER_MEMBER`, otherwise with `UNAUTHENTICATED`. Does
 * not check revocation, which only the authority can.
 */
export async function verifyOperatorToken(
  trust: Trust,
  cluster: ClusterId | null,
  jws: string,
  now: UnixMs,
): Promise<Result<OperatorToken>> {
  const read = peekStatement('operatorToken', jws)
  if (!read.ok) return failure('UNAUTHENTICATED', read.why)
  const { payload } = read
  if (payload.network !== trust.network) {
    return failure('UNAUTHENTICATED', `the operator token is for network ${payload.network}, not ${trust.network}`)
  }
  const owned = clusterOf(trust, payload.cluster)
  if (owned === null) return failure('UNAUTHENTICATED', whyUnknown(payload.cluster))
  const verified = await verifyBound(trust, 'operatorToken', jws, owned.ownerKeys)
  if (!verified.ok) return failure('UNAUTHENTICATED', verified.why)
  const former = whyFormer(trust, payload.cluster)
  if (former !== null) return failure('FORMER_MEMBER', former)
  const end = endOfOwnerKey(trust, payload.cluster, verified.signer)
  if (end !== null && now >= end) {
    return failure('UNAUTHENTICATED', `the owner key that signed the operator token of ${payload.name} was replaced`)
  }
  if (now >= payload.expiresAt) {
    return failure('UNAUTHENTICATED', `the operator token of ${payload.name} expired at ${isoDate(payload.expiresAt)}`)
  }
  if (cluster !== null && payload.cluster !== cluster) {
    return failure(
      'FORBIDDEN',
      `the operator token of ${payload.name} is for cluster ${payload.cluster}, not ${cluster}`,
    )
  }
  return success(verified.payload)
}

/** The token in the `Authorization` header of a request. @param authorization null when the header is missing */
export function bearerToken(authorization: string | null): Result<Jws> {
  const [scheme, token, ...rest] = (authorization ?? '').split(' ')
  if (scheme?.toLowerCase() === 'bearer' && token !== undefined && rest.length === 0) return success(token as Jws)
  return failure('UNAUTHENTICATED', 'this route needs an operator token: Authorization: Bearer TOKEN')
}

/** The operator if its role suffices, otherwise `FORBIDDEN`. */
export function withRole(token: OperatorToken, needed: OperatorRole): Result<OperatorToken> {
  if (roleSuffices(token.role, needed)) return success(token)
  return failure('FORBIDDEN', `${token.name} has the role ${token.role}, but this needs the role ${needed}`)
}

/** Each role includes the rights of the roles before it. */
export function roleSuffices(role: OperatorRole, needed: OperatorRole): boolean {
  return OPERATOR_ROLES.indexOf(role) >= OPERATOR_ROLES.indexOf(needed)
}
