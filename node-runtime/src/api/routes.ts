/** All routes except the submission of transactions (`submit-handler.ts`). Slow work runs in the slices of `time-slices.ts`. */

import { BatonError } from '@baton/shared/base/errors'
import { parseJson } from '@baton/shared/base/json-text'
import { httpDisagreement } from '@baton/shared/wire/http'
import { Hono } from 'hono'
import { type Answer, answerError, answerJson, reply } from './answer.ts'
import type { ApiPorts } from './api-ports.ts'
import { ledgerRoutes } from './ledger-routes.ts'
import { STATE_PATHS } from './main-thread.ts'
import { bodyOf, type NodeRequest, operatorRoutes } from './operator-routes.ts'
import { PROBES } from './probes.ts'
import { noticeBody, ROUTES } from './route-table.ts'
import { serveConsole } from './serve-console.ts'
import { sourceOf } from './time-slices.ts'

export function createRoutes(ports: ApiPorts): Hono<NodeRequest> {
  const { mainThread, report } = ports
  const app = new Hono<NodeRequest>()

  ledgerRoutes(app, ports)
  for (const path of STATE_PATHS) {
    app.get(path, async ({ env }) => reply(await mainThread.state(sourceOf(env.incoming), path)))
  }
  for (const [name, probe] of PROBES) {
    const [method, path] = name.split(' ') as [string, string]
    app.on(method, path, async ({ env }) => reply(await probe(ports, env.incoming)))
  }
  app.post('/v1/notices', async ({ env }) => {
    const body = parseJson(noticeBody, await bodyOf(env.incoming, ports.refused), 'BAD_REQUEST', 'the body')
    if (!body.ok) throw new BatonError(body.code, body.why)
    return reply(answerJson(200, { added: await mainThread.takeNotice(sourceOf(env.incoming), body.value.statement) }))
  })
  operatorRoutes(app, ports)

  let document: Promise<Answer> | undefined
  app.get('/openapi.json', async () => {
    document ??= import('./openapi/document.ts').then(({ openApiDocument }) => answerJson(200, openApiDocument()))
    return reply(await document)
  })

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
      remedy: `choose from: ${Object.keys(ROUTES).join(', ')}`,
    })
    return reply(answerError(error, `${method} ${path}`, report))
  })
  app.onError((error, context) => reply(answerError(error, `${context.req.method} ${context.req.path}`, report)))
  return app
}
