/** zod schemas of the errors that count against a node. */
import * as z from 'zod'
import * as id from '../base/id-schemas.ts'
import { NAME_PATTERN } from '../base/ids.ts'
import { LIMITS } from '../base/limits.ts'

/** A newer version may count other kinds. */
const KINDS_MAX = 32
export const tally = {
  counts: z.record(z.string().regex(NAME_PATTERN), id.count).refine((all) => Object.keys(all).length <= KINDS_MAX),
  score: id.count,
  threshold: id.count,
}

export const severitySchema = z.literal([0, 1, 2])

const nodeErrorsSchema = z.object({
  node: id.nodeId,
  epoch: id.epoch,
  from: z.enum(['standby', 'members']),
  ...tally,
  why: id.why,
  at: id.unixMs,
  until: id.unixMs,
})

const failureSchema = z.object({
  node: id.nodeId,
  why: id.why,
  severity: severitySchema,
  times: id.count,
  at: id.unixMs,
  retryAt: id.unixMs,
  until: id.unixMs,
})

export const errorLists = {
  errors: z.array(nodeErrorsSchema).max(2 * LIMITS.nodesPerCluster),
  failures: z.array(failureSchema).max(LIMITS.nodesPerCluster),
}
