/** RG13: what the authority signs for the nodes to keep: the offer of a generation, and the record of a registry. */

import type { ClusterId, Jws } from '../base/ids.ts'
import { failure, type Result, success } from '../base/result.ts'
import type { RegistryRecord, SignedOffer } from '../formats/registry-memory.ts'
import type { Trust } from './authority-keys.ts'
import { verifyBound } from './binding.ts'

export async function verifyOffer(trust: Trust, cluster: ClusterId, statement: Jws): Promise<Result<SignedOffer>> {
  const signed = await verifyBound(trust, 'offer', statement, trust.authorityKeys)
  if (!signed.ok) return signed
  const offer = signed.payload
  if (offer.network === trust.network && offer.cluster === cluster) return success({ offer, statement })
  return failure('STATEMENT_INVALID', `the offer is for ${offer.network}/${offer.cluster}`)
}

/** Undefined also if its key is retired: the nodes get a new record with their next session. */
export async function verifyRecord(
  trust: Trust,
  cluster: ClusterId,
  statement: Jws | undefined,
): Promise<RegistryRecord | undefined> {
  const signed = statement === undefined ? null : await verifyBound(trust, 'record', statement, trust.authorityKeys)
  return signed?.ok && signed.payload.network === trust.network && signed.payload.cluster === cluster
    ? signed.payload
    : undefined
}
