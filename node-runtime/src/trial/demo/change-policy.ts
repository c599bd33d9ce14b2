/** An owner changes the policy of its running cluster, as `baton policy change` does (PO1). */

import type { ClusterId, UnixMs } from '@baton/shared/base/ids'
import { describeChanges } from '@baton/shared/formats/genesis/cluster-policy'
import { type ClusterPolicy, TIMING_PRESETS } from '@baton/shared/formats/genesis/genesis'
import { policiesOf, policyHash } from '@baton/shared/trust/policy-changes'
import { IdentityClient } from '../../setup/identity/identity-client.ts'
import { askNotices } from '../../setup/identity/known-notices.ts'
import { signAsOwner } from '../../setup/identity/owner-signer.ts'
import type { Load } from '../local-network/load/load.ts'
import type { DemoNetwork } from '../local-network/network.ts'
import { nowMs } from '../local-network/now.ts'
import { waitFor } from '../local-network/wait.ts'
import { moreAnswers } from './cases/under-load.ts'
import type { Tell } from './faults.ts'
import type { Fault } from './figures.ts'

const IN_FORCE_MS_MAX = 30_000
const ANSWERS_PER_POLICY = 200

export async function changePolicyAndBack(network: DemoNetwork, load: Load, name: string, tell: Tell): Promise<Fault> {
  const cluster = name as ClusterId
  const first = policiesOf(network.files.genesis).get(cluster)!.policy
  const { wan } = TIMING_PRESETS
  const syncReplicas = network.files.nodes.filter((node) => node.cluster === cluster).length - 1
  const stricter = {
    ...first,
    ...wan,
    startupGraceMs: 2 * wan.masterTtlMs,
    durability: 'required',
    syncReplicas,
  } as const
  const atMs = nowMs()
  for (const policy of [stricter, first]) {
    const sequence = await send(network, cluster, policy, tell)
    await waitFor(`policy ${sequence} of ${cluster}`, IN_FORCE_MS_MAX, () =>
      isInForce(network, cluster, sequence, policy),
    )
    const { node, epoch } = await network.master(cluster)
    tell(`every node of ${cluster} has policy ${sequence}; ${node.files.node} is master under epoch ${epoch}`)
    await moreAnswers(load, ANSWERS_PER_POLICY)
  }
  await network.whole()
  return { case: 'policy-changes', atMs, healedAtMs: nowMs(), lostMasters: [] }
}

/** Returns the number of the policy. */
async function send(network: DemoNetwork, cluster: ClusterId, policy: ClusterPolicy, tell: Tell): Promise<number> {
  const { genesis } = network.files
  const client = new IdentityClient(network.authorityUrl, genesis.network)
  const before = policiesOf((await askNotices(client, genesis)).trust).get(cluster)!
  const sequence = before.sequence + 1
  const change = {
    network: genesis.network,
    cluster,
    sequence,
    previous: policyHash(before),
    policy,
    reason: 'baton demo',
    issuedAt: Date.now() as UnixMs,
  }
  tell(`the owner of ${cluster} signs policy ${sequence}: ${describeChanges(before.policy, policy)}`)
  await client.notice(await signAsOwner(genesis, 'policy', change, await network.owner(cluster)))
  return sequence
}

async function isInForce(
  network: DemoNetwork,
  cluster: ClusterId,
  sequence: number,
  policy: ClusterPolicy,
): Promise<boolean> {
  const statuses = await network.statuses()
  return network.files.nodes
    .filter((node) => node.cluster === cluster)
    .map(({ node }) => statuses.get(node))
    .every((status) => status?.policy?.number === sequence && status.syncSet.length === 1 + policy.syncReplicas)
}
