/** The network: its genesis, its masters and its events. */

import { toUtf8 } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { genesisSchema } from '@baton/shared/formats/genesis/schema'
import { splitAnswerSchema } from '@baton/shared/wire/split-schema'
import { createRoute, type OpenAPIHono, z } from '@hono/zod-openapi'
import { asJson } from './as-json.ts'
import { type AppContext, answered, checkNetwork, directoryOf } from './context.ts'
import { memberAccess, type OperatorContext, operatorAccess } from './operator-access.ts'
import { json, pageOf } from './responses.ts'
import { errorSchema, eventsQuery, eventsSchema, mastersSchema, networkPath } from './schemas.ts'

const network = createRoute({
  method: 'get',
  path: '/v1/networks/{network}',
  operationId: 'getGenesis',
  summary: 'The genesis document',
  request: { params: networkPath },
  responses: {
    200: json('Genesis', z.object(genesisSchema.shape).openapi('Genesis')),
    default: json('Error', errorSchema),
  },
})

const masters = createRoute({
  method: 'get',
  path: '/v1/networks/{network}/masters',
  operationId: 'getMasters',
  summary: 'The signed master table',
  description:
    'For cheap polling, send the ETag of the last answer in If-None-Match: the answer is 304 while nothing has changed.',
  request: { params: networkPath, headers: z.object({ 'if-none-match': z.string().optional() }) },
  responses: {
    200: json('Master table', mastersSchema),
    304: { description: 'Unchanged since the answer with that ETag.' },
    default: json('Error', errorSchema),
  },
})

const split = createRoute({
  method: 'get',
  path: '/v1/networks/{network}/split',
  operationId: 'getSplit',
  summary: 'Whether the network is split, and what that means for the chain',
  description: 'For nodes that miss their peers. The answer is at most a second old.',
  security: [{ operator: [] }],
  middleware: [memberAccess] as const,
  request: { params: networkPath },
  responses: {
    200: json('The split, or null', z.object(splitAnswerSchema.shape).openapi('Split')),
    default: json('Error', errorSchema),
  },
})

const events = createRoute({
  method: 'get',
  path: '/v1/networks/{network}/events',
  operationId: 'getNetworkEvents',
  summary: 'Hash-chained events of the network, oldest first. For operators of any cluster.',
  security: [{ operator: [] }],
  middleware: [operatorAccess('viewer')] as const,
  request: { params: networkPath, query: eventsQuery },
  responses: { 200: json('A page of events', eventsSchema), default: json('Error', errorSchema) },
})

export function networkRoutes(app: OpenAPIHono<AppContext>): void {
  app.openapi(network, (context) => {
    checkNetwork(context, context.req.valid('param').network)
    return context.json(asJson(context.var.config.genesis), 200)
  })
  app.openapi(masters, async (context) => {
    const {
      version,
      table,
      masters: listed,
      former,
      running = null,
    } = answered(await directoryOf(context, context.req.valid('param').network).table())
    const body = { version, table, masters: [...listed], ...(former.length > 0 && { former: [...former] }), running }
    // Covers the whole answer, because an address can change without a new version of the signed table.
    const etag = `"${sha256(toUtf8(JSON.stringify(body)))}"`
    context.header('etag', etag)
    context.header('cache-control', 'no-cache')
    const known = context.req.valid('header')['if-none-match']?.split(',') ?? []
    if (known.some((tag) => tag.trim().replace(/^W\//, '') === etag)) return context.body(null, 304)
    return context.json(body, 200)
  })
  app.openapi(split, async (context) => {
    const seen = answered(await directoryOf(context, context.req.valid('param').network).split())
    context.header('cache-control', 'no-store')
    return context.json(asJson({ split: seen }), 200)
  })
  const operators = app as unknown as OpenAPIHono<OperatorContext>
  operators.openapi(events, async (context) => {
    const directory = directoryOf(context, context.req.valid('param').network)
    const { after, limit } = context.req.valid('query')
    return context.json(pageOf(answered(await directory.events(after, limit)), limit), 200)
  })
}
