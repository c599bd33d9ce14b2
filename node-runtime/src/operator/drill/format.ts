/** What a drill records, in its journal and in its report. Times are Unix ms by the clock of the operator's host; events have the arbiter's. */

import * as id from '@baton/shared/base/id-schemas'
import { listOf } from '@baton/shared/base/json-text'
import { LIMITS } from '@baton/shared/base/limits'
import * as z from 'zod'

export const FORMAT = 'baton-drill/1'
export const EVENTS_MAX = 1_000

const time = id.count.max(8.64e15)
const placeSchema = z.strictObject({ node: id.nodeId, site: id.siteId.nullable() })
const perCluster = <One extends z.ZodType>(one: One) => z.array(one).max(LIMITS.clusters)
const perNode = <One>(one: z.ZodType<One>) => listOf(one, { max: LIMITS.clusters * LIMITS.nodesPerCluster })

/** Stated before the drill: its first probes put the hash of it on the chain. */
export const planSchema = z.strictObject({
  id: z.string().regex(/^[0-9a-f]{16}$/),
  network: id.networkId,
  /** Of the program that runs the drill. */
  version: z.string(),
  reason: z.string().nullable(),
  site: id.siteId.nullable(),
  /** Null: the masters move by planned switchovers. */
  crash: z.strictObject({ nodes: perNode(id.nodeId), stop: z.string(), start: z.string() }).nullable(),
  holdMs: id.count,
  bounds: z.strictObject({ outageMs: id.count, switchMs: id.count, returnMs: id.count }),
  /** The clusters that take part. */
  parts: perCluster(
    z.strictObject({
      cluster: id.clusterId,
      operator: z.string(),
      /** The master before and after the drill. */
      home: placeSchema,
      /** The standby that takes over. Null: the crash takes only other nodes than the master. */
      heir: placeSchema.nullable(),
      /** Whether the cluster has a standby at another site than its master. */
      isSpread: z.boolean(),
      engine: z.string().nullable(),
    }),
  ).min(1),
  /** Clusters that a drill of the whole site would affect, and that take no part. */
  leftOut: perCluster(id.clusterId),
  /** Clusters that take no part, and may lack redundancy. */
  despite: perCluster(id.clusterId),
  /** All that run. */
  nodes: perNode(
    placeSchema.extend({ cluster: id.clusterId, role: z.enum(['master', 'standby', 'ordinary', 'follower']) }),
  ),
})

/** After one of these the drill returns at once. */
const CAUSES = [
  'interrupted',
  'killed',
  'outage',
  'probe-refused',
  'stop-failed',
  'switch-failed',
  'fault',
  'error',
] as const

export const stepSchema = z.strictObject({
  at: time,
  kind: z.enum([
    'began',
    'stopping',
    'stopped',
    'moved',
    'holding',
    'held',
    'returning',
    'started',
    'start-failed',
    'returned',
    'whole',
    'not-whole',
    ...CAUSES,
  ]),
  cluster: id.clusterId.optional(),
  /** Of `moved` and `returned`: the new master. Of `held`: the nodes that ran although they were to be stopped. Of `whole`: the masters that stay away. */
  nodes: perNode(id.nodeId).optional(),
  ms: id.count.optional(),
  /** The words of a command, a node or the arbiter. */
  detail: z.string().optional(),
})

/** An acknowledged probe. `ms` is how long its client has waited. */
export const probeSchema = z.strictObject({ id: id.hash, height: id.count, at: time, ms: id.count })

const eventSchema = z.strictObject({
  seq: id.count,
  at: time.pipe(id.unixMs),
  event: z.looseObject({ event: z.string(), who: z.string(), why: z.string() }),
  previous: id.hash,
  hash: id.hash,
})

export const eventsSchema = listOf(eventSchema, { max: EVENTS_MAX })

/** The text of a proof file (API22). Null: there is none. */
const proof = z.string().nullable()

const recordSchema = z.strictObject({
  cluster: id.clusterId,
  probes: listOf(probeSchema, { min: 1 }),
  /** The last probe, if it had no answer when the drill ended. */
  unanswered: probeSchema.pick({ at: true, ms: true }).nullable(),
  /** Null: there is no event log, or it could not be read. */
  events: eventsSchema.nullable(),
  /** Of the first probe, the last one on the standby and the last one of all; and of their record in the end. */
  proofs: z.strictObject({ before: z.string(), away: proof, after: proof, record: proof }),
})

export const evidenceSchema = z.strictObject({
  plan: planSchema,
  key: id.publicKey,
  /** Of the members that have admitted the key. */
  keyProof: z.string(),
  steps: listOf(stepSchema, { min: 1 }),
  /** In the order of `plan.parts`. */
  records: perCluster(recordSchema),
  /** What each node says of one height. Null: no answer. */
  results: z.strictObject({
    height: id.count,
    nodes: perNode(z.strictObject({ node: id.nodeId, version: z.string().nullable(), result: id.hash.nullable() })),
  }),
})

export type Plan = z.infer<typeof planSchema>
export type Part = Plan['parts'][number]
export type Step = z.infer<typeof stepSchema>
export type Cause = Omit<Step, 'at'> & { readonly kind: (typeof CAUSES)[number] }
export type Probe = z.infer<typeof probeSchema>
export type ClusterRecord = z.infer<typeof recordSchema>
export type Evidence = z.infer<typeof evidenceSchema>

export function isCause(step: Step): step is Step & Cause {
  return (CAUSES as readonly string[]).includes(step.kind)
}

export function stepOfKind(steps: readonly Step[], kind: Step['kind']): Step | undefined {
  return steps.find((step) => step.kind === kind)
}
