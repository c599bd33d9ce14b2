/** All routes except the submission of transactions (`submit-handler.ts`). Slow work runs in the slices of `client-turns.ts`. */

import type { Steps } from '@baton/shared/core/steps'
import { BatonError } from '@baton/shared/errors'
import { httpDisagreement } from '@baton/shared/protocol/http'
import { type Context, Hono } from 'hono'
import { serveConsole } from '../console/serve.ts'
import { type Answer, type ApiReports, answerError, answerJson, masterHeaders } from './answer.ts'
import type { ApiPorts } from './api-ports.ts'
import { ClientTurns, sourceOf } from './client-turns.ts'
import { LEDGER_ROUTES, ledgerRoutes } from './ledger-routes.ts'
import type { NodeService } from './node-service.ts'
import { OpenRequests } from './open-requests.ts'
import { type NodeRequest, OPERATOR_ROUTES, operatorRoutes } from './operator-routes.ts'

export const ROUTES = [
  'POST /v1/transactions',
  'POST /v1/transactions/batch',
  ...LEDGER_ROUTES,
  'GET /v1/masters',
  'GET /v1/status',
  'GET /v1/overview',
  'GET /v1/genesis',
  'GET /console/',
  'GET /health',
  'GET /master',
  'GET /standby',
  'GET /metrics',
  ...OPERATOR_ROUTES,
] as const

type RoutePorts = ApiReports & Partial<Pick<ApiPorts, 'turns' | 'open'>>

export function createRoutes(service: NodeService, ports: RoutePorts): Hono<NodeRequest> {
  const { turns = new ClientTurns(), open = new OpenRequests(), report, refused } = ports
  const app = new Hono<NodeRequest>()

  async function read(context: Context<NodeRequest>, steps: Steps<Answer>): Promise<Response> {
    open.checkRoom()
    return reply(await turns.run(sourceOf(context.env.incoming), steps))
  }

  ledgerRoutes(app, service, read)
  app.get('/v1/masters', () => reply(answerJson(200, service.masters(), masterHeaders(service.master()))))
  app.get('/v1/status', () => reply(answerJson(200, service.status(), masterHeaders(service.master()))))
  app.get('/v1/overview', () => reply(answerJson(200, service.overview())))
  app.get('/v1/genesis', () => reply(answerJson(200, service.genesis())))
  app.get('/health', () => {
    const health = service.health()
    return reply(answerJson(health.healthy ? 200 : 503, health))
  })
  app.get('/master', () => reply(roleAnswer(service, service.isMaster())))
  app.get('/standby', () => reply(roleAnswer(service, service.isStandby())))
  app.get('/metrics', async () => {
    const body = await service.metrics()
    return reply({ status: 200, body, headers: { 'content-type': 'text/plain; version=0.0.4; charset=utf-8' } })
  })

  operatorRoutes(app, service, refused)

  const page = serveConsole('node')
  app.use('/', page).use('/console/*', page)

  app.notFound((context) => {
    const { method, path } = context.req
    const version = httpDisagreement(path, 'this node')
    if (version !== null) {
      const remedy = 'upgrade the older program: `baton --version` shows the version'
      return reply(answerError(new BatonError('PROTOCOL_VERSION', version, { remedy }), `${method} ${path}`, report))
    }
    const error = new BatonError('NOT_FOUND', `this node has no route ${method} ${path}`, {
      remedy: `choose from: ${ROUTES.join(', ')}`,
    })
    return reply(answerError(error, `${method} ${path}`, report))
  })
  app.onError((error, context) => reply(answerError(error, `${context.req.method} ${context.req.path}`, report)))
  return app
}

function roleAnswer(service: NodeService, holds: boolean): Answer {
  const { node, role } = service.status()
  return answerJson(holds ? 200 : 503, { node, role }, masterHeaders(service.master()))
}

function reply({ status, body, headers }: Answer): Response {
  return new Response(body, { status, headers })
}
