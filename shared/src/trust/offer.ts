/** RG13: the authority's offer of a generation. */

import type { ClusterId, Jws } from '../base/ids.ts'
import { failure, type Result, success } from '../base/result.ts'
import type { SignedOffer } from '../formats/registry-memory.ts'
import type { Trust } from './authority-keys.ts'
import { verifyBound } from './binding.ts'

export async function verifyOffer(trust: Trust, cluster: ClusterId, statement: Jws): Promise<Result<SignedOffer>> {
  const signed = await verifyBound(trust, 'offer', statement, trust.authorityKeys)
  if (!signed.ok) return signed
  const offer = signed.payload
  if (offer.network === trust.network && offer.cluster === cluster) return success({ offer, statement })
  return failure('STATEMENT_INVALID', `the offer is for ${offer.network}/${offer.cluster}`)
}
