/**
 * Continues when the arbiter nodes have lost a grant, because a majority of their disks were put back to an earlier state (MJ1). A grant has the
 * signatures of a majority, so any node of any cluster can prove it. The proven grant becomes the new state. The cluster then recovers, as after a
 * restore without its sync set (RG13), because there may have been later grants that are not known.
 */

import { compareTokens, type Generation, type Instant, type Version } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { stepOf } from '../../../base/step.ts'
import { bestOf } from '../registry/eligibility/restore-best.ts'
import type { RegistryStep } from '../registry/messages.ts'
import { adopt } from '../registry/operators/restore-adopt.ts'
import { changed, eventOf, followedBy } from '../registry/outcome.ts'
import { type Created, startAuthority } from '../registry/types.ts'
import { grantOf } from '../registry/view.ts'
import type { ProvenGrant, RegisterValue } from './types.ts'

/** The last grant of a value; null when the value has no proof of it. */
export function provenIn({ registry, proof }: RegisterValue): ProvenGrant | null {
  if (registry.status !== 'founded' || proof === null) return null
  const { lastGrant } = registry
  return { grant: grantOf(registry, lastGrant), credential: { grant: proof, certificate: lastGrant.certificate } }
}

/** The grant with the higher token. */
export function higherGrant(known: ProvenGrant | null, shown: ProvenGrant | null): ProvenGrant | null {
  if (known === null || shown === null) return known ?? shown
  return compareTokens(shown.grant, known.grant) > 0 ? shown : known
}

/** Whether the registry lacks a proven grant. A majority accepts a grant before its proof exists, so the registry must have been lost then. */
export function isBehind(registry: Created, proven: ProvenGrant | null): proven is ProvenGrant {
  if (proven === null) return false
  return registry.status === 'unfounded' || compareTokens(proven.grant, registry.lastGrant) > 0
}

/** Takes over the proven grant. Null while its master is not registered; it will register when it is running (RG2). */
export function goOnFrom(registry: Created, { grant, credential }: ProvenGrant, now: Instant): RegistryStep | null {
  if (!registry.nodes.has(grant.node)) return null
  const { generation, epoch } = grant
  const restore = { shown: new Map(), elsewhere: grant, fenced: [] }
  const adopted = adopt({ ...registry, generation }, restore, bestOf(registry, restore)!)
  const { certificate } = credential
  const version = (adopted.version + LIMITS.forgottenVersions) as Version
  const next: Created = { ...adopted, epoch, version, lastGrant: { ...adopted.lastGrant, certificate } }
  const why = `the arbiter nodes have lost the proven grant of epoch ${epoch}: their disks were put back to an earlier state`
  const evidence = { kind: 'shown', grant, reshape: null } as const
  const event = eventOf('restore-accepted', next, { who: grant.node, why, evidence })
  return stepOf({ ...startAuthority(next, now), registry: next }, { write: [changed(next).write], events: [event] })
}

/**
 * Founds the cluster again when all disks are empty, but a proven grant shows that it had a master. The founder starts in the next generation, above
 * everything that was granted, and recovers (RG8).
 */
export function beginAnew(created: RegistryStep, { grant }: ProvenGrant): RegistryStep {
  const before = created.state.registry as Created
  const registry = {
    ...before,
    generation: (grant.generation + 1) as Generation,
    version: (before.version + 1) as Version,
  }
  const why = 'a grant is proven, but no arbiter node has a registry: their disks were lost'
  const events = [eventOf('restore-accepted', registry, { who: 'the arbiter nodes', why })]
  return followedBy(created, stepOf({ ...created.state, registry }, { write: [changed(registry).write], events }))
}
