/** `baton node list`: the nodes of a cluster with the contents of their certificates and their connections, and admitted ones that never started. */

import type { ClusterId, Instant, Jws, NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { freshReport } from '@baton/shared/core/mastership/registry/nodes/cut'
import type { RegisteredNode, RegistryState } from '@baton/shared/core/mastership/registry/types'
import { clusterOf } from '@baton/shared/formats/genesis/schema'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { peekCertificate } from '@baton/shared/trust/certificate-chain'
import type { Revocations } from '@baton/shared/trust/notices'
import { peekStatement } from '@baton/shared/trust/statements'
import type { AdmittedNode, KnownNode } from '../../authority-api.ts'
import type { TokenUse } from '../sessions/enrolment.ts'
import { heardNode } from './status.ts'

export function knownNodes(cluster: ClusterId, state: RegistryState, now: Instant): readonly KnownNode[] {
  const { registry } = state
  if (registry.status === 'absent') return []
  const roleOf = ({ node }: RegisteredNode): KnownNode['role'] => {
    if (registry.status !== 'founded') return 'ordinary'
    if (node === registry.master) return 'master'
    return registry.syncSet.includes(node) ? 'standby' : 'ordinary'
  }
  const sorted = [...registry.nodes.values()].sort((a, b) => (a.node < b.node ? -1 : 1))
  return sorted.map((registered) => {
    const { key, peerAddress, apiAddress, expiresAt, revoked = false, node, certificate } = registered
    const said = { key, peerAddress, apiAddress, expiresAt, revoked, barred: registry.bars.includes(node) }
    const report = registry.status === 'founded' ? freshReport(registry, state.hearing, node, now) : null
    return {
      cluster,
      ...heardNode(state, registered, now),
      ...said,
      role: roleOf(registered),
      joinToken: joinTokenOf(certificate),
      noFailover: registered.noFailover,
      ...(report === null ? {} : { policyNumber: report.policy }),
    }
  })
}

function joinTokenOf(certificate: Jws): string | null {
  const read = peekCertificate(certificate)
  const token = read.ok && read.value.token !== undefined ? peekStatement('joinToken', read.value.token) : null
  return token?.ok === true ? token.payload.id : null
}

export interface Admitted {
  readonly cluster: ClusterId
  readonly trust: Trust
  readonly revocations: Pick<Revocations, 'of' | 'ofToken'>
  readonly state: RegistryState
  readonly uses: readonly TokenUse[]
}

/** Whoever has the key of such a node can still start it, so its owner must be able to find and revoke it. */
export function neverStarted({ cluster, trust, revocations, state, uses }: Admitted): readonly AdmittedNode[] {
  const { registry } = state
  const registered = (node: NodeId) => (registry.status === 'absent' ? undefined : registry.nodes.get(node))
  const arbiters = clusterOf(trust, cluster)?.arbiter?.members ?? []
  const admitted = [
    ...arbiters.map(({ node, key }) => ({ node, key, joinToken: null, joinedAt: null })),
    ...uses.map(({ node, key, token, at }) => ({ node, key, joinToken: token, joinedAt: at })),
  ]
  const last = new Map<NodeId, AdmittedNode>()
  for (const { node, key, joinToken, joinedAt } of admitted.sort((a, b) => (a.joinedAt ?? 0) - (b.joinedAt ?? 0))) {
    const known = registered(node)
    // A host may have joined under the name of a revoked one.
    if (known !== undefined && known.revoked !== true) continue
    if (known?.key === key) last.delete(node)
    if (known?.key === key || (!last.has(node) && last.size >= LIMITS.nodesPerCluster)) continue
    const ofToken = joinToken === null ? null : revocations.ofToken({ cluster, id: joinToken })
    const revoked = (revocations.of({ cluster, key }) ?? ofToken) !== null
    last.set(node, { cluster, node, key, joinToken, joinedAt, revoked })
  }
  return [...last.values()].sort((a, b) => (a.node < b.node ? -1 : 1))
}
