import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { ROUTES } from '../../../node-runtime/src/api/route-table.ts'
import { createRoutes } from '../../../node-runtime/src/api/routes.ts'
import { times } from '../../checks/long.ts'
import { seedOr } from '../../checks/seed.ts'
import { mutateBytes, mutateText, mutateTree, mutations } from '../../support/spoiling/mutations.ts'
import { requestBytes as bytesOf, exchange as exchangeAt, statusOf } from './raw-requests.ts'
import { bodyOf, realNode, type Sample } from './real-node.ts'
import { startApi } from './start-api.ts'

const { api, host, mempool, reported, service, SAMPLES } = await realNode()

test('[API2] every route has a sample here', () => {
  const posted = Object.keys(ROUTES).filter((route) => route.startsWith('POST '))
  const read = createRoutes({} as never).routes.filter(({ method }) => method !== 'ALL')
  const routes = [...posted, ...read.map(({ method, path }) => `${method} ${path}`)]
  expect(new Set(routes)).toEqual(new Set(Object.keys(SAMPLES)))
})

const exchange = (request: Uint8Array, port = api.address.port) => exchangeAt(request, port)

function requestBytes(method: string, path: string, { type }: Sample, body: Uint8Array | undefined): Uint8Array {
  return bytesOf({ method, path, type, body })
}

function judged(answer: string, what: string): number {
  // Anything after a request on its connection may have been answered before it.
  expect(reported, what).toEqual([])
  return statusOf(answer, what)
}

test.each(Object.keys(SAMPLES))(
  '[API2, API3] %s: a corrupted request is answered with a code and changes nothing',
  async (route) => {
    const [method] = route.split(' ') as [string]
    for (const sample of SAMPLES[route]!) {
      const sound = await exchange(requestBytes(method, sample.path, sample, bodyOf(sample)))
      expect(judged(sound, route), sound).toBeOneOf([200, 503])
      const before = host.disk.tip
      const spoilt = fc.constantFrom('tree', 'body', 'path', 'method')
      const property = fc.property(spoilt, mutations, async (part, changes) => {
        let [verb, { path }, body] = [method, sample, bodyOf(sample)]
        if (part === 'tree' && sample.type === 'application/json') {
          body = Buffer.from(JSON.stringify(mutateTree(sample.body, changes)) ?? '')
        }
        if (part === 'body' && body !== undefined) body = mutateBytes(body, changes)
        if (part === 'path')
          path = `/${encodeURI(mutateText(path, changes).replace(/[\s\ud800-\udfff]/g, '')).slice(1)}`
        if (part === 'method') verb = ['GET', 'POST', 'PUT', 'HEAD', 'DELETE', 'OPTIONS', 'BREW'][changes[0]!.at % 7]!
        judged(await exchange(requestBytes(verb, path, sample, body)), `${verb} ${path} ${part}`)
        // None of this is valid, except for one transaction that was executed long ago.
        expect(mempool.size).toBe(0)
        expect(host.disk.tip).toBe(before)
      })
      await fc.assert(property, { seed: seedOr(1), numRuns: times(400, 25) })
    }
  },
)

/** Empty lines before a request are skipped. */
const isSaid = (noise: Uint8Array) => noise.some((byte) => byte !== 10 && byte !== 13)

test('[API2] bytes that are not an HTTP request are refused with a code', async () => {
  const property = fc.property(fc.uint8Array({ minLength: 1, maxLength: 300 }).filter(isSaid), async (noise) => {
    expect(judged(await exchange(Uint8Array.of(...noise, 13, 10, 13, 10)), 'noise')).toBeGreaterThanOrEqual(400)
  })
  await fc.assert(property, { seed: seedOr(1), numRuns: times(1_000, 40) })
  const huge = `GET /health HTTP/1.1\r\nhost: x\r\nx: ${'y'.repeat(20_000)}\r\n\r\n`
  expect(judged(await exchange(Buffer.from(huge)), 'huge headers')).toBe(431)
})

test('[API2, API8] a request with corrupted bytes, or whose headers or body do not arrive in time, is refused with a code', async () => {
  const report = (error: unknown) => reported.push(error)
  const listen = { host: '127.0.0.1', port: 0 }
  const refused = () => {}
  const impatient = await startApi(service, { listen, report, refused, requestMs: 250, headersMs: 250 })
  const { port } = impatient.address
  const begun = ['host:', 'host: x\r\ncontent-length: 9\r\n\r\nabc'].map(
    (rest) => `POST /v1/transactions HTTP/1.1\r\n${rest}`,
  )
  for (const beginning of begun) expect(judged(await exchange(Buffer.from(beginning), port), 'a slow one')).toBe(408)
  const samples = Object.entries(SAMPLES).flatMap(([route, all]) =>
    all.map((sample) => [route.split(' ')[0]!, sample] as const),
  )
  const property = fc.property(fc.constantFrom(...samples), mutations, async ([method, sample], changes) => {
    const request = mutateBytes(requestBytes(method, sample.path, sample, bodyOf(sample)), changes)
    if (isSaid(request)) judged(await exchange(request, port), Buffer.from(request).toString('latin1'))
  })
  await fc.assert(property, { seed: seedOr(1), numRuns: times(300, 15) })
  expect((await fetch(`http://127.0.0.1:${port}/health`)).status).toBe(200)
  await impatient.stop(0)
}, 120_000)
