/** HTTP schemas of the control plane. The OpenAPI document is generated from them. */

import * as id from '@baton/shared/base/id-schemas'
import { NAME_PATTERN } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { votingSchema } from '@baton/shared/insight/voting-schema'
import { engineReportSchema, registryViewSchema } from '@baton/shared/wire/control-schemas'
import { splitSchema } from '@baton/shared/wire/split-schema'
import { z } from '@hono/zod-openapi'

export const networkPath = z.object({ network: z.string().openapi({ example: 'receivables' }) })
export const clusterPath = networkPath.extend({ cluster: z.string().openapi({ example: 'c1' }) })

export const errorSchema = z
  .object({
    error: z.string().openapi({ example: 'STALE_VERSION' }),
    message: z.string(),
    remedy: z.string().optional(),
    details: z.record(z.string(), z.unknown()).optional(),
  })
  .openapi('Error')

export const registrySchema = z.object(registryViewSchema.shape).openapi('Registry')

export const refusalSchema = errorSchema
  .extend({
    retryAfterMs: z
      .int()
      .nullable()
      .openapi({ description: 'Retry after this time. Null: retry only after a change.' }),
    state: registrySchema.nullable(),
  })
  .openapi('Refusal')

/** A signed claim or reshape, and the certificate of the node that signed it. Both are compact JWS. */
export const requestBody = z
  .object({
    statement: id.jws,
    certificate: id.jws,
    nonce: z.int().nonnegative().optional().openapi({ description: 'Asks for the field `signed` in the answer.' }),
  })
  .openapi('SignedRequest')

export const signedAnswer = {
  signed: z.string().optional().openapi({
    description: 'The decision of the registry with the statement and the nonce, signed by the authority.',
  }),
}

const running = z.object({ version: z.string(), authorityKey: z.string() }).nullable().openapi({
  description: 'What the Durable Object that has answered runs. Null: it does not say.',
})

export const statusSchema = z
  .object({
    cluster: z.string(),
    state: registrySchema.nullable().openapi({ description: 'Null until the founder has registered.' }),
    awaited: z
      .array(z.string())
      .optional()
      .openapi({ description: 'The nodes that a founding or a restore waits for.' }),
    nextGeneration: z.int().optional().openapi({ description: 'While the registry is frozen or being restored.' }),
    heard: z.array(
      z.object({
        node: z.string(),
        site: z.string(),
        session: z.enum(['open', 'closed', 'none']),
        reportAgeMs: z.number().nullable(),
      }),
    ),
    running,
  })
  .openapi('ClusterStatus')

const listedMaster = z.object({
  cluster: z.string(),
  generation: z.int(),
  epoch: z.int(),
  node: z.string(),
  recovering: z.boolean(),
  apiAddress: z.string().nullable().openapi({
    description: 'Where clients reach the node, as the node reports it. Not covered by a signature.',
  }),
})

export const mastersSchema = z
  .object({
    version: z.int(),
    table: z.string().openapi({ description: 'The signed master table: a compact JWS.' }),
    masters: z.array(listedMaster),
    former: z.array(listedMaster).optional().openapi({ description: 'The last masters of former members.' }),
    running,
  })
  .openapi('Masters')

function names(most: number, description: string) {
  const list = z.array(z.string().regex(NAME_PATTERN, 'names, separated by commas')).max(most)
  return z
    .string()
    .transform((text) => text.split(','))
    .pipe(list)
    .optional()
    .openapi({ type: 'string', description })
}

function optionalCount(description: string) {
  return z.coerce.number().int().nonnegative().optional().openapi({ description })
}

export const eventsQuery = z.object({
  after: z.coerce.number().int().nonnegative().default(0).openapi({ description: 'Number of the last known event.' }),
  limit: z.coerce.number().int().positive().max(LIMITS.eventsPerPage).default(LIMITS.eventsPerPage),
})

export const beforeQuery = z.object({ before: optionalCount('`previous` of the page before.') })

export const searchQuery = eventsQuery.extend({
  ...beforeQuery.shape,
  kind: names(LIMITS.eventKinds, 'Only events of these kinds, separated by commas.'),
  since: optionalCount('Only events from this time on, in ms since 1970.'),
  until: optionalCount('Only events up to this time.'),
})

export const followQuery = eventsQuery.extend({
  before: z.coerce
    .number()
    .int()
    .positive()
    .optional()
    .openapi({ description: 'Return the last events before this number, and ignore `after` and `wait`.' }),
  wait: z.coerce
    .number()
    .int()
    .nonnegative()
    .max(LIMITS.eventWaitMs / 1_000)
    .default(0)
    .openapi({ description: 'Seconds to wait for an event when there is none after `after`.' }),
})

export const explanationSchema = z
  .object({
    cluster: z.string(),
    couldFailOver: z.boolean().openapi({ description: 'Whether a standby could take over if the master failed now.' }),
    to: z.string().nullable(),
    rivals: z
      .array(z.string())
      .optional()
      .openapi({ description: 'The standbys without a link to `to`. The first claim wins.' }),
    lines: z.array(z.string()).openapi({ description: 'Explanation for operators, most urgent first.' }),
    candidates: z.array(z.object({ node: z.string(), inSyncSet: z.boolean(), missing: z.array(z.string()) })),
    switchover: z.object({ to: z.string().nullable(), why: z.string().nullable() }),
    masterHeardMs: z.number().nullable(),
    shortLogs: z.array(z.string()).optional().openapi({ description: 'The nodes that report an incomplete log.' }),
    hasStaleMaster: z.literal(true).optional().openapi({ description: 'The master waits because its disk is stale.' }),
    listenedMs: z
      .number()
      .openapi({ description: 'Time since the start of the authority. It has heard nothing earlier.' }),
    alerts: z.array(z.object({ code: z.string(), why: z.string() })),
    engines: z
      .array(engineReportSchema.extend({ node: z.string() }))
      .optional()
      .openapi({ description: 'What the connected nodes report of their foreign engines.' }),
    voting: votingSchema.optional(),
  })
  .openapi('Explanation')

export const operationAnswerSchema = z
  .object({
    ok: z.literal(true),
    dryRun: z.boolean(),
    state: registrySchema.nullable(),
    events: z.array(z.unknown()).openapi({ description: 'The events that were recorded, or would be in a dry run.' }),
  })
  .openapi('Done')

export const eventsSchema = z
  .object({
    events: z.array(
      z.object({
        seq: z.int(),
        at: z.int().openapi({ description: 'Wall-clock time of the authority, ms since 1970.' }),
        event: z.unknown(),
        previous: z.string(),
        hash: z.string().openapi({ description: 'SHA-256 over canonical CBOR of [previous, seq, at, event].' }),
      }),
    ),
    next: z.int().nullable().openapi({ description: 'Value of `after` for the next page; null at the end.' }),
    previous: z.int().nullable().optional().openapi({
      description: 'Only with `before`: its value for the page before this one; null at the start.',
    }),
  })
  .openapi('Events')

const previous = z
  .int()
  .nullable()
  .openapi({ description: '`before` of the next page; null at the end. A page may be empty before the end.' })

export const foundEventsSchema = z.object({ events: eventsSchema.shape.events, previous }).openapi('FoundEvents')

export const switchesSchema = z
  .object({
    switches: z.array(
      z.object({
        seq: z.int(),
        at: z.int(),
        epoch: z.int().nullable(),
        from: z.string().nullable(),
        to: z.string(),
        cause: z.enum([
          'founded',
          'refused',
          'silence',
          'resigned',
          'own',
          'ordered',
          'planned',
          'split',
          'lost',
          'restart-recovery',
        ]),
        fallback: z.boolean().openapi({ description: 'The recovery ended without some logs.' }),
        by: z.string().nullable(),
        why: z.string(),
        outageMs: z.int().nullable().openapi({ description: 'Time without a master. 0: a handover. Null: not known.' }),
      }),
    ),
    previous,
  })
  .openapi('Switches')

export const overviewSchema = z
  .looseObject({
    network: z.string(),
    at: z.int(),
    chain: z.object({ height: z.int(), lastBlockMsAgo: z.int().nullable(), stands: z.boolean() }).nullable(),
    clusters: z.array(
      z.looseObject({
        cluster: z.string(),
        master: z.object({ node: z.string(), epoch: z.int(), since: z.int().nullable() }).nullable(),
        nodes: z.array(
          z.looseObject({
            node: z.string(),
            site: z.string().nullable(),
            role: z.enum(['master', 'standby', 'ordinary', 'follower']),
            up: z.boolean(),
            links: z.array(z.string()).nullish().openapi({
              description: 'The nodes with which it has a link. Null: it misses none that it needs. Absent: unknown.',
            }),
            height: z.int().nullable(),
            lag: z.int().nullable().openapi({ description: 'Blocks behind the highest node of its cluster.' }),
            obstacles: z.array(z.string()).openapi({ description: 'Why it cannot become master, as codes.' }),
          }),
        ),
      }),
    ),
    controlPlaneSite: z.string().optional().openapi({ description: 'A site, or `outside`. Absent: unknown.' }),
    split: z.union(splitSchema.options).nullable(),
    problems: z
      .array(z.looseObject({ code: z.string(), broken: z.boolean(), subject: z.string() }))
      .openapi({ description: 'The cause first.' }),
    diagnosis: z.object({
      chain: z.enum(['moves', 'stands', 'unknown']),
      cause: z.string().nullable(),
      subject: z.string().nullable(),
      text: z.string(),
      well: z.boolean().optional(),
      problems: z.array(z.looseObject({ code: z.string(), subject: z.string() })).optional(),
      toDo: z.array(z.looseObject({ kind: z.string() })).optional(),
    }),
  })
  .openapi('Overview')

export const lossQuery = z.strictObject({
  sites: names(LIMITS.clusters * LIMITS.nodesPerCluster, 'Lost sites, separated by commas.'),
  nodes: names(LIMITS.clusters * LIMITS.nodesPerCluster, 'Lost nodes, separated by commas.'),
  cut: names(LIMITS.clusters * LIMITS.nodesPerCluster, 'Sites that lose each other, separated by commas.'),
  controlPlane: z.literal('lost').optional(),
})

export const lossSchema = z
  .object({
    clusters: z.array(
      z.object({
        cluster: z.string(),
        outcome: z.enum([
          'unaffected',
          'drops-standby',
          'fails-over',
          'moves',
          'recovers',
          'falls-back',
          'stops',
          'unknown',
        ]),
        master: z.string().nullable(),
        silentMs: z.int().nullable(),
        reasons: z.array(z.string()).openapi({ description: 'Why it stops, as codes.' }),
      }),
    ),
    votes: z.object({ total: z.int(), needed: z.int(), atOnce: z.int(), after: z.int() }),
    chain: z.enum(['continues', 'stalls', 'stops', 'unknown']),
    stallMs: z.int().nullable(),
    side: z.array(z.string()).openapi({ description: 'The sites of the masters that vote in the end.' }),
    needsControlPlaneSite: z
      .literal(true)
      .optional()
      .openapi({ description: 'The answer depends on where the control plane runs, which is unknown.' }),
  })
  .openapi('Loss')
