/** The part of the configuration that the machines need. */

import { assert } from '@baton/shared/base/assert'
import type { Ms } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { KnownPolicies } from '@baton/shared/core/node/io'
import { withPolicies } from '@baton/shared/core/node/policies'
import type { CoreNodeConfig } from '@baton/shared/core/node/state'
import { clusterOf } from '@baton/shared/formats/genesis/schema'
import { patienceMs } from '@baton/shared/formats/genesis/waits'
import type { Trust } from '@baton/shared/trust/authority-keys'
import type { NodeConfig } from '../setup/config/types.ts'
import { storedEngineNodes } from './engines/engine-nodes.ts'
import { engineKind } from './engines/kinds.ts'
import { knownPolicies } from './policy-in-force.ts'

/** @param trust has the policies that owners have signed since genesis */
export function coreConfig(config: NodeConfig, trust: Trust = config.genesis): CoreNodeConfig {
  const known = knownPolicies(config, trust)
  const arbiterNodes = clusterOf(trust, config.cluster)?.arbiter?.members.map(({ node }) => node) ?? []
  return withPolicies({ ...configured(config, known), arbiterNodes }, known)
}

function configured(config: NodeConfig, known: KnownPolicies): CoreNodeConfig {
  const { genesis, timing } = config
  const guards = config.engine === null ? 'nothing' : engineKind(config.engine).guards
  return {
    election: {
      network: genesis.network,
      cluster: config.cluster,
      node: config.node,
      site: config.site,
      priority: config.priority,
      noFailover: config.noFailover,
      heartbeatMs: timing.heartbeatMs,
      suspectAfterMs: timing.suspectAfterMs,
      masterTtlMs: timing.masterTtlMs,
      recoverAfterMs: recoverAfterOf(config, known),
    },
    guard: {
      self: config.node,
      durability: config.durability,
      syncReplicas: config.syncReplicas,
      suspectAfter: patienceMs(timing),
    },
    ...known,
    home: config.home,
    // SG7.
    engine: config.engine !== null || storedEngineNodes(config.dataFolder).length > 0,
    signs: guards !== 'nothing',
    keepsRecords: guards === 'records',
    ...(config.retention?.keepBytes && { logHeightsKept: logHeightsWithin(config.retention.keepBytes) }),
  }
}

/** RT1: the log has its blocks a second time, in the same database. Full ones take about a quarter of the retention. */
function logHeightsWithin(keepBytes: number): number {
  return Math.max(LIMITS.blocksKept, Math.min(LIMITS.logHeightsKept, Math.floor(keepBytes / 4 / LIMITS.proposedBytes)))
}

/** RG6: the same value for the whole cluster, because the authority waits as long. */
function recoverAfterOf({ cluster }: NodeConfig, { policies }: KnownPolicies): Ms {
  const own = policies.get(cluster)
  assert(own !== undefined, `the network has no cluster ${cluster}`)
  return own.policy.recoverAfterMs as Ms
}
