/** Verifies the signatures of a request before it is decided: verification is asynchronous, and decisions must not be (RG7). */

import { type ClusterId, type Jws, type NodeId, type PublicKey, sameToken } from '@baton/shared/base/ids'
import { failure, type Result, success } from '@baton/shared/base/result'
import type { RegistryInput, RequestRef } from '@baton/shared/core/mastership/registry/messages'
import type { ToAuthority } from '@baton/shared/core/mastership/registry/node-requests'
import type { Registry } from '@baton/shared/core/mastership/registry/types'
import type { Claim, Grant, Reshape, Resignation, StatementPayloads } from '@baton/shared/formats/statements/types'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { peekGrant, verifyCredential } from '@baton/shared/trust/credential'
import { peekStatement, verifyStatement } from '@baton/shared/trust/statements'

/** The key of a node: from the certificate in the request, or from the registry for a relayed statement. */
export type KeyOf = (node: NodeId) => PublicKey | undefined

export function nodeKeys(registry: Registry): KeyOf {
  return (node) => (registry.status === 'absent' ? undefined : registry.members.get(node)?.key)
}

export async function claimInput(jws: Jws, from: RequestRef, keyOf: KeyOf): Promise<Result<RegistryInput>> {
  const claim = await signedByItsNode('claim', jws, keyOf)
  if (!claim.ok) return claim
  const resignation = await resignationIn(claim.value, keyOf)
  return success({ kind: 'claim', from, claim: claim.value, resignation })
}

export async function reshapeInput(jws: Jws, from: RequestRef, keyOf: KeyOf): Promise<Result<RegistryInput>> {
  const reshape = await signedByItsNode('reshape', jws, keyOf)
  return reshape.ok ? success({ kind: 'reshape', from, reshape: reshape.value, statement: jws }) : reshape
}

export interface VerifiedShown {
  readonly grant: Grant | null
  readonly reshape: Reshape | null
}

/**
 * RG8: verifies what a node shows of its cluster's history. The reshape must be signed by the master that the grant
 * names. Its certificate comes with the grant, so nothing depends on this registry, which may have forgotten the node.
 */
export async function verifyShown(
  trust: Trust,
  cluster: ClusterId,
  { credential, reshape }: Omit<Extract<ToAuthority, { t: 'shown' }>, 't'>,
): Promise<Result<VerifiedShown>> {
  if (credential === null) {
    if (reshape === null) return success({ grant: null, reshape: null })
    return failure('STATEMENT_INVALID', 'the reshape comes without the grant that it belongs to')
  }
  const master = await verifyCredential(trust, credential)
  if (!master.ok) return master
  const grant = peekGrant(credential.grant)
  if (!grant.ok) return grant
  if (grant.value.cluster !== cluster)
    return failure('STATEMENT_INVALID', `the grant is for cluster ${grant.value.cluster}, not ${cluster}`)
  if (reshape === null) return success({ grant: grant.value, reshape: null })
  const made = await verifyStatement('reshape', reshape, [master.value.key])
  if (!made.ok) return made
  if (made.payload.node !== master.value.node || !sameToken(made.payload, master.value)) {
    return failure('STATEMENT_INVALID', 'the reshape and the grant have different masters or tokens')
  }
  return success({ grant: grant.value, reshape: made.payload })
}

async function resignationIn(claim: Claim, keyOf: KeyOf): Promise<Resignation | null> {
  if (claim.evidence.kind !== 'resigned') return null
  const resignation = await signedByItsNode('resignation', claim.evidence.resignation, keyOf)
  return resignation.ok ? resignation.value : null
}

async function signedByItsNode<Kind extends 'claim' | 'reshape' | 'resignation'>(
  kind: Kind,
  jws: Jws,
  keyOf: KeyOf,
): Promise<Result<StatementPayloads[Kind]>> {
  const read = peekStatement(kind, jws)
  if (!read.ok) return read
  const { node } = read.payload as Pick<Claim, 'node'>
  const key = keyOf(node)
  if (key === undefined) return failure('UNKNOWN_NODE', `${node} has not registered yet`)
  const verified = await verifyStatement(kind, jws, [key])
  return verified.ok ? success(verified.payload) : verified
}
