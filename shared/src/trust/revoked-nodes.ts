/** Turns owners' revocations into registry inputs (ID8), for the authority and for arbiter nodes alike. */

import { LIMITS } from '../base/limits.ts'
import type { RegistryInput } from '../core/mastership/registry/messages.ts'
import type { Registry } from '../core/mastership/registry/types.ts'
import { peekCertificate } from './certificate-chain.ts'
import type { Revocations } from './notices.ts'

/** One input for each node whose key or join token is revoked and that the registry has not marked yet. */
export function revokedInputs(registry: Registry, revocations: Pick<Revocations, 'of'>): readonly RegistryInput[] {
  if (registry.status === 'absent') return []
  return [...registry.nodes.values()].flatMap(({ node, key, certificate, revoked }): RegistryInput[] => {
    const read = peekCertificate(certificate)
    const revocation = read.ok ? revocations.of(read.value) : null
    if (revocation === null || revoked === true) return []
    const { id, cluster, reason } = revocation
    // Revoking a join token can order switches away from several masters, so the id of the order includes the node.
    const named = `${id}:${node}`.slice(0, LIMITS.nonceCharacters)
    return [{ kind: 'revoked', id: named, node, key, by: `owner of ${cluster}`, why: reason }]
  })
}
