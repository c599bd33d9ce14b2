/** The registry and the event log of one cluster. */

import { createRoute, type OpenAPIHono, z } from '@hono/zod-openapi'
import { asJson } from './as-json.ts'
import { type AppContext, answered, authorityOf } from './context.ts'
import { callOf, memberAccess, type OperatorContext, operatorAccess } from './operator-access.ts'
import { json, pageBefore, pageOf } from './responses.ts'
import { clusterPath, errorSchema, eventsSchema, followQuery, statusSchema } from './schemas.ts'

const status = createRoute({
  method: 'get',
  path: '/v1/networks/{network}/clusters/{cluster}',
  operationId: 'getRegistry',
  summary: 'The registry of a cluster, and the sessions and last reports of its nodes',
  security: [{ operator: [] }],
  middleware: [memberAccess] as const,
  request: { params: clusterPath },
  responses: { 200: json('Status', statusSchema), default: json('Error', errorSchema) },
})

const health = createRoute({
  method: 'get',
  path: '/v1/networks/{network}/clusters/{cluster}/health',
  operationId: 'getRegistryHealth',
  summary: 'Whether the registry of a cluster answers, with which version and key, and the number of its policy',
  request: { params: clusterPath },
  responses: {
    200: json('It answers', statusSchema.pick({ running: true }).extend({ policy: z.int() }).openapi('RegistryHealth')),
    default: json('Error', errorSchema),
  },
})

const events = createRoute({
  method: 'get',
  path: '/v1/networks/{network}/clusters/{cluster}/events',
  operationId: 'getClusterEvents',
  summary: 'Hash-chained events of a cluster, oldest first. With `wait`, an empty page waits for the next event.',
  security: [{ operator: [] }],
  middleware: [operatorAccess('viewer')] as const,
  request: { params: clusterPath, query: followQuery },
  responses: { 200: json('A page of events', eventsSchema), default: json('Error', errorSchema) },
})

export function clusterRoutes(app: OpenAPIHono<AppContext>): void {
  app.openapi(status, async (context) => {
    const { cluster, authority } = authorityOf(context, context.req.valid('param'))
    return context.json(asJson({ running: null, ...answered(await authority.status(cluster)) }), 200)
  })
  app.openapi(health, async (context) => {
    const { cluster, authority } = authorityOf(context, context.req.valid('param'))
    const { running = null, state } = answered(await authority.status(cluster))
    return context.json({ running, policy: state?.policy ?? 0 }, 200)
  })
  const operators = app as unknown as OpenAPIHono<OperatorContext>
  operators.openapi(events, async (context) => {
    const { cluster, authority } = authorityOf(context, context.req.valid('param'))
    const { after, before, limit, wait } = context.req.valid('query')
    const query = { after, before, limit, waitMs: wait * 1_000 }
    const page = answered(await authority.events(cluster, query, callOf(context, context.var.operator)))
    return context.json(before === undefined ? pageOf(page, limit) : pageBefore(page), 200)
  })
}
