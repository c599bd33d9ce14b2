/**
 * Randomly corrupted operator requests to a real arbiter node (MJ1). With a token that its owner has not signed in that
 * form, nothing may be shown or changed. A corrupted body or path must be answered with a code, and must leave a state
 * that every node can read from its disk.
 */
import type { OperatorAction } from '@baton/shared/core/mastership/registry/messages'
import { STATEMENT_SCHEMAS } from '@baton/shared/formats/statements/schemas'
import { OPERATOR_ROLES, type OperatorRole } from '@baton/shared/formats/statements/types'
import { roleSuffices } from '@baton/shared/trust/operator-token'
import { OPERATIONS } from '@baton/shared/wire/operations'
import * as fc from 'fast-check'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { ApiServer } from '../../../../node-runtime/src/api/server.ts'
import { times } from '../../../checks/long.ts'
import { seedOr } from '../../../checks/seed.ts'
import { C1C } from '../../../support/samples/arbiter-nodes.ts'
import { C1, C1B, NETWORK, OUTSIDER, OWNER_C1, OWNER_C2 } from '../../../support/samples/fixed-network.ts'
import { forge, payloadIn } from '../../../support/spoiling/forge.ts'
import {
  everyExchange,
  exchangeLeaves,
  jsonWay,
  type Mutation,
  mutateBytes,
  mutateJson,
  mutateText,
  mutateTree,
  mutations,
} from '../../../support/spoiling/mutations.ts'
import { createMemoryService } from '../../api/memory-service.ts'
import { bodyOf, exchange, type RawRequest, requestBytes, statusOf } from '../../api/raw-requests.ts'
import { startApi } from '../../api/start-api.ts'
import { NAMES, RealArbiterNodes, tokenOf } from './real-arbiter-nodes.ts'

const CLUSTER = `/v1/networks/${NETWORK}/clusters/${C1}`
type Operation = OperatorAction['act']

const AGAINST_C = { node: C1C }
/** One valid body of each operation. `id` is a new one. */
const BODIES: { readonly [Name in Operation]: (id: string) => object } = {
  order: (id) => ({ id, ...AGAINST_C }),
  evict: (id) => ({ id, ...AGAINST_C }),
  clear: () => AGAINST_C,
  switchover: (id) => ({ id, to: C1B, at: Date.now() + 3_600_000 }),
  'cancel-switchover': () => ({}),
  pause: () => ({ forMs: 3_600_000 }),
  resume: () => ({}),
  fence: () => ({ nodes: [C1C] }),
  'allow-data-loss': () => AGAINST_C,
  'end-recovery': () => ({}),
  freeze: () => ({}),
}
const OPERATION_NAMES = Object.keys(OPERATIONS) as Operation[]
/** A register of arbiter nodes is never frozen. */
const NEVER: ReadonlySet<Operation> = new Set(['freeze'])

let arbiterNodes: RealArbiterNodes
let api: ApiServer
const reported: unknown[] = []

beforeAll(async () => {
  arbiterNodes = await RealArbiterNodes.start()
  await arbiterNodes.found()
  const memory = createMemoryService()
  const status = () => ({ ...memory.status(), network: NETWORK, cluster: C1 })
  api = await startApi(
    { ...memory, status, operators: arbiterNodes.of(C1B).bridge.operators },
    { listen: { host: '127.0.0.1', port: 0 }, report: (error) => reported.push(error), refused: () => {} },
  )
})
afterAll(async () => {
  await api.stop(0)
  arbiterNodes.stop()
})

const version = () => arbiterNodes.of(C1B).bridge.operators.status().state?.version

async function ask(request: RawRequest) {
  const what = `${request.method} ${request.path}`
  const before = version()
  const answer = await exchange(requestBytes(request), api.address.port)
  expect(reported, what).toEqual([])
  for (const node of NAMES) expect(arbiterNodes.of(node).failures, what).toEqual([])
  const status = statusOf(answer, what)
  const text = bodyOf(answer)
  return { status, body: text === '' ? {} : JSON.parse(text), changed: version() !== before }
}

let number = 0
const post = (act: Operation): RawRequest & { readonly value: object; readonly body: Uint8Array } => {
  number += 1
  const value = { why: 'works on the power', dryRun: false, ...BODIES[act](`id-${number}`) }
  return { method: 'POST', path: `${CLUSTER}/acts/${act}`, value, body: Buffer.from(JSON.stringify(value)) }
}
/** One route for each role. */
const ROUTES: readonly (readonly [role: OperatorRole, request: () => RawRequest])[] = [
  ['viewer', () => ({ method: 'GET', path: CLUSTER })],
  ['viewer', () => ({ method: 'GET', path: `${CLUSTER}/explain` })],
  ['operator', () => post('pause')],
  ['owner', () => post('allow-data-loss')],
]

const WRONG_HEADERS = [
  ...[{ alg: 'none' }, { alg: 'EdDSA' }, { alg: null }, { typ: 'JWT' }, { typ: 'baton-join-token+jws' }],
  ...[{ crit: ['b64'], b64: false }, { typ: undefined }],
]
const TOKEN_WAYS = ['text', 'tree', 'leaves', 'role', 'header', 'stranger', 'neighbour'] as const

async function spoilt(sound: string, way: (typeof TOKEN_WAYS)[number], changes: readonly Mutation[]): Promise<string> {
  const payload = payloadIn(sound)
  switch (way) {
    case 'text':
      return mutateText(sound, changes)
    case 'tree':
      return forge('operatorToken', mutateTree(payload, changes), OWNER_C1)
    case 'leaves':
      return forge('operatorToken', exchangeLeaves(payload, changes), OWNER_C1)
    case 'role': {
      const role = OPERATOR_ROLES[changes[0]!.at % OPERATOR_ROLES.length]
      return forge('operatorToken', { ...Object(payload), role }, OWNER_C1)
    }
    case 'header':
      return forge('operatorToken', payload, OWNER_C1, WRONG_HEADERS[changes[0]!.at % WRONG_HEADERS.length])
    case 'stranger':
      return forge('operatorToken', payload, OUTSIDER)
    case 'neighbour':
      return forge('operatorToken', payload, OWNER_C2)
  }
}

/** The role that the owner of this cluster has really given to the holder of the token, or null. */
function roleIn(token: string, way: (typeof TOKEN_WAYS)[number]): OperatorRole | null {
  if (way !== 'tree' && way !== 'leaves' && way !== 'role') return null
  const read = STATEMENT_SCHEMAS.operatorToken.safeParse(payloadIn(token))
  if (!read.success) return null
  const { network, cluster, expiresAt, role } = read.data
  return network === NETWORK && cluster === C1 && expiresAt > Date.now() ? role : null
}

test.each(ROUTES.map(([role, request]) => [request().path, role, request] as const))(
  '[MJ1, ID7] %s with a token of the role %s: with a corrupted token, nothing is shown or changed',
  async (_path, needed, request) => {
    const sound = await tokenOf(needed)
    expect(await ask({ ...request(), token: sound })).toMatchObject({ status: 200 })
    const property = fc.property(fc.constantFrom(...TOKEN_WAYS), mutations, async (way, changes) => {
      const token = await spoilt(sound, way, changes)
      if (token === sound) return
      const given = roleIn(token, way)
      const { status, body, changed } = await ask({ ...request(), token })
      if (given !== null && roleSuffices(given, needed)) {
        expect(status).toBe(200)
        return
      }
      // Headers of more than 16 KiB are not read.
      expect(status).toBeOneOf(token.length > 15_000 ? [400, 401, 431] : [400, 401, 403, 404])
      expect([body.state, body.lines, changed]).toEqual([undefined, undefined, false])
    })
    await fc.assert(property, { seed: seedOr(1), numRuns: times(300, 40) })
  },
)

test.each(OPERATION_NAMES)(
  '[MJ1, API2] the act %s: a corrupted body is answered with a code, and neither a dry run nor an invalid act changes anything',
  async (act) => {
    const token = await tokenOf('owner')
    const sound = await ask({ ...post(act), token })
    expect(sound).toMatchObject({ status: NEVER.has(act) ? 400 : 200 })
    const expectJudged = async (body: Uint8Array) => {
      const { status, body: answer, changed } = await ask({ ...post(act), token, body })
      if (status !== 200 || answer.dryRun === true) expect([answer, changed]).toEqual([answer, false])
      if (status === 200) expect(answer).toMatchObject({ ok: true, events: expect.any(Array) })
    }
    // Each with a new id, because a repeated request is not judged again.
    for (const at of everyExchange(post(act).value).keys()) {
      await expectJudged(Buffer.from(JSON.stringify(everyExchange(post(act).value)[at])))
    }
    const property = fc.property(fc.option(jsonWay), mutations, async (way, changes) => {
      const { value, body } = post(act)
      await expectJudged(way === null ? mutateBytes(body, changes) : Buffer.from(mutateJson(value, way, changes)))
    })
    await fc.assert(property, { seed: seedOr(1), numRuns: times(100, 15) })
  },
)

test('[MJ1, API2] a corrupted path is either a valid route or refused with a code', async () => {
  const token = await tokenOf('owner')
  const property = fc.property(fc.nat(ROUTES.length - 1), mutations, async (at, changes) => {
    const request = ROUTES[at]![1]()
    // Spaces would end the path, and an unpaired surrogate has no UTF-8 encoding.
    const path = `/${encodeURI(mutateText(request.path, changes).replace(/[\s\ud800-\udfff]/g, '')).slice(1)}`
    const { status, changed } = await ask({ ...request, token, path })
    if (status !== 200) expect(changed).toBe(false)
  })
  await fc.assert(property, { seed: seedOr(1), numRuns: times(300, 40) })
})

test('[MJ1] after all these requests, each node can read its disk and knows what was decided', async () => {
  const known = version()!
  await arbiterNodes.restart()
  await arbiterNodes.known((view) => view.version >= known)
})
