/** Reads a cluster as genesis names it, or the change that admits it. */
import * as z from 'zod'
import * as id from '../../base/id-schemas.ts'
import { LIMITS } from '../../base/limits.ts'
import type { GenesisCluster } from './genesis.ts'
import { timingProblem } from './timings.ts'

export const milliseconds = z.int().positive().max(86_400_000)

export const clusterPolicySchema = z.strictObject({
  heartbeatMs: milliseconds,
  suspectAfterMs: milliseconds,
  masterTtlMs: milliseconds,
  startupGraceMs: milliseconds,
  durability: z.enum(['preferred', 'required']),
  syncReplicas: z
    .int()
    .nonnegative()
    .max(LIMITS.nodesPerCluster - 1),
  recoverAfterMs: milliseconds,
  recovery: z.enum(['automatic', 'operator']),
  settleTimeMs: milliseconds,
  switchesPerHour: z.int().positive().max(3_600),
  barsEnd: z.enum(['verified', 'operator']).optional(),
})

const majorityArbiterSchema = z.strictObject({
  kind: z.literal('majority'),
  members: z
    .array(z.strictObject({ node: id.nodeId, key: id.publicKey }))
    .min(3)
    .max(LIMITS.nodesPerCluster),
})

export const genesisClusterSchema = z.strictObject({
  cluster: id.clusterId,
  ownerKeys: z.array(id.publicKey).min(1).max(8),
  founder: id.nodeId,
  policy: clusterPolicySchema,
  arbiter: majorityArbiterSchema.optional(),
})

/** One line that names what does not fit together within one cluster, or null. */
export function clusterProblem({ cluster, policy, founder, arbiter }: GenesisCluster): string | null {
  const problem = timingProblem(policy)
  if (problem !== null) return `cluster ${cluster}: ${problem}`
  if (arbiter === undefined || arbiter.members.some(({ node }) => node === founder)) return null
  return `cluster ${cluster}: its founder ${founder} is not one of its arbiter nodes`
}
