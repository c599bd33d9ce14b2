/** The parts of a registry that its views, its signed records and the register of arbiter nodes have in common. */

import * as z from 'zod'
import * as id from '../base/id-schemas.ts'
import { LIMITS } from '../base/limits.ts'

export const orderViewSchema = z.object({
  id: id.nonce,
  node: id.nodeId,
  cause: z.enum(['threshold', 'operator']),
  why: id.why,
})

const quarantineViewSchema = z.object({
  node: id.nodeId,
  order: id.nonce,
  cause: z.enum(['threshold', 'operator']),
  why: id.why,
  at: id.unixMs,
  evicted: z.boolean(),
  verified: id.count.nullable(),
})

const switchoverViewSchema = z.object({
  id: id.nonce,
  to: id.nodeId.nullable(),
  by: id.why,
  why: id.why,
  at: id.unixMs,
  until: id.unixMs,
  due: z.boolean(),
  forced: z.literal(true).optional(),
})

export const lastCleanSchema = z.object({
  token: id.token,
  syncSet: id.nodeIds,
  short: id.nodeIds.optional(),
  lengths: z
    .array(z.object({ node: id.nodeId, length: id.count }))
    .max(LIMITS.nodesPerCluster)
    .optional(),
  unheard: id.nodeIds.optional(),
  needsAll: z.boolean().optional(),
  needsWitnesses: z.boolean().optional(),
})

/** What operators and the audit have ordered. */
export const OPERATION_FIELDS = {
  bars: id.nodeIds,
  quarantine: z.array(quarantineViewSchema).max(LIMITS.nodesPerCluster),
  orders: z.array(orderViewSchema).max(LIMITS.activeOrders),
  pause: z.object({ by: id.why, why: id.why, until: id.unixMs }).nullable(),
  switchover: switchoverViewSchema.nullable(),
}
