/** Checks what the control plane or a node says about a split. */
import * as z from 'zod'
import * as id from '../base/id-schemas.ts'
import { LIMITS } from '../base/limits.ts'

const NODES_MAX = LIMITS.clusters * LIMITS.nodesPerCluster
const sites = z.array(id.siteId).max(NODES_MAX)
const nodes = z.array(id.nodeId).max(NODES_MAX)

export const splitSchema = z.union([
  z.object({ state: z.enum(['continues', 'stalls', 'stops']), sites, side: sites, running: nodes }),
  z.object({ state: z.literal('side-lost'), sites, clusters: z.array(id.clusterId).max(LIMITS.clusters), lost: nodes }),
])

export const splitAnswerSchema = z.object({ split: splitSchema.nullable() })
