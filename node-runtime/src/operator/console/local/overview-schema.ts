import { listOf } from '@baton/shared/base/json-text'
import { LIMITS } from '@baton/shared/base/limits'
import type { Overview } from '@baton/shared/insight/overview'
import { errorLists } from '@baton/shared/wire/node-errors-schemas'
import { splitSchema } from '@baton/shared/wire/split-schema'
import * as z from 'zod'

/** Enough that the answer of one wrong node cannot break the merge. */
const nodeSchema = z.looseObject({
  node: z.string(),
  links: listOf(z.string()).nullish(),
  otherResults: listOf(z.string()).optional(),
  obstacles: listOf(z.string()),
  health: listOf(z.looseObject({})),
  priority: z.number().optional().catch(undefined),
  takeover: z
    .object({ from: z.string(), cause: z.string(), msAgo: z.number(), withinMs: z.number().nullable() })
    .optional()
    .catch(undefined),
  // Only this host may name steps for its operator.
  silence: z.undefined().optional().catch(undefined),
  blockers: z.undefined().optional().catch(undefined),
})
const roundTripsSchema = z.object({
  site: z.string(),
  sites: listOf(z.object({ site: z.string(), ms: z.number() })),
  controlPlaneMs: z.number().nullable(),
})
export const overviewSchema = z.looseObject({
  network: z.string(),
  clusters: z
    .array(
      z.looseObject({
        nodes: listOf(nodeSchema, { max: LIMITS.clusters * LIMITS.nodesPerCluster }),
        errors: errorLists.errors.optional().catch(undefined),
        failures: errorLists.failures.optional().catch(undefined),
      }),
    )
    .max(LIMITS.clusters),
  roundTrips: z.array(roundTripsSchema).max(1).default([]),
  split: splitSchema.nullable().default(null),
}) as unknown as z.ZodType<Overview>
