/** What follows for a node from the policies that it knows (PO1). */

import type { ConsensusTimeouts } from '@baton/shared/core/chain/consensus/timeouts'
import type { KnownPolicies } from '@baton/shared/core/node/io'
import { isNewerPolicy } from '@baton/shared/formats/genesis/cluster-policy'
import type { ClusterPolicy } from '@baton/shared/formats/genesis/genesis'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { policiesOf } from '@baton/shared/trust/policy-changes'
import { consensusDefaults } from '../setup/config/timing.ts'
import type { NodeConfig } from '../setup/config/types.ts'

export type Timing = Pick<ClusterPolicy, 'heartbeatMs' | 'suspectAfterMs' | 'masterTtlMs'>

/** Those of the file until the owner has changed the policy. */
export function timingInForce(config: NodeConfig, trust: Trust): Timing {
  return trust.policyChanges?.get(config.cluster)?.policy ?? config.timing
}

export function knownPolicies(config: NodeConfig, trust: Trust): KnownPolicies {
  return { policies: policiesOf(trust), timeouts: timeoutsInForce(config, trust) }
}

/** Whether `trust` has a policy that the node's machine lacks. */
export function hasNewerPolicy(trust: Trust, { policies }: Pick<KnownPolicies, 'policies'>): boolean {
  return [...policiesOf(trust)].some(([cluster, newest]) => {
    const known = policies.get(cluster)
    return known === undefined || isNewerPolicy(newest, known)
  })
}

function timeoutsInForce(config: NodeConfig, trust: Trust): ConsensusTimeouts {
  const changed = trust.policyChanges?.get(config.cluster)?.policy
  const times = changed === undefined ? config.consensus : consensusDefaults(changed.heartbeatMs, config.consensusSet)
  return {
    proposeMs: times.proposeMs,
    proposeDeltaMs: times.proposeStepMs,
    prevoteMs: times.prevoteMs,
    prevoteDeltaMs: times.prevoteStepMs,
    precommitMs: times.precommitMs,
    precommitDeltaMs: times.precommitStepMs,
  }
}
