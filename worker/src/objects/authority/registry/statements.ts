/** The keys of the registered nodes, and the verification of what a node shows when its session begins. */

import { type ClusterId, sameToken } from '@baton/shared/base/ids'
import { failure, type Result, success } from '@baton/shared/base/result'
import type { ToAuthority } from '@baton/shared/core/mastership/registry/node-requests'
import type { Registry } from '@baton/shared/core/mastership/registry/types'
import type { Offer, RegistryMemory } from '@baton/shared/formats/registry-memory'
import type { ListedNode } from '@baton/shared/formats/registry-view'
import type { Grant, Reshape } from '@baton/shared/formats/statements/types'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { verifyBound } from '@baton/shared/trust/binding'
import { verifyChain } from '@baton/shared/trust/certificate-chain'
import { peekGrant, verifyCredential } from '@baton/shared/trust/credential'
import { verifyOffer } from '@baton/shared/trust/registry-memory'
import type { KeyOf } from '@baton/shared/trust/signed-requests'

export function nodeKeys(registry: Registry): KeyOf {
  return (node) => (registry.status === 'absent' ? undefined : registry.nodes.get(node)?.key)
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
  const made = await verifyBound(trust, 'reshape', reshape, [master.value.key])
  if (!made.ok) return made
  if (made.payload.node !== master.value.node || !sameToken(made.payload, master.value)) {
    return failure('STATEMENT_INVALID', 'the reshape and the grant have different masters or tokens')
  }
  return success({ grant: grant.value, reshape: made.payload })
}

/** RG13: a promise to an authority whose key is retired cannot be verified. The node's grant then shows its generation. */
export async function verifyMemory(
  trust: Trust,
  cluster: ClusterId,
  memory: RegistryMemory,
): Promise<RegistryMemory<Offer>> {
  const promised = memory.promised === null ? null : await verifyOffer(trust, cluster, memory.promised)
  return { ...memory, promised: promised?.ok ? promised.value.offer : null }
}

/** RG13: those of these nodes whose certificates lead to the owner of the cluster. */
export async function verifyListed(trust: Trust, cluster: ClusterId, listed: readonly Omit<ListedNode, 'site'>[]) {
  const chains = await Promise.all(listed.map(({ certificate }) => verifyChain(trust, certificate)))
  return listed.flatMap(({ revoked: _, ...said }, at) => {
    const chain = chains[at]!
    if (!chain.ok || chain.value.certificate.cluster !== cluster) return []
    const { node, key, site, expiresAt } = chain.value.certificate
    return node === said.node ? { chain: chain.value, registered: { ...said, key, site, expiresAt } } : []
  })
}
