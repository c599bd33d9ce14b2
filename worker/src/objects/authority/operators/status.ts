/** The status of a cluster for operators: the registry, and the connections of its nodes. */

import type { ClusterId, Instant } from '@baton/shared/base/ids'
import { whyFrozen } from '@baton/shared/core/mastership/registry/eligibility/freeze'
import { nextGeneration, rollCall } from '@baton/shared/core/mastership/registry/operators/self-restore'
import type { RegisteredNode, RegistryState } from '@baton/shared/core/mastership/registry/types'
import type { RegistryView } from '@baton/shared/formats/registry-view'
import type { ClusterStatus, HeardNode } from '../../authority-api.ts'

export function statusOf(
  cluster: ClusterId,
  known: RegistryState,
  state: RegistryView | null,
  now: Instant,
): ClusterStatus {
  const { registry } = known
  const nodes = registry.status === 'absent' ? [] : [...registry.nodes.values()]
  const restore = registry.status !== 'absent' &&
    whyFrozen(registry) !== null && { nextGeneration: nextGeneration({ ...known, registry }) }
  const waits = registry.status !== 'absent' &&
    (restore || registry.status === 'unfounded') && { awaited: rollCall({ ...known, registry }, now).away }
  return { cluster, state, ...restore, ...waits, heard: nodes.map((registered) => heardNode(known, registered, now)) }
}

export function heardNode({ hearing }: RegistryState, { node, site }: RegisteredNode, now: Instant): HeardNode {
  const times = [hearing.reports.get(node)?.at, hearing.reportedAt?.get(node)].filter((at) => at !== undefined)
  const reportAgeMs = times.length === 0 ? null : now - Math.max(...times)
  return { node, site, session: hearing.sessions.get(node)?.state ?? 'none', reportAgeMs }
}
