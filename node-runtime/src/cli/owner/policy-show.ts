/** `baton policy show`: the policies of the clusters and of the network, and who lacks one (PO6). */

import type { ClusterId } from '@baton/shared/base/ids'
import { describeChanges, describeLag, describeTimings } from '@baton/shared/formats/genesis/cluster-policy'
import type { ClusterPolicy } from '@baton/shared/formats/genesis/genesis'
import { newestSet, presentIn } from '@baton/shared/formats/members/member-list'
import type { PolicyChange } from '@baton/shared/formats/statements/types'
import { lacksPolicy } from '@baton/shared/insight/overview'
import { policyOf, rivalsOf } from '@baton/shared/trust/policy-changes'
import { networkPolicyLines } from '../../operator/network/changes/network-policy.ts'
import { print, printJson, printLines } from '../../platform/program/command-io.ts'
import { formatTable } from '../../platform/text/table.ts'
import { askNotices } from '../../setup/identity/known-notices.ts'
import { loadGenesis } from '../genesis-option.ts'
import type { Options } from './commands.ts'
import { clusterIn } from './policy/deliver.ts'
import { type ClusterNow, withSource } from './policy/source.ts'

interface Shown {
  readonly cluster: ClusterId
  readonly sequence: number
  readonly policy: ClusterPolicy
  /** Null: a node of another cluster was asked. */
  readonly now: ClusterNow | null
  /** Changes with the same number, which this policy has replaced (PO1). */
  readonly lost: readonly PolicyChange[]
}

const HEADING = [
  'CLUSTER',
  'POLICY',
  'TIMINGS',
  'DURABILITY',
  'STANDBYS',
  'RECOVERY',
  'RECOVER AFTER',
  'SETTLE TIME',
  'SWITCHES/H',
  'BARS END',
]

/** @throws BatonError */
export async function policyShow(options: Options['policy']['show']): Promise<void> {
  const genesis = loadGenesis(options.genesis)
  const { shown, network } = await withSource(genesis, { ...options, refusesStale: true }, async (source) => {
    const { trust } = await askNotices(source, genesis)
    const set = newestSet(trust.members)
    const clusters = options.cluster === undefined ? presentIn(set) : [clusterIn(trust, options.cluster)]
    const all: Shown[] = []
    for (const listed of clusters) {
      const { sequence, policy } = policyOf(trust, listed)
      const change = trust.policyChanges?.get(listed.cluster)
      const lost = change === undefined ? [] : rivalsOf(trust, change)
      all.push({ cluster: listed.cluster, sequence, policy, lost, now: await source.cluster(listed.cluster) })
    }
    return { shown: all, network: options.cluster === undefined ? set.policy : null }
  })
  if (options.json === true) {
    for (const { now, lost, ...one } of shown) {
      printJson({ ...one, ...(lost.length > 0 && { lost }), recordedPolicy: now?.recordedPolicy, nodes: now?.nodes })
    }
    if (network !== null) printJson({ network: genesis.network, policy: network })
    return
  }
  print(formatTable([HEADING, ...shown.map(row)]))
  for (const line of [...shown.flatMap(lostLines), ...shown.flatMap(lagLines)]) printLines(line)
  if (network !== null) print([`\nnetwork ${genesis.network}`, ...networkPolicyLines(network)].join('\n  '))
}

function row({ cluster, sequence, policy }: Shown): string[] {
  const { durability, syncReplicas, recovery, recoverAfterMs, settleTimeMs, switchesPerHour, barsEnd } = policy
  const times = [recoverAfterMs, settleTimeMs].map((ms) => `${ms / 1_000} s`)
  const values = [describeTimings(policy), durability, syncReplicas, recovery, ...times, switchesPerHour]
  return [cluster, sequence, ...values, barsEnd ?? 'verified'].map(String)
}

function lostLines({ cluster, sequence, policy, lost }: Shown): readonly string[] {
  return lost.map(
    (one) =>
      `another policy ${sequence} of ${cluster} (${JSON.stringify(one.reason)}) does not count. It differs in: ${describeChanges(policy, one.policy)}`,
  )
}

function lagLines({ cluster, sequence, now }: Shown): readonly string[] {
  if (now === null || sequence === 0) return []
  return [
    ...(now.recordedPolicy < sequence ? [`the arbiter of ${cluster} still has policy ${now.recordedPolicy}`] : []),
    ...now.nodes.flatMap((one) => {
      if (one.policyNumber === undefined) return [`${one.node} is not heard, so its policy is unknown`]
      return lacksPolicy({ policyNumber: sequence }, one) ? [describeLag(one.node, one.policyNumber)] : []
    }),
  ]
}
