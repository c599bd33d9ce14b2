import { connect } from 'node:net'
import { encodeCanonical } from '@baton/shared/base/codec/cbor'
import { BatonError } from '@baton/shared/base/errors'
import type { Hash } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { RefusedRequest } from '../../../node-runtime/src/api/answer.ts'
import type { ApiServer } from '../../../node-runtime/src/api/server.ts'
import { createMemoryService, type MemoryService } from './memory-service.ts'
import { startApi } from './start-api.ts'

type Body = string | Uint8Array
const CBOR = { 'content-type': 'application/cbor' }
const BYTES = new Uint8Array([1, 2, 3, 4, 5])
let service: MemoryService
let api: ApiServer
let url: string
let reported: unknown[]
let refused: RefusedRequest[]

beforeEach(async () => {
  service = createMemoryService()
  reported = []
  refused = []
  api = await startApi(service, {
    listen: { host: '127.0.0.1', port: 0 },
    report: (error) => reported.push(error),
    refused: (request) => refused.push(request),
  })
  url = `http://127.0.0.1:${api.address.port}`
})
afterEach(() => api.stop(0))

async function call(path: string, init?: RequestInit): Promise<{ status: number; headers: Headers; body: unknown }> {
  const response = await fetch(url + path, init)
  const text = await response.text()
  const json = text !== '' && response.headers.get('content-type')?.startsWith('application/json') === true
  return { status: response.status, headers: response.headers, body: json ? JSON.parse(text) : text }
}
const post = (body: Body, headers: Record<string, string> = CBOR, path = '/v1/transactions') =>
  call(path, { method: 'POST', body: body as NonNullable<RequestInit['body']>, headers })

describe('posting a transaction', () => {
  it('[API1] returns id, height, index and receipt, and names the master', async () => {
    const { status, headers, body } = await post(BYTES)
    expect(status).toBe(200)
    expect(body).toMatchObject({ height: 1, index: 0, receipt: { ok: true, height: 1 } })
    expect(headers.get('x-baton-master')).toBe('c1-n1')
    expect(headers.get('x-baton-master-address')).toBe('127.0.0.1:7201')
  })

  it('[API1] accepts the same bytes as JSON, and returns the first receipt for a repeated transaction', async () => {
    const first = await post(BYTES)
    const again = await post(JSON.stringify({ signed: Buffer.from(BYTES).toString('base64url') }), {
      'content-type': 'application/json',
    })
    expect(again.status).toBe(200)
    expect(again.body).toEqual(first.body)
    expect(service.submitted.map((bytes) => [...bytes])).toEqual([[...BYTES], [...BYTES]])
  })

  it.each([
    ['no JSON', 'hello', 'application/json', 400, 'BAD_REQUEST'],
    ['JSON without "signed"', '{"put":{}}', 'application/json', 400, 'BAD_REQUEST'],
    ['"signed" that is not base64url', '{"signed":"a+/="}', 'application/json', 400, 'TRANSACTION_MALFORMED'],
    ['no content type', 'x', '', 400, 'BAD_REQUEST'],
    ['bytes that are not a transaction', 'x', 'application/cbor', 400, 'TRANSACTION_MALFORMED'],
    ['an empty body', '', 'application/cbor', 400, 'TRANSACTION_MALFORMED'],
  ])('[API2] refuses %s with a code', async (_, body, type, status, code) => {
    const answer = await post(body, { 'content-type': type })
    expect(answer).toMatchObject({ status, body: { error: code } })
    expect((await post(BYTES)).status).toBe(200)
  })

  it.each([
    ['announced', (size: number) => new Uint8Array(size)],
    ['in chunks', (size: number) => new Blob([new Uint8Array(size)]).stream()],
  ])('[API2, RG11] refuses an oversized body %s with 413, logs it, and continues to serve', async (_, make) => {
    const init = { method: 'POST', headers: CBOR, body: make(2 * 1024 * 1024), duplex: 'half' } as RequestInit
    const answer = await call('/v1/transactions', init)
    expect(answer).toMatchObject({ status: 413, body: { error: 'BODY_TOO_LARGE' } })
    expect(service.submitted).toHaveLength(0)
    expect((await post(BYTES)).status).toBe(200)
    const told = {
      event: 'request-refused',
      kind: 'oversized',
      source: '127.0.0.1',
      code: 'BODY_TOO_LARGE',
      why: expect.any(String),
    }
    expect(refused).toEqual([told])
  })

  it.each([
    ['too slow', 'POST /v1/transactions HTTP/1.1\r\nhost: x\r\ncontent-length: 9\r\n\r\nabc', 408, 'slow'],
    ['of huge headers', `GET /health HTTP/1.1\r\nx: ${'y'.repeat(20_000)}\r\n\r\n`, 431, 'oversized'],
    ['no HTTP', 'hello\r\n\r\n', 400, 'malformed'],
  ])('[API2, RG11] logs a request that is %s once', async (_, beginning, status, kind) => {
    const listen = { host: '127.0.0.1', port: 0 }
    const report = (error: unknown) => reported.push(error)
    const told = (request: RefusedRequest) => refused.push(request)
    const impatient = await startApi(service, { listen, report, refused: told, requestMs: 250, headersMs: 250 })
    const socket = connect(impatient.address.port, '127.0.0.1')
    socket.on('error', () => {})
    let answer = ''
    socket.on('data', (text) => {
      answer += text
    })
    const closed = new Promise((resolve) => socket.once('close', resolve))
    socket.write(beginning)
    await closed
    await impatient.stop(0)
    expect(answer).toMatch(new RegExp(`^HTTP/1.1 ${status} `))
    expect(refused).toEqual([
      { event: 'request-refused', kind, source: '127.0.0.1', code: 'BAD_REQUEST', why: expect.any(String) },
    ])
    expect(reported).toEqual([])
  })

  it('[API2] refuses a transaction one byte above the limit, and accepts one at the limit', async () => {
    expect((await post(new Uint8Array(LIMITS.transactionBytes + 1))).status).toBe(413)
    expect((await post(new Uint8Array(LIMITS.transactionBytes))).status).toBe(200)
  })

  it("[API3] passes on an error with its code: NOT_MASTER is 503 with the master's address and when to ask again", async () => {
    service.failures.push(
      new BatonError('NOT_MASTER', 'this node is not the master', { details: { apiAddress: '127.0.0.1:7201' } }),
    )
    const answer = await post(BYTES)
    expect(answer).toMatchObject({
      status: 503,
      body: { error: 'NOT_MASTER', details: { apiAddress: '127.0.0.1:7201' } },
    })
    expect(answer.headers.get('retry-after')).toBe('1')
    expect(reported).toEqual([])
  })

  it('[API3] hides an unexpected error behind INTERNAL and reports it', async () => {
    const bug = new TypeError('secret detail')
    service.failures.push(bug)
    const answer = await post(BYTES)
    expect(answer).toMatchObject({ status: 500, body: { error: 'INTERNAL' } })
    expect(JSON.stringify(answer.body)).not.toContain('secret detail')
    expect(reported).toEqual([bug])
  })
})

describe('posting a batch', () => {
  it('[API4] returns one result per transaction, in order; a refused one does not affect the others', async () => {
    const batch = [BYTES, new Uint8Array([1]), new Uint8Array([9, 9, 9, 9])]
    const { status, body } = await post(encodeCanonical(batch), CBOR, '/v1/transactions/batch')
    expect(status).toBe(200)
    expect(body).toMatchObject({ results: [{ height: 1 }, { error: 'TRANSACTION_MALFORMED' }, { height: 2 }] })
  })

  it.each([
    ['no CBOR', new Uint8Array([0xff])],
    ['no array', encodeCanonical({})],
    ['not only bytes', encodeCanonical([BYTES, 'x'])],
    ['empty', encodeCanonical([])],
    ['too many', encodeCanonical(Array.from({ length: LIMITS.batchTransactions + 1 }, () => BYTES))],
  ])('[API4] refuses a batch that is %s', async (_, body) => {
    const answer = await post(body, CBOR, '/v1/transactions/batch')
    expect(answer).toMatchObject({ status: 400, body: { error: 'BAD_REQUEST' } })
  })
})

describe('reading', () => {
  it('[API5] shows a transaction with its proof, block header and certificate', async () => {
    const { id } = (await post(BYTES)).body as { id: string }
    expect(await call(`/v1/transactions/${id}`)).toMatchObject({
      status: 200,
      body: { id, signed: 'AQIDBAU', proof: {}, block: { header: { height: 1 }, certificate: { height: 1 } } },
    })
    expect(await call(`/v1/transactions/${'0'.repeat(64)}`)).toMatchObject({
      status: 404,
      body: { error: 'NOT_FOUND' },
    })
    expect(await call('/v1/transactions/xyz')).toMatchObject({ status: 400, body: { error: 'BAD_REQUEST' } })
  })

  it('[API14] tells a transaction that waits from an unknown one, with the code that earlier clients expect', async () => {
    const [waiting, unknown] = ['a'.repeat(64), 'b'.repeat(64)]
    service.waiting.add(waiting as Hash)
    const notFound = (state: string) => ({ status: 404, body: { error: 'NOT_FOUND', details: { state } } })
    expect(await call(`/v1/transactions/${waiting}`)).toMatchObject(notFound('waiting'))
    expect(await call(`/v1/transactions/${unknown}`)).toMatchObject(notFound('unknown'))
  })

  it('[API15] says so when the node keeps no index to search', async () => {
    const answer = await call('/v1/transactions?key=a')
    expect(answer).toMatchObject({
      status: 503,
      body: { error: 'NOT_HERE', message: 'this node keeps no index of transactions' },
    })
  })

  it('[API5] returns blocks by height, and the latest one', async () => {
    await post(BYTES)
    await post(new Uint8Array(8))
    expect(await call('/v1/blocks/1')).toMatchObject({ status: 200, body: { height: 1, transactions: ['AQIDBAU'] } })
    expect(await call('/v1/blocks/latest')).toMatchObject({ status: 200, body: { height: 2 } })
    expect(await call('/v1/blocks/3')).toMatchObject({ status: 404, body: { error: 'NOT_FOUND' } })
    for (const height of ['0', '-1', '1.5', 'x', '99999999999999999999']) {
      expect(await call(`/v1/blocks/${height}`)).toMatchObject({ status: 400, body: { error: 'BAD_REQUEST' } })
    }
  })

  it('[API5] queries the state, with bytes as base64url', async () => {
    expect(await call('/v1/query?path=record%2Finvoice-1')).toMatchObject({
      status: 200,
      body: { path: 'record/invoice-1', proof: { value: 'AQI' } },
    })
    expect(await call('/v1/query')).toMatchObject({ status: 400, body: { error: 'BAD_REQUEST' } })
    expect(await call('/v1/query?path=nothing')).toMatchObject({ status: 400, body: { error: 'BAD_REQUEST' } })
  })

  it('[API6] reports the role to load balancers by the status, also for HEAD', async () => {
    expect(await call('/master')).toMatchObject({ status: 200, body: { role: 'master' } })
    expect((await call('/standby')).status).toBe(503)
    service.role = 'standby'
    expect((await call('/master', { method: 'HEAD' })).status).toBe(503)
    expect((await call('/standby', { method: 'HEAD' })).status).toBe(200)
  })

  it('[API6] reports health by the status, with the reasons', async () => {
    expect(await call('/health')).toMatchObject({ status: 200, body: { healthy: true } })
    service.unhealthy = 'STORAGE_FULL'
    expect(await call('/health')).toMatchObject({ status: 503, body: { reasons: [{ code: 'STORAGE_FULL' }] } })
  })

  it('[API27] answers the three probes by the status, whatever the health is', async () => {
    const statuses = (method: string) =>
      Promise.all(['/live', '/ready', '/can-stop'].map(async (path) => (await call(path, { method })).status))
    service.unhealthy = 'STORAGE_FULL'
    expect(await statuses('GET')).toEqual([200, 200, 200])
    service.cutOff = true
    expect(await statuses('HEAD')).toEqual([200, 503, 503])
    expect(await call('/can-stop?refusal=200')).toMatchObject({ status: 200, body: { canStop: false } })
    expect(await call('/v1/stop-turn', { method: 'POST' })).toMatchObject({ status: 503, body: { why: 'no master' } })
    for (const query of ['refusal=404', 'force=1']) expect((await call(`/can-stop?${query}`)).status).toBe(400)
  })

  it('[API6] serves status and metrics', async () => {
    expect(await call('/v1/status')).toMatchObject({ status: 200, body: { node: 'c1-n1', role: 'master' } })
    const metrics = await call('/metrics')
    expect(metrics).toMatchObject({ status: 200, body: 'baton_height 3\n' })
    expect(metrics.headers.get('content-type')).toContain('text/plain')
  })

  it.each([
    ['GET', '/nothing'],
    ['DELETE', '/v1/status'],
    ['POST', '/v1/blocks/1'],
  ])('[API2] answers the unknown route %s %s with a code and the known routes', async (method, path) => {
    const answer = await call(path, { method })
    expect(answer).toMatchObject({ status: 404, body: { error: 'NOT_FOUND' } })
    expect((answer.body as { remedy: string }).remedy).toContain('POST /v1/transactions')
  })

  it('[PV1] says which side to upgrade for a path with an unsupported version', async () => {
    for (const [path, behind] of [
      ['/v2/transactions', 'this node'],
      ['/v0/status', 'the client'],
    ] as const) {
      const answer = await call(path, { method: path === '/v0/status' ? 'GET' : 'POST' })
      expect(answer).toMatchObject({ status: 426, body: { error: 'PROTOCOL_VERSION' } })
      expect((answer.body as { message: string }).message).toMatch(new RegExp(`: upgrade ${behind}\\.`))
    }
  })
})

describe('the server', () => {
  it('[API7] names the setting when a port is in use', async () => {
    const taken = startApi(service, { listen: api.address, report: () => {}, refused: () => {} })
    await expect(taken).rejects.toMatchObject({
      code: 'PORT_TAKEN',
      message: `another process already listens on listen.api = "127.0.0.1:${api.address.port}"`,
    })
  })

  it('[API7] says when an address does not belong to this host', async () => {
    const foreign = startApi(service, {
      listen: { host: '203.0.113.7', port: 7201 },
      report: () => {},
      refused: () => {},
    })
    await expect(foreign).rejects.toMatchObject({ code: 'CONFIG_INVALID' })
  })

  it('[API8] answers open requests before it stops, and refuses new ones', async () => {
    let release = () => {}
    const gate = new Promise<void>((resolve) => {
      release = resolve
    })
    const submit = service.submit
    let entered = () => {}
    const inside = new Promise<void>((resolve) => {
      entered = resolve
    })
    service.submit = async (bytes) => {
      entered()
      await gate
      return submit(bytes)
    }
    const answer = post(BYTES)
    await inside
    const stopped = api.stop(5_000)
    release()
    expect((await answer).status).toBe(200)
    await stopped
    await expect(post(BYTES)).rejects.toThrow()
  })

  it('[API8] closes the connection of a client that never finishes its request when the grace time is over', async () => {
    const socket = connect(api.address.port, '127.0.0.1')
    socket.on('error', () => {})
    await new Promise((resolve) => socket.once('connect', resolve))
    socket.write('POST /v1/transactions HTTP/1.1\r\nhost: x\r\ncontent-length: 100\r\n\r\nabc')
    const closed = new Promise((resolve) => socket.once('close', resolve))
    socket.resume()
    await api.stop(50)
    await closed
  })
})

describe('limits for clients', () => {
  const JSON_TYPE = { 'content-type': 'application/json' }
  const batchPath = '/v1/transactions/batch'

  it('[API10] a batch with more values than the allowed transactions is refused before it is parsed', async () => {
    const values = '"",'.repeat(LIMITS.jsonMarks + 1)
    // This is not valid JSON, so parsing it would give another error.
    for (const body of [
      `{"signed":[${values}`,
      '['.repeat(LIMITS.jsonMarks + 1),
      '{"a":'.repeat(LIMITS.jsonMarks + 1),
    ]) {
      const answer = await post(body, JSON_TYPE, batchPath)
      expect(answer).toMatchObject({ status: 400, body: { error: 'BAD_REQUEST' } })
      expect((answer.body as { message: string }).message).toContain(`more than ${LIMITS.jsonMarks} values`)
    }
    const most = Array.from({ length: LIMITS.batchTransactions }, () => Buffer.from(BYTES).toString('base64url'))
    const body = JSON.stringify({ by: 'a program that says more', signed: most }, null, 2)
    expect(await post(body, JSON_TYPE, batchPath)).toMatchObject({ status: 200 })
  })

  it('[API10] a body that arrives in tiny pieces ends its connection, and one in small pieces is accepted', async () => {
    const send = async (pieces: number, bytes: number) => {
      const socket = connect(api.address.port, '127.0.0.1')
      socket.on('error', () => {})
      let answer = ''
      socket.on('data', (text) => {
        answer += text
      })
      const closed = new Promise((resolve) => socket.once('close', resolve))
      const head =
        'POST /v1/transactions HTTP/1.1\r\nhost: x\r\nconnection: close\r\ncontent-type: application/cbor\r\n'
      const piece = `${bytes.toString(16)}\r\n${'x'.repeat(bytes)}\r\n`
      socket.setNoDelay().write(`${head}transfer-encoding: chunked\r\n\r\n`)
      // Node joins the pieces that arrive together.
      for (let sent = 0; sent < pieces && socket.writable; sent++) {
        await new Promise((resolve) => socket.write(piece, () => setImmediate(resolve)))
      }
      socket.write('0\r\n\r\n')
      await closed
      return answer.slice(0, 12)
    }
    expect(await send(5 * LIMITS.apiPieces, 1)).toBe('')
    expect(await send(LIMITS.apiPieces / 2, 1)).toBe('HTTP/1.1 200')
    expect(await send(900, 70)).toBe('HTTP/1.1 200')
    expect(service.submitted.map(({ length }) => length)).toEqual([500, 63_000])
  })

  it('[API10] a connection that sends requests without waiting for answers is closed at the limit, before the rest is read', async () => {
    let asked = 0
    service.status = () => {
      asked++
      throw new BatonError('NOT_FOUND', 'nothing yet')
    }
    const socket = connect(api.address.port, '127.0.0.1')
    socket.on('error', () => {})
    const closed = new Promise((resolve) => socket.once('close', resolve))
    socket.write('GET /v1/status HTTP/1.1\r\nhost: x\r\n\r\n'.repeat(1_000))
    socket.resume()
    await closed
    expect(asked).toBeLessThanOrEqual(LIMITS.apiPipelined)
    expect((await call('/health')).status).toBe(200)
  })
})
