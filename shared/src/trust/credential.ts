/** Verifies from genesis who is master and signs for a cluster: offline and without a clock (NW1, ID1, ID2, ID8). */

import type { Credential } from '../base/ids.ts'
import { failure, type Result, success } from '../base/result.ts'
import { whyUnknown } from '../core/membership/standing.ts'
import { clusterOf } from '../formats/genesis/schema.ts'
import type { Grant, Mastership, NodeCertificate } from '../formats/statements/types.ts'
import { retiredMayGrant, type Trust } from './authority-keys.ts'
import { whyForeign } from './binding.ts'
import { verifyCertificate } from './certificate-chain.ts'
import { grantOfVote, isMajorityGrant, verifyMajorityGrant } from './majority-grant.ts'
import { peekStatement, type VerifiedStatement, verifyStatement } from './statements.ts'

/**
 * Verifies a grant of this network. Valid signers are an authority key, a retired one for tokens from before its
 * retirement, or a majority of the arbiter nodes where genesis names them (MJ1). Fails with `STATEMENT_INVALID`.
 */
export async function verifyGrant(trust: Trust, jws: string): Promise<Result<Grant>> {
  if (isMajorityGrant(jws)) return verifyMajorityGrant(trust, jws)
  const verified = await verifySigner(trust, jws)
  if (!verified.ok) return verified
  const grant = verified.payload
  if (grant.network !== trust.network) {
    return failure('STATEMENT_INVALID', `the grant is for network ${grant.network}, not ${trust.network}`)
  }
  const foreign = whyForeign(trust, 'grant', jws)
  if (foreign !== null) return failure('STATEMENT_INVALID', foreign)
  const cluster = clusterOf(trust, grant.cluster)
  if (cluster === null) return failure('STATEMENT_INVALID', whyUnknown(grant.cluster))
  if (cluster.arbiter !== undefined) {
    return failure(
      'STATEMENT_INVALID',
      `cluster ${grant.cluster} is its own arbiter: a grant of the authority is not valid there`,
    )
  }
  return success(grant)
}

/** Reads a grant, by the authority or by arbiter nodes, WITHOUT verifying it. */
export function peekGrant(jws: string): Result<Grant> {
  if (isMajorityGrant(jws)) {
    const vote = peekStatement('grantVote', jws)
    return vote.ok ? success(grantOfVote(vote.payload)) : vote
  }
  const read = peekStatement('grant', jws)
  return read.ok ? success(read.payload) : read
}

/**
 * Verifies a credential: the arbiter's grant and the owner's certificate must name the same node of the same cluster.
 * Does not check the expiry, because votes are verified without a clock (ID8).
 * @param certificateOf for callers that cache verified certificates
 */
export async function verifyCredential(
  trust: Trust,
  credential: Credential,
  certificateOf: (jws: string) => Promise<Result<NodeCertificate>> = (jws) => verifyCertificate(trust, jws),
): Promise<Result<Mastership>> {
  const [grant, certificate] = await Promise.all([
    verifyGrant(trust, credential.grant),
    certificateOf(credential.certificate),
  ])
  if (!grant.ok) return grant
  if (!certificate.ok) return certificate
  const { cluster, generation, epoch, node, recovering } = grant.value
  if (certificate.value.cluster !== cluster || certificate.value.node !== node) {
    const { cluster: certified, node: holder } = certificate.value
    return failure('CERTIFICATE_INVALID', `the grant names ${cluster}/${node}, the certificate ${certified}/${holder}`)
  }
  const { grant: grantJws, certificate: certificateJws } = credential
  const plain: Credential = { grant: grantJws, certificate: certificateJws }
  return success({ cluster, generation, epoch, node, key: certificate.value.key, recovering, credential: plain })
}

async function verifySigner(trust: Trust, jws: string): Promise<VerifiedStatement<'grant'>> {
  const verified = await verifyStatement('grant', jws, trust.authorityKeys)
  if (verified.ok) return verified
  for (const retired of trust.retired ?? []) {
    const earlier = await verifyStatement('grant', jws, [retired.key])
    if (!earlier.ok) continue
    if (retiredMayGrant(retired, earlier.payload)) return earlier
    return failure('STATEMENT_INVALID', 'the authority key that signed the grant was retired before this token')
  }
  return verified
}
