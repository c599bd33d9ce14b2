/** Verifies the signatures of a node's request before it is decided: verification is asynchronous, and decisions must not be (RG7). */

import type { Jws, NodeId, PublicKey } from '../base/ids.ts'
import { failure, type Result, success } from '../base/result.ts'
import type { RegistryInput, RequestRef } from '../core/mastership/registry/messages.ts'
import type { Claim, Resignation, StatementPayloads } from '../formats/statements/types.ts'
import type { KnownGenesis } from './binding.ts'
import { verifyBound } from './binding.ts'
import { peekStatement } from './statements.ts'

/** The key of a node: from the certificate in the request, or from the registry for a relayed statement. */
export type KeyOf = (node: NodeId) => PublicKey | undefined

export async function claimInput(
  known: KnownGenesis,
  jws: Jws,
  from: RequestRef,
  keyOf: KeyOf,
): Promise<Result<RegistryInput>> {
  const claim = await signedByItsNode(known, 'claim', jws, keyOf)
  if (!claim.ok) return claim
  const resignation = await verifyResignation(known, claim.value, keyOf)
  return success({ kind: 'claim', from, claim: claim.value, resignation })
}

export async function reshapeInput(
  known: KnownGenesis,
  jws: Jws,
  from: RequestRef,
  keyOf: KeyOf,
): Promise<Result<RegistryInput>> {
  const reshape = await signedByItsNode(known, 'reshape', jws, keyOf)
  return reshape.ok ? success({ kind: 'reshape', from, reshape: reshape.value, statement: jws }) : reshape
}

/** Null if the claim shows no resignation, or one that does not verify. */
export async function verifyResignation(known: KnownGenesis, claim: Claim, keyOf: KeyOf): Promise<Resignation | null> {
  if (claim.evidence.kind !== 'resigned') return null
  const resignation = await signedByItsNode(known, 'resignation', claim.evidence.resignation, keyOf)
  return resignation.ok ? resignation.value : null
}

async function signedByItsNode<Kind extends 'claim' | 'reshape' | 'resignation'>(
  known: KnownGenesis,
  kind: Kind,
  jws: Jws,
  keyOf: KeyOf,
): Promise<Result<StatementPayloads[Kind]>> {
  const read = peekStatement(kind, jws)
  if (!read.ok) return read
  const { node } = read.payload as Pick<Claim, 'node'>
  const key = keyOf(node)
  if (key === undefined) return failure('UNKNOWN_NODE', `${node} has not registered yet`)
  const verified = await verifyBound(known, kind, jws, [key])
  return verified.ok ? success(verified.payload) : verified
}
