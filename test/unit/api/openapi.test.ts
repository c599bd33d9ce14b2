/** The OpenAPI document of a node, held against the answers of that node. */
import { OPERATIONS } from '@baton/shared/wire/operations'
import { Validator } from '@seriousme/openapi-schema-validator'
import { Ajv2020 } from 'ajv/dist/2020.js'
import { beforeAll, expect, test } from 'vitest'
import { ROUTES } from '../../../node-runtime/src/api/route-table.ts'
import { bodyOf, realNode, type Sample } from './real-node.ts'

type Content = Readonly<Record<string, { readonly schema: object }>>
interface Operation {
  readonly operationId: string
  readonly security: readonly object[]
  readonly parameters?: readonly { name: string; in: string; required: boolean; schema: Record<string, unknown> }[]
  readonly requestBody?: { readonly content: Content }
  readonly responses: Readonly<Record<string, { readonly content: Content }>>
}
let document: { readonly paths: Record<string, Record<string, Operation>>; readonly components: object }

const { api, service, SAMPLES } = await realNode()
const ajv = new Ajv2020({ strict: false, validateFormats: false })
const urlOf = (path: string) => `http://127.0.0.1:${api.address.port}${path}`

beforeAll(async () => {
  document = (await (await fetch(urlOf('/openapi.json'))).json()) as typeof document
  // Here an object is closed unless the document says that it is open, so that a field which the document lacks fails the test.
  const closed = (_: string, value: { readonly type?: unknown } | null) =>
    value?.type === 'object' ? { additionalProperties: false, ...value } : value
  ajv.addSchema({ components: JSON.parse(JSON.stringify(document.components), closed) }, 'node')
})

function misfit(schema: object, value: unknown): string | null {
  const fits = ajv.compile(JSON.parse(JSON.stringify(schema).replaceAll('"#/', '"node#/')))
  return fits(value) ? null : JSON.stringify(fits.errors)
}

function operationOf(method: string, path: string): Operation {
  const { pathname } = new URL(urlOf(path))
  const fits = (template: string) => new RegExp(`^${template.replace(/\{\w+\}/g, '[^/]+')}$`).test(pathname)
  return (document.paths[pathname] ?? document.paths[Object.keys(document.paths).find(fits)!]!)[method.toLowerCase()]!
}

/** Returns the status. */
async function expectDocumented(method: string, sample: Sample): Promise<number> {
  const headers = { authorization: 'Bearer TOKEN', ...(sample.type && { 'content-type': sample.type }) }
  const answer = await fetch(urlOf(sample.path), { method, headers, body: bodyOf(sample) ?? null })
  const { responses } = operationOf(method, sample.path)
  const { content } = responses[answer.status] ?? responses.default!
  const type = answer.headers.get('content-type')!.split(';')[0]!
  expect(Object.keys(content)).toContain(type)
  if (type === 'application/json') expect(misfit(content[type]!.schema, await answer.json()), sample.path).toBeNull()
  else await answer.body!.cancel()
  return answer.status
}

test('[API18] the document is valid OpenAPI 3.1, and its operations have different names', async () => {
  const validator = new Validator()
  expect(await validator.validate(structuredClone(document) as never)).toEqual({ valid: true })
  expect(validator.version).toBe('3.1')
  const ids = Object.values(document.paths).flatMap((path) => Object.values(path).map(({ operationId }) => operationId))
  expect(new Set(ids).size).toBe(ids.length)
})

test('[API18] the document has every route that the node serves, with the parameters of its path', () => {
  const documented = Object.entries(document.paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, { parameters = [] }]) => {
      const inPath = parameters.filter((parameter) => parameter.in === 'path').map(({ name }) => `{${name}}`)
      expect(inPath).toEqual(path.match(/\{\w+\}/g) ?? [])
      const act = path.split('/acts/')[1]
      if (act !== undefined) expect(OPERATIONS).toHaveProperty(act)
      return `${method.toUpperCase()} ${path.replace(/\{(\w+)\}/g, ':$1').replace(/\/acts\/.*/, '/acts/:act')}`
    }),
  )
  // mutations.property.test.ts holds the samples against the router.
  expect(new Set(documented)).toEqual(new Set([...Object.keys(SAMPLES), 'GET /console/']))
  expect(new Set(documented)).toEqual(new Set(Object.keys(ROUTES)))
})

test.each(Object.entries(SAMPLES))('[API18] request and answer of %s fit the document', async (route, samples) => {
  const method = route.split(' ')[0]!
  for (const sample of samples) {
    const { requestBody, parameters = [] } = operationOf(method, sample.path)
    const given = [...new URL(urlOf(sample.path)).searchParams.keys()]
    expect(parameters.map(({ name }) => name)).toEqual(expect.arrayContaining(given))
    if (sample.type !== undefined) expect(requestBody!.content).toHaveProperty([sample.type])
    if (sample.type === 'application/json')
      expect(misfit(requestBody!.content[sample.type]!.schema, sample.body)).toBeNull()
    expect(await expectDocumented(method, sample)).toBeOneOf([200, 503])
  }
})

test('[API18] errors fit the document, also within a batch', async () => {
  const json = (path: string, signed: unknown) => ({ path, type: 'application/json', body: { signed } })
  expect(await expectDocumented('GET', { path: `/v1/transactions/${'0'.repeat(64)}` })).toBe(404)
  expect(await expectDocumented('GET', { path: '/v1/blocks/stream?from=0' })).toBe(400)
  expect(await expectDocumented('POST', json('/v1/transactions', 5))).toBe(400)
  expect(await expectDocumented('POST', json('/v1/transactions/batch', ['AAAA']))).toBe(200)
})

test('[API18] the node takes the bounds that the document names, and nothing beyond them', async () => {
  const limit = operationOf('GET', '/v1/blocks/summaries').parameters!.find(({ name }) => name === 'limit')!
  expect(limit).toMatchObject({ required: false, schema: { type: 'integer', default: 20 } })
  const { minimum, maximum } = limit.schema as { minimum: number; maximum: number }
  const statusOf = (value: number) => expectDocumented('GET', { path: `/v1/blocks/summaries?limit=${value}` })
  expect(await Promise.all([minimum - 1, minimum, maximum, maximum + 1].map(statusOf))).toEqual([400, 200, 200, 400])
  expect(operationOf('GET', '/v1/query').parameters).toMatchObject([
    { name: 'path', required: true },
    { name: 'proofVersion', required: false },
  ])
})

test('[API18, API12] the document says which credentials a route needs', () => {
  expect(operationOf('GET', '/health').security).toEqual([])
  expect(operationOf('GET', '/v1/blocks/stream').security).toEqual([{}, { client: [] }])
  expect(operationOf('POST', '/v1/networks/n/clusters/c/acts/pause').security).toEqual([{ operator: [] }])
})

test('uptimeMs includes the time in which the process has read its configuration', () => {
  const ageMs = Math.floor(process.uptime() * 1_000)
  expect(service.status().uptimeMs).toBeGreaterThanOrEqual(ageMs)
})
