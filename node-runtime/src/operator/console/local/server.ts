/** The server of `baton console` and of the demo, on loopback. It passes on only what the page needs. */
import { randomBytes } from 'node:crypto'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { BatonError } from '@baton/shared/base/errors'
import { parseJson } from '@baton/shared/base/json-text'
import { LIMITS } from '@baton/shared/base/limits'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { getRequestListener } from '@hono/node-server'
import { type Context, Hono } from 'hono'
import * as z from 'zod'
import { answerError, type ReportError } from '../../../api/answer.ts'
import { listen } from '../../../api/listen.ts'
import type { NodeRequest } from '../../../api/operator-routes.ts'
import { readBody } from '../../../api/read-body.ts'
import { serveConsole } from '../../../api/serve-console.ts'
import { STALE_HEADER } from '../../../api/stale.ts'
import { CONSOLE_OPERATIONS, DEMO_FAULTS, type DemoFault, type LocalOverview } from '../protocol.ts'
import { ownPageOnly, withKey } from './guard.ts'
import type { Sources } from './sources.ts'

export interface LocalConsoleOptions {
  /** 0: any free one. */
  readonly port: number
  readonly sources: Sources
  /** Proofs are checked from it. Null: from that of a node. */
  readonly genesis: Genesis | null
  readonly steer?: (fault: DemoFault, cluster: string) => Promise<unknown>
  readonly report: ReportError
}

export interface LocalConsole {
  /** With the key, so it is a secret. */
  readonly url: string
  stop(): Promise<void>
}

const NETWORK = '/v1/networks/:network{[a-z0-9-]+}'
const CLUSTER = `${NETWORK}/clusters/:cluster{[a-z0-9-]+}`
const OF_NODES = [
  'genesis',
  'masters',
  'members',
  'members/proofs',
  'query',
  'transactions',
  'transactions/:id',
  'blocks/:height',
  'blocks/:height/header',
]

const faultSchema = z.object({ fault: z.enum(DEMO_FAULTS), cluster: z.string() })
/** The arbiter checks the rest. */
const operationSchema = z.looseObject({ against: z.int() })

/** @throws BatonError PORT_TAKEN */
export async function startLocalConsole(options: LocalConsoleOptions): Promise<LocalConsole> {
  const key = randomBytes(18).toString('base64url')
  const server = createServer(getRequestListener(routes(options, key).fetch, { overrideGlobalObjects: false }))
  server.maxConnections = LIMITS.apiConnections
  await listen(server, { host: '127.0.0.1', port: options.port }, '--port')
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/console/#key=${key}`,
    async stop() {
      server.close()
      server.closeAllConnections()
      await options.sources.close()
    },
  }
}

function routes({ sources, genesis, steer, report }: LocalConsoleOptions, key: string): Hono<NodeRequest> {
  const app = new Hono<NodeRequest>()
  app.use(ownPageOnly, serveConsole('local'), withKey(key))
  app.get('/v1/overview', async () => {
    const answer = json({
      ...(await sources.look()),
      operators: sources.operators,
      demo: steer !== undefined,
    } satisfies LocalOverview)
    if (sources.stale !== null) answer.headers.set(STALE_HEADER, sources.stale)
    return answer
  })
  if (genesis !== null) app.get('/v1/genesis', () => json(genesis))
  app.get('/v1/availability/:period{hour|day}', async (context) => json(await sources.longestRecord(pathOf(context))))
  for (const path of OF_NODES) app.get(`/v1/${path}`, async (context) => json(await sources.read(pathOf(context))))
  for (const path of [`${NETWORK}/events/newest`, `${CLUSTER}/events/newest`, `${CLUSTER}/switches`]) {
    app.get(path, async (context) => json(await sources.ask(context.req.param('cluster') ?? null, pathOf(context))))
  }
  for (const operation of CONSOLE_OPERATIONS) {
    app.post(`${CLUSTER}/acts/${operation}`, async (context) => {
      return json(
        await sources.ask(context.req.param('cluster'), pathOf(context), {
          body: await bodyOf(context, operationSchema),
        }),
      )
    })
  }
  if (steer !== undefined) {
    app.post('/v1/demo', async (context) => {
      const { fault, cluster } = await bodyOf(context, faultSchema)
      await steer(fault, cluster)
      return json({ ok: true })
    })
  }
  app.notFound(({ req }) => {
    throw new BatonError('NOT_FOUND', `the console has no route ${req.method} ${req.path}`)
  })
  app.onError((error, { req }) => {
    const { body, ...answer } = answerError(error, `${req.method} ${req.path}`, report)
    return new Response(body, answer)
  })
  return app
}

function pathOf({ req }: Context<NodeRequest>): string {
  const { pathname, search } = new URL(req.url)
  return `${pathname}${search}`
}

async function bodyOf<Body>({ env }: Context<NodeRequest>, schema: z.ZodType<Body>): Promise<Body> {
  const bytes = await readBody(env.incoming, LIMITS.controlBodyBytes, () => undefined)
  const body = parseJson(schema, Buffer.from(bytes).toString(), 'BAD_REQUEST', 'the body')
  if (!body.ok) throw new BatonError(body.code, body.why)
  return body.value
}

function json(value: unknown): Response {
  return Response.json(value, { headers: { 'cache-control': 'no-store', 'x-content-type-options': 'nosniff' } })
}
