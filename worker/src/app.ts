/** The HTTP API of the control plane. Every error has a code, and a remedy where one is known. */

import { BatonError } from '@baton/shared/base/errors'
import { explainIssues } from '@baton/shared/base/json-text'
import { limitInException, outageInException } from '@baton/shared/base/platform-limit'
import { forGenerators } from '@baton/shared/wire/generated-clients'
import { httpDisagreement } from '@baton/shared/wire/http'
import { OpenAPIHono } from '@hono/zod-openapi'
import { HTTPException } from 'hono/http-exception'
import { answerOf, errorAnswer } from './error-answer.ts'
import { clusterRoutes } from './routes/cluster.ts'
import { serveConsole } from './routes/console.ts'
import { type AppContext, learnNewcomer, requireConfig } from './routes/context.ts'
import { healthRoute } from './routes/health.ts'
import { historyRoutes } from './routes/history.ts'
import { identityRoutes } from './routes/identity.ts'
import { insightRoutes } from './routes/insight.ts'
import { limitBody } from './routes/limit-body.ts'
import { networkRoutes } from './routes/network.ts'
import { operationRoutes } from './routes/operations.ts'
import { overviewRoutes } from './routes/overview.ts'
import { requestRoutes } from './routes/requests.ts'
import { sessionRoute } from './routes/session.ts'

export function createApp(): OpenAPIHono<AppContext> {
  const app = new OpenAPIHono<AppContext>({
    defaultHook: (result) => (result.success ? undefined : errorAnswer('BAD_REQUEST', explainIssues(result.error))),
  })
  app.onError((error) => {
    if (error instanceof BatonError) return answerOf(error)
    if (error instanceof HTTPException) return errorAnswer('BAD_REQUEST', error.message)
    const ofPlatform = limitInException(error) ?? outageInException(error)
    if (ofPlatform !== null) return answerOf(ofPlatform)
    console.error('request failed', error)
    return errorAnswer('INTERNAL', 'the request failed because of an internal error: see the log of the Worker')
  })
  app.notFound(({ req: { method, path } }) => {
    const version = httpDisagreement(path, 'the control plane')
    if (version !== null) return errorAnswer('PROTOCOL_VERSION', version)
    return errorAnswer('NOT_FOUND', `no route ${method} ${path}`)
  })
  healthRoute(app)
  app.use(requireConfig)
  app.use('/v1/networks/:network/clusters/:cluster/*', learnNewcomer)
  app.use(limitBody)
  app.use(serveConsole)
  networkRoutes(app)
  clusterRoutes(app)
  requestRoutes(app)
  identityRoutes(app)
  sessionRoute(app)
  operationRoutes(app)
  insightRoutes(app)
  historyRoutes(app)
  overviewRoutes(app)
  app.openAPIRegistry.registerComponent('securitySchemes', 'operator', { type: 'http', scheme: 'bearer' })
  const info = { title: 'Baton control plane', version: '1', license: { name: 'Apache-2.0', identifier: 'Apache-2.0' } }
  app.get('/openapi.json', (context) =>
    context.json(forGenerators(app.getOpenAPI31Document({ openapi: '3.1.0', info }))),
  )
  return app
}
