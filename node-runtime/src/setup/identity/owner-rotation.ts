/** Statements that an owner signs when it replaces its key (ID1). */

import { BatonError } from '@baton/shared/base/errors'
import type { ClusterId, Jws, PublicKey, UnixMs } from '@baton/shared/base/ids'
import { isoDate } from '@baton/shared/base/iso-date'
import { LIMITS } from '@baton/shared/base/limits'
import type { OwnerRotation } from '@baton/shared/formats/statements/types'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { peekNotice } from '@baton/shared/trust/notices'
import { openWindow, presentOwnerKeys, rotationProblem, rotationsOf } from '@baton/shared/trust/owner-keys'
import { genesisIn, type SignBytes, signStatementWith, verifyStatement } from '@baton/shared/trust/statements'

/** The rotation to this key, if an earlier run has had it recorded; else null. */
export function alreadyRecorded(
  trust: Trust,
  cluster: ClusterId,
  to: PublicKey,
  statements: readonly Jws[],
): OwnerRotation | null {
  if (!presentOwnerKeys(trust, cluster).includes(to)) return null
  for (const statement of statements) {
    const read = peekNotice(statement)
    if (read.ok && read.value.kind === 'ownerRotation' && read.value.payload.to === to) return read.value.payload
  }
  return null
}

/**
 * The next rotation of this cluster, as the authority will record it.
 * @param window in ms, from now on
 * @throws BatonError BAD_REQUEST for a rotation that the authority would refuse, IDENTITY_INVALID when another key than the current owner key signs
 */
export async function newRotation(
  trust: Trust,
  { cluster, window }: { readonly cluster: ClusterId; readonly window: number },
  to: PublicKey,
  sign: SignBytes,
): Promise<OwnerRotation> {
  const { network } = trust
  const issuedAt = Date.now() as UnixMs
  if (window > LIMITS.ownerWindowMs) throw refused(`--window is longer than ${LIMITS.ownerWindowMs / 86_400_000}d`)
  const open = openWindow(trust, cluster, issuedAt)
  if (open !== null) {
    const end = isoDate(open.at)
    throw refused(
      `a rotation of the owner key of ${cluster} is under way: the old key is valid until ${end}`,
      'rotate again after that',
    )
  }
  const until = (issuedAt + window) as UnixMs
  const sequence = rotationsOf(trust, cluster) + 1
  for (const from of presentOwnerKeys(trust, cluster)) {
    const rotation: OwnerRotation = { network, cluster, sequence, from, to, issuedAt, until }
    const signed = await signStatementWith('ownerRotation', rotation, sign)
    if (!(await verifyStatement('ownerRotation', signed, [from])).ok) continue
    const problem = rotationProblem(trust, rotation)
    if (problem === null) return rotation
    throw refused(problem)
  }
  const present = presentOwnerKeys(trust, cluster).join(', ')
  throw new BatonError('IDENTITY_INVALID', `the key that signed is not the current owner key of cluster ${cluster}`, {
    remedy: `sign with the private key of ${present}`,
  })
}

/** Signs an existing notice again with the new owner key, so that nodes that were away can still verify it once the old key is no longer valid. */
export async function signedAnew(statement: Jws, sign: SignBytes): Promise<Jws> {
  const read = peekNotice(statement)
  if (!read.ok || read.value.kind === 'ownerRotation')
    throw new BatonError('INTERNAL', 'a rotation cannot be signed again')
  const { kind, payload } = read.value
  return signStatementWith<typeof kind>(kind, payload, sign, genesisIn(statement))
}

/** True for this cluster's revocations, policies, new keys of arbiter nodes, and consent to other keys of the authority. */
export function isSaidBy(cluster: ClusterId, statement: Jws): boolean {
  const read = peekNotice(statement)
  return read.ok && read.value.kind !== 'ownerRotation' && read.value.payload.cluster === cluster
}

function refused(why: string, remedy?: string): BatonError {
  return new BatonError('BAD_REQUEST', why, remedy === undefined ? {} : { remedy })
}
