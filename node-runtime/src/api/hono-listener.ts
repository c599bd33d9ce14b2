/** Passes requests of `node:http` to the routes. It is loaded at the first one that needs it: Hono and the web classes take 14 MB. */
import type { RequestListener } from 'node:http'
import { BatonError } from '@baton/shared/base/errors'
import { getRequestListener, RequestError } from '@hono/node-server'
import { answerError, type ReportError, reply } from './answer.ts'
import type { ApiPorts } from './api-ports.ts'
import { createRoutes } from './routes.ts'

export function honoListener(ports: ApiPorts): RequestListener {
  return getRequestListener(createRoutes(ports).fetch, {
    overrideGlobalObjects: false,
    // HTTP/1.0 clients send no host name, and no route needs it.
    hostname: 'node',
    errorHandler: (error) => unreadable(error, ports.report),
  })
}

/** API2: the request line or the `host` header does not form a URL, so no route can handle the request. */
function unreadable(error: unknown, report: ReportError): Response {
  const coded = error instanceof RequestError ? new BatonError('BAD_REQUEST', error.message) : error
  return reply(answerError(coded, 'a request', report))
}
