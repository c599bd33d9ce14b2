/** The network of the authentication node in these tests: fixed keys, short timings, and enough clusters for separate tests. */

import { exportPrivateJwk } from '@baton/shared/base/crypto/keys'
import type { ClusterId, NetworkId, NodeId } from '@baton/shared/base/ids'
import type { ClusterPolicy, Genesis } from '@baton/shared/formats/genesis/genesis'
import { POLICY_DEFAULTS } from '@baton/shared/formats/genesis/genesis'
import { keyOf } from '../support/samples/proven-changes.ts'

export const NETWORK = 'testnet' as NetworkId

export const POLICY: ClusterPolicy = {
  heartbeatMs: 20,
  suspectAfterMs: 70,
  masterTtlMs: 200,
  ...POLICY_DEFAULTS,
  recoverAfterMs: 900,
  startupGraceMs: 300,
  durability: 'preferred',
  syncReplicas: 1,
}

type Twelve<T> = readonly [T, T, T, T, T, T, T, T, T, T, T, T]

/** A test file uses clusters by name: `const [C1, C2] = CLUSTERS`. */
export const CLUSTERS = Array.from({ length: 12 }, (_, i) => `c${i + 1}`) as unknown as Twelve<ClusterId>

/** A cluster with arbiter nodes (MJ1), shared by the tests of the mirror. */
export const OWN_ARBITER = 'm1' as ClusterId
export const ARBITER_NODES = ['a', 'b', 'c'].map((letter) => `${OWN_ARBITER}-${letter}` as NodeId)

export { keyOf }

export function founderOf(cluster: ClusterId): NodeId {
  return `${cluster}-a` as NodeId
}

export async function testGenesis(): Promise<Genesis> {
  const authority = await keyOf('authority')
  const clusters = CLUSTERS.map(async (cluster) => {
    const owner = await keyOf(`owner ${cluster}`)
    return { cluster, ownerKeys: [owner.publicKey], founder: founderOf(cluster), policy: POLICY }
  })
  const nodes = ARBITER_NODES.map(async (node) => ({ node, key: (await keyOf(`node ${node}`)).publicKey }))
  const ownArbiter = {
    cluster: OWN_ARBITER,
    ownerKeys: [(await keyOf(`owner ${OWN_ARBITER}`)).publicKey],
    founder: founderOf(OWN_ARBITER),
    policy: POLICY,
    arbiter: { kind: 'majority' as const, members: await Promise.all(nodes) },
  }
  return {
    format: 'baton-genesis/1',
    network: NETWORK,
    createdAt: '2026-01-01T00:00:00Z',
    authorityKeys: [authority.publicKey],
    application: 'ledger',
    heartbeatBlockMs: 10_000,
    clusters: [...(await Promise.all(clusters)), ownArbiter],
  }
}

export async function testBindings(): Promise<{ GENESIS: string; AUTHORITY_KEY: string }> {
  return {
    GENESIS: JSON.stringify(await testGenesis()),
    AUTHORITY_KEY: await exportPrivateJwk(await keyOf('authority')),
  }
}
