import type { UnixMs } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { RefusedRequest } from '../../../../node-runtime/src/api/answer.ts'
import type { NodeService } from '../../../../node-runtime/src/api/node-service.ts'
import { waitFor } from '../../../../node-runtime/src/trial/local-network/wait.ts'
import { C1C } from '../../../support/samples/arbiter-nodes.ts'
import { C1, C1A, C1B, C2, NETWORK, OWNER_C2 } from '../../../support/samples/fixed-network.ts'
import { untilTrue } from '../../../support/until-true.ts'
import { createMemoryService } from '../../api/memory-service.ts'
import { startApi } from '../../api/start-api.ts'
import { NAMES, RealArbiterNodes, tokenOf } from './real-arbiter-nodes.ts'

const PATH = `/v1/networks/${NETWORK}/clusters/${C1}`

let arbiterNodes: RealArbiterNodes
beforeAll(async () => {
  arbiterNodes = await RealArbiterNodes.start()
  await waitFor('all nodes in the registry', 20_000, () => {
    arbiterNodes.report(1)
    return NAMES.every((node) => arbiterNodes.view(node)?.members.length === NAMES.length)
  })
})
afterAll(() => arbiterNodes.stop())

/** Refused requests that the API of C1B has reported. */
const refusals: RefusedRequest[] = []

/** Sends a request to the API of C1B, as the command line does. A stream is sent in chunks, without its length. */
async function ask(
  path: string,
  token: string,
  body?: unknown,
  operators: NodeService['operators'] = arbiterNodes.of(C1B).bridge.operators,
) {
  const service = { ...createMemoryService(), operators: operators }
  const status = () => ({ ...service.status(), network: NETWORK, cluster: C1 })
  const reported: unknown[] = []
  const api = await startApi(
    { ...service, status },
    {
      listen: { host: '127.0.0.1', port: 0 },
      report: (error) => reported.push(error),
      refused: (request) => refusals.push(request),
    },
  )
  const init: RequestInit = {
    method: body === undefined ? 'GET' : 'POST',
    headers: { authorization: `Bearer ${token}` },
    ...(body === undefined ? {} : { body: asBody(body), duplex: 'half' }),
  }
  const answer = await fetch(`http://127.0.0.1:${api.address.port}${path}`, init)
  const result = { status: answer.status, answer: (await answer.json()) as Record<string, unknown> }
  await api.stop(0)
  expect(reported).toEqual([])
  return result
}

function asBody(body: unknown): NonNullable<RequestInit['body']> {
  return typeof body === 'string' || body instanceof ReadableStream ? body : JSON.stringify(body)
}

test('[MJ1, ID7] an operator can read the state of the cluster, and whether it could fail over', async () => {
  const token = await tokenOf('viewer')
  const shown = await ask(PATH, token)
  expect(shown).toMatchObject({ status: 200, answer: { cluster: C1, state: { master: C1A, epoch: 1 } } })
  expect(shown.answer.heard).toMatchObject(NAMES.map((node) => ({ node, session: 'open' })))
  const told = await ask(`${PATH}/explain`, token)
  expect(told).toMatchObject({
    status: 200,
    answer: { cluster: C1, lines: expect.any(Array), alerts: expect.any(Array) },
  })
})

test('[MJ1, EL8] an arbiter node refuses a switchover at a time in the past, as the control plane does', async () => {
  const asked = { why: 'works', id: 'past', at: Date.now() - 60_000 }
  const late = await ask(`${PATH}/acts/switchover`, await tokenOf('operator'), asked)
  expect(late).toMatchObject({ status: 400, answer: { error: 'BAD_REQUEST' } })
  expect(late.answer.message).toContain('has passed: the clock of the arbiter says ')
  expect(arbiterNodes.view(C1C)).toMatchObject({ master: C1A, switchover: null })
})

test('[MJ1, ID7, RG10] the arbiter nodes decide a pause, with its author and reason, and a dry run changes nothing', async () => {
  const token = await tokenOf('operator')
  const pause = { why: 'works on the power', forMs: 60_000 }
  const dry = await ask(`${PATH}/acts/pause`, token, { ...pause, dryRun: true })
  expect(dry).toMatchObject({
    status: 200,
    answer: { ok: true, dryRun: true, events: [{ event: 'paused' }], state: { pause: null } },
  })
  expect(arbiterNodes.view(C1C)!.pause).toBeNull()
  const done = await ask(`${PATH}/acts/pause`, token, pause)
  const by = { by: 'Ann at night', why: 'works on the power' }
  expect(done).toMatchObject({
    status: 200,
    answer: { ok: true, dryRun: false, state: { pause: by }, events: [{ who: 'Ann at night' }] },
  })
  await untilTrue('the pause', () => arbiterNodes.view(C1C)?.pause?.by === 'Ann at night', 20_000)
  expect(await ask(`${PATH}/acts/resume`, token, { why: 'done' })).toMatchObject({ status: 200 })
  await untilTrue('the end of the pause', () => NAMES.every((node) => arbiterNodes.view(node)?.pause === null), 20_000)
})

test('[MJ1, API2] an operation is also accepted from a chunked body without a length', async () => {
  const text = JSON.stringify({ why: 'works on the power', forMs: 60_000, dryRun: true })
  const dry = await ask(`${PATH}/acts/pause`, await tokenOf('operator'), new Blob([text]).stream())
  expect(dry).toMatchObject({ status: 200, answer: { ok: true, dryRun: true, events: [{ event: 'paused' }] } })
})

test('[MJ1, RG1] an operation based on another version than the recorded one is refused with the recorded state', async () => {
  const body = { why: 'late', forMs: 60_000, against: 0 }
  const refused = await ask(`${PATH}/acts/pause`, await tokenOf('operator'), body)
  expect(refused).toMatchObject({ status: 409, answer: { error: 'STALE_VERSION', state: { master: C1A } } })
})

test('[MJ1, ID7] without a token, or with a foreign, expired or revoked one, or with too low a role, nothing can be read or done', async () => {
  const pause = { why: 'no', forMs: 60_000 }
  const viewer = await tokenOf('viewer')
  refusals.length = 0
  expect(await ask(`${PATH}/acts/pause`, viewer, pause)).toMatchObject({ status: 403, answer: { error: 'FORBIDDEN' } })
  expect(refusals).toMatchObject([
    { event: 'operator-refused', code: 'FORBIDDEN', why: expect.stringContaining('/acts/pause') },
  ])
  const unauthenticated = { status: 401, answer: { error: 'UNAUTHENTICATED' } }
  const expired = await tokenOf('owner', { issuedAt: 1, expiresAt: 2 })
  refusals.length = 0
  for (const token of ['', 'a.b.c', expired, await tokenOf('owner', {}, OWNER_C2)]) {
    expect(await ask(PATH, token)).toMatchObject(unauthenticated)
  }
  const told = { event: 'operator-refused', kind: 'UNAUTHENTICATED', source: '127.0.0.1', code: 'UNAUTHENTICATED' }
  expect(refusals.splice(0)).toMatchObject([told, told, told, told])
  expect(await ask(PATH, await tokenOf('owner', { cluster: C2 }, OWNER_C2))).toMatchObject({ status: 403 })
  arbiterNodes.revocations.add({
    network: NETWORK,
    cluster: C1,
    id: 'r1',
    subject: { kind: 'operator', operator: 'token-of-owner' },
    reason: 'lost laptop',
    at: 1 as UnixMs,
  })
  const lost = await ask(`${PATH}/acts/pause`, await tokenOf('owner'), pause)
  expect(lost).toMatchObject({ ...unauthenticated, answer: { message: expect.stringContaining('lost laptop') } })
  expect(arbiterNodes.view(C1B)!.pause).toBeNull()
})

test('[MJ1, RG8] a register of arbiter nodes is never frozen', async () => {
  const token = await tokenOf('owner', { id: 'another' })
  const refused = await ask(`${PATH}/acts/freeze`, token, { why: 'a backup was put back' })
  expect(refused).toMatchObject({
    status: 400,
    answer: { message: expect.stringContaining('cannot be restored') },
  })
})

test('[MJ1, API2] an unknown operation, an invalid body, or one that is too large is refused with a code', async () => {
  const token = await tokenOf('operator')
  expect(await ask(`${PATH}/acts/explode`, token, {})).toMatchObject({ status: 404 })
  for (const body of ['{', {}, { why: 'x' }, { why: 'x', forMs: -1 }]) {
    expect(await ask(`${PATH}/acts/pause`, token, body), JSON.stringify(body)).toMatchObject({ status: 400 })
  }
  const large = JSON.stringify({ why: 'x'.repeat(LIMITS.controlBodyBytes) })
  for (const body of [large, new Blob([large]).stream()]) {
    refusals.length = 0
    const refused = await ask(`${PATH}/acts/pause`, token, body)
    expect(refused).toMatchObject({ status: 413, answer: { error: 'BODY_TOO_LARGE' } })
    expect(refusals).toMatchObject([{ event: 'request-refused', kind: 'oversized', code: 'BODY_TOO_LARGE' }])
  }
  const elsewhere = `/v1/networks/${NETWORK}/clusters/${C2}`
  expect(await ask(elsewhere, token)).toMatchObject({ status: 404, answer: { error: 'UNKNOWN_CLUSTER' } })
})

test('[MJ1, ID7] a node of a cluster with an authority says where to send the request', async () => {
  const refused = await ask(PATH, await tokenOf('viewer'), undefined, null)
  expect(refused).toMatchObject({
    status: 404,
    answer: { error: 'NOT_FOUND', remedy: expect.stringContaining('--authority-url') },
  })
})
