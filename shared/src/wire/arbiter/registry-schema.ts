/**
 * The registry of a cluster with arbiter nodes as text: on their disks, in their messages, and in the control plane's
 * mirror (MJ1). Unknown fields are kept, because nodes of two versions pass the same value to each other.
 */
import * as z from 'zod'
import * as id from '../../base/id-schemas.ts'
import { LIMITS } from '../../base/limits.ts'
import type { Created } from '../../core/mastership/registry/types.ts'
import { clusterPolicySchema } from '../../formats/genesis/cluster.ts'
import { lastCleanSchema, OPERATION_FIELDS } from '../../formats/registry-schemas.ts'
import { grant } from '../../formats/statements/schemas.ts'
import { nodeViewSchema } from '../control-schemas.ts'
import { errorLists, severitySchema } from '../node-errors-schemas.ts'

const nodes = LIMITS.nodesPerCluster

const registeredNodeSchema = nodeViewSchema.extend({
  key: id.publicKey,
  expiresAt: id.unixMs,
  revoked: z.literal(true).optional(),
})

export const acknowledgedSchema = z.object({ token: id.token, durableIndex: id.logIndex })

const registered = {
  network: id.networkId,
  cluster: id.clusterId,
  founder: id.nodeId,
  policy: clusterPolicySchema,
  policyChange: z.object({ sequence: id.count, issuedAt: id.unixMs, requiredSince: id.count }).optional(),
  generation: id.generation,
  version: id.version,
  members: z.array(registeredNodeSchema).max(nodes),
  bars: id.nodeIds,
  quarantine: OPERATION_FIELDS.quarantine,
  acknowledged: z.array(z.tuple([id.nodeId, acknowledgedSchema])).max(nodes),
  // This registry has no backup, so it is never frozen or restored (RG8).
  frozen: z.null(),
  restore: z.null(),
}

const operatorWord = { by: id.why, why: id.why }

const registrySchema = z.discriminatedUnion('status', [
  z.looseObject({ status: z.literal('unfounded'), ...registered }),
  z.looseObject({
    status: z.literal('founded'),
    ...registered,
    epoch: id.grantedEpoch,
    master: id.nodeId,
    syncSet: id.nodeIds,
    syncSetVersion: id.version,
    coming: id.nodeId.nullable(),
    recovery: z.object({ lastClean: lastCleanSchema }).nullable(),
    ...OPERATION_FIELDS,
    ordersSeen: z.array(id.nonce).max(LIMITS.ordersRemembered),
    switches: z.object({
      last: z.object({ at: id.unixMs, from: id.nodeId.nullable() }).nullable(),
      living: z.array(id.unixMs).max(4_000),
    }),
    planner: z
      .object({
        ...errorLists,
        trial: z.object({ node: id.nodeId, epoch: id.epoch, severity: severitySchema, until: id.unixMs }).nullable(),
      })
      .optional(),
    fenced: z.object({ ...operatorWord, at: id.unixMs.optional(), nodes: id.nodeIds.optional() }).nullable(),
    dataLoss: z.object({ ...operatorWord, at: id.unixMs.optional(), node: id.nodeId }).nullable(),
    overruled: id.token.optional(),
    lastGrant: grant.omit({ network: true, cluster: true }).extend({ certificate: id.jws }),
    reshape: id.jws.nullable(),
  }),
])

/** Reads a registry. Of repeated list items the last one counts. */
export const createdSchema = registrySchema.transform(({ members, ...json }): Created => {
  const nodes = new Map(members.map((each) => [each.node, each] as const))
  return { ...json, nodes, acknowledged: new Map(json.acknowledged) } as Created
})

/** Writes what `createdSchema` reads. On disk and on the wire, the nodes are called `members`. */
export function registryJson({ nodes, ...registry }: Created): unknown {
  return { ...registry, members: [...nodes.values()], acknowledged: [...registry.acknowledged] }
}
