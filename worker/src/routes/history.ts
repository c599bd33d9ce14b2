/** The event logs from their end, and the switches in them. */

import { LIMITS } from '@baton/shared/base/limits'
import { SWITCH_EVENTS, switchesIn } from '@baton/shared/insight/switches'
import { createRoute, type OpenAPIHono } from '@hono/zod-openapi'
import { asJson } from './as-json.ts'
import { type AppContext, answered, authorityOf, directoryOf } from './context.ts'
import { type OperatorContext, operatorAccess } from './operator-access.ts'
import { json } from './responses.ts'
import {
  beforeQuery,
  clusterPath,
  errorSchema,
  foundEventsSchema,
  networkPath,
  searchQuery,
  switchesSchema,
} from './schemas.ts'

const ofCluster = createRoute({
  method: 'get',
  path: '/v1/networks/{network}/clusters/{cluster}/events/newest',
  operationId: 'searchClusterEvents',
  summary: 'Events of a cluster, newest first, by kind and time',
  security: [{ operator: [] }],
  middleware: [operatorAccess('viewer')] as const,
  request: { params: clusterPath, query: searchQuery },
  responses: { 200: json('A page of events', foundEventsSchema), default: json('Error', errorSchema) },
})

const ofNetwork = createRoute({
  ...ofCluster,
  path: '/v1/networks/{network}/events/newest',
  operationId: 'searchNetworkEvents',
  summary: 'Events of the network, newest first, by kind and time. For operators of any cluster.',
  request: { params: networkPath, query: searchQuery },
})

const switches = createRoute({
  ...ofCluster,
  path: '/v1/networks/{network}/clusters/{cluster}/switches',
  operationId: 'getSwitches',
  summary: 'Changes of master, newest first, with cause, reason and the length of the outage',
  request: { params: clusterPath, query: beforeQuery },
  responses: { 200: json('A page of switches', switchesSchema), default: json('Error', errorSchema) },
})

export function historyRoutes(app: OpenAPIHono<AppContext>): void {
  const operators = app as unknown as OpenAPIHono<OperatorContext>
  operators.openapi(ofCluster, async (context) => {
    const { cluster, authority } = authorityOf(context, context.req.valid('param'))
    return context.json(asJson(answered(await authority.searchEvents(cluster, context.req.valid('query')))), 200)
  })
  operators.openapi(ofNetwork, async (context) => {
    const directory = directoryOf(context, context.req.valid('param').network)
    return context.json(asJson(answered(await directory.searchEvents(context.req.valid('query')))), 200)
  })
  operators.openapi(switches, async (context) => {
    const { cluster, authority } = authorityOf(context, context.req.valid('param'))
    const search = { ...context.req.valid('query'), after: 0, kind: SWITCH_EVENTS, limit: LIMITS.eventsPerPage }
    const { events, previous } = answered(await authority.searchEvents(cluster, search))
    const found = [...switchesIn(events)]
    if (previous === null || found.length < 2) return context.json({ switches: found, previous }, 200)
    // The events that led to the oldest switch are on the next page, so that page has it.
    return context.json({ switches: found.slice(0, -1), previous: found.at(-2)!.seq }, 200)
  })
}
