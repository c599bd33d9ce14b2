import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { request as httpRequest } from 'node:http'
import { request as httpsRequest, type RequestOptions } from 'node:https'
import { connect as connectPlain } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect, type TLSSocket } from 'node:tls'
import { afterEach, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest'
import { type ApiAccess, openAccess } from '../../../node-runtime/src/api/access/access.ts'
import { SecretsWatch } from '../../../node-runtime/src/api/access/secrets-watch.ts'
import type { RefusedRequest } from '../../../node-runtime/src/api/answer.ts'
import type { ApiServer } from '../../../node-runtime/src/api/server.ts'
import type { ApiConfig } from '../../../node-runtime/src/setup/config/types.ts'
import { type Issued, makeAuthority, type TestAuthority } from '../../support/connections/x509.ts'
import { createMemoryService } from './memory-service.ts'
import { startApi } from './start-api.ts'

const TOKEN = 'a-token-of-an-application'
const HASHED = 'a-token-of-prometheus'
const TOKENS = `# who  token\napp ${TOKEN}\n\nprometheus sha256:${createHash('sha256').update(HASHED).digest('hex')}\n`
const LISTEN = { host: '127.0.0.1', port: 0 }

let authority: TestAuthority
let issued: Issued
let folder: string
let api: ApiServer
let access: ApiAccess
let refused: RefusedRequest[]
let obstacle: string | null
let logged: object[]

beforeAll(async () => {
  authority = await makeAuthority('ours')
  issued = await authority.issue('localhost')
})
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'baton-api-'))
  refused = []
  logged = []
})
afterEach(async () => {
  access.stop()
  await api.stop(0)
  rmSync(folder, { recursive: true })
})

/** Starts an API with these files. */
async function serve(
  texts: { readonly [Key in keyof ApiConfig['files']]: string },
  names: string[] | null = [],
  limits = {},
) {
  for (const [key, text] of Object.entries(texts)) writeFileSync(join(folder, key), text, { mode: 0o600 })
  const files = Object.fromEntries(Object.keys(texts).map((key) => [key, join(folder, key)]))
  const say = (fields: object) => void logged.push(fields)
  const config = {
    api: { names, files },
    listen: { peer: LISTEN, api: LISTEN },
    advertise: { peer: '', api: 'c1-n1.x.example.org:7101' },
  }
  const log = { info: say, warn: say, error: say }
  const note = (why: string | null) => {
    obstacle = why
  }
  access = await openAccess(config, {
    log,
    inUse: () => {},
    changed: () => api.accessChanged(),
    note,
    unknownName: (alert) => void logged.push({ alert }),
  })
  const report = (error: unknown) => expect.fail(String(error))
  api = await startApi(createMemoryService(), {
    listen: LISTEN,
    access,
    ...limits,
    report,
    refused: (request) => refused.push(request),
  })
}

interface Answer {
  readonly status: number
  readonly body: string
}

function ask(
  path: string,
  options: RequestOptions = {},
  scheme: 'http' | 'https' = 'http',
  posted = '{}',
): Promise<Answer> {
  const request = scheme === 'http' ? httpRequest : httpsRequest
  return new Promise((resolve, reject) => {
    const where = { host: '127.0.0.1', port: api.address.port, path, agent: false, ca: authority.ca, ...options }
    const sent = request(where, async (response) => {
      let body = ''
      for await (const chunk of response) body += String(chunk)
      resolve({ status: response.statusCode ?? 0, body })
    })
    sent.on('error', reject)
    sent.end(options.method === 'POST' ? posted : undefined)
  })
}
const secure = (path: string, options?: RequestOptions) => ask(path, options, 'https')
const bearer = (token: string) => ({ headers: { authorization: `Bearer ${token}` } })

describe('the names of the API', () => {
  test.each([
    '127.0.0.1:7101',
    '[::1]:7101',
    'localhost',
    'C1-N1.x.example.org:443',
    'c1-n1.x.example.org.',
    'ledger.bank',
  ])('[API11] %s is one', async (host) => {
    await serve({}, ['Ledger.bank'])
    expect((await ask('/v1/status', { headers: { host } })).status).toBe(200)
  })

  test('[API11, RG11] a page that makes its own name point to the node reads nothing, and the log has the attempt', async () => {
    await serve({})
    const answer = await ask('/v1/blocks/latest', { headers: { host: 'evil.example:7101' } })
    expect(answer).toMatchObject({ status: 400, body: expect.stringContaining('`names` under [api]') })
    expect(refused).toMatchObject([{ event: 'request-refused', source: '127.0.0.1', code: 'BAD_REQUEST' }])
  })

  test('[API11] a load balancer may ask under any name, but only for its routes', async () => {
    await serve({})
    const headers = { host: 'pool.example' }
    for (const path of ['/health', '/master', '/standby', '/health?x']) {
      expect((await ask(path, { headers })).status, path).toBe((await ask(path)).status)
    }
    for (const path of ['/metrics', '/health/../v1/status']) expect((await ask(path, { headers })).status).toBe(400)
  })

  test('[API11] a page of another site cannot post a transaction through the browser of a user', async () => {
    await serve({}, ['app.bank'])
    const post = (origin: string) =>
      ask('/v1/transactions', {
        method: 'POST',
        headers: { origin, host: 'localhost:7101', 'content-type': 'text/plain' },
      })
    for (const origin of ['https://evil.example', 'http://203.0.113.9', 'null']) {
      expect((await post(origin)).body, origin).toContain('refuses a POST by a web page')
    }
    for (const origin of ['https://app.bank', 'http://localhost:3000']) {
      expect((await post(origin)).body, origin).toContain('body.signed: is missing')
    }
  })

  test('[API11] a configuration without the setting lets every name through, and raises an alert with the setting for each', async () => {
    await serve({}, null)
    for (const host of ['ledger.bank', 'ledger.bank:80', 'other.bank']) {
      expect((await ask('/v1/status', { headers: { host } })).status).toBe(200)
    }
    const told = (name: string) => ({ alert: expect.stringContaining(`[api] names = ["${name}"]`) })
    expect(logged).toEqual([told('ledger.bank'), told('other.bank')])
  })
})

describe('tokens', () => {
  test('[API12] a client needs one of the tokens, in clear text or as a hash in the file; what to do is in the answer', async () => {
    await serve({ tokens: TOKENS })
    for (const token of [TOKEN, HASHED]) expect((await ask('/metrics', bearer(token))).status).toBe(200)
    const without = await ask('/v1/status')
    expect(without).toMatchObject({ status: 401, body: expect.stringContaining('BATON_API_TOKEN_FILE') })
    expect(JSON.parse(without.body)).toMatchObject({ error: 'UNAUTHENTICATED' })
    expect((await ask('/v1/status', bearer(`${TOKEN}x`))).body).toContain('the token is not one that this node accepts')
    expect((await ask('/v1/transactions', { method: 'POST' })).status).toBe(401)
  })

  test('[API12] load balancers need none, and operators have their own; no other spelling of a path passes', async () => {
    await serve({ tokens: TOKENS })
    for (const path of ['/health', '/master', '/standby', '/health?x'])
      expect((await ask(path)).status, path).not.toBe(401)
    expect((await ask('/v1/networks/trade/clusters/c1/explain')).body).not.toContain('BATON_API_TOKEN_FILE')
    for (const path of [
      '/health/../v1/status',
      '/v1/networks/../status',
      '/v1/networks/a/clusters/../../../status',
      '/v1/status#/health',
    ]) {
      expect((await ask(path)).status, path).toBe(401)
    }
  })
})

describe('TLS', () => {
  test('[API12] the API speaks HTTPS, and says so to a client that speaks plain HTTP', async () => {
    await serve({ ...issued })
    expect((await secure('/v1/status')).status).toBe(200)
    expect((await secure('/v1/transactions', { method: 'POST' })).status).toBe(400)
    const told = { status: 503, body: expect.stringContaining('use https://') }
    expect(await ask('/v1/status')).toMatchObject(told)
    expect(await ask('/v1/transactions', { method: 'POST' }, 'http', 'x'.repeat(3_000_000))).toMatchObject(told)
  })

  test('[API12] a client certificate must come from the configured authority; a token is enough if both are configured', async () => {
    await serve({ ...issued, clientAuthority: authority.ca, tokens: TOKENS })
    const ours = await authority.issue('application')
    const theirs = await (await makeAuthority('ours')).issue('application')
    expect((await secure('/v1/status', { cert: ours.certificate, key: ours.key })).status).toBe(200)
    expect((await secure('/v1/status', bearer(TOKEN))).status).toBe(200)
    const refusal = { status: 401, body: expect.stringContaining('BATON_API_CERTIFICATE') }
    expect(await secure('/v1/status', { cert: theirs.certificate, key: theirs.key })).toMatchObject(refusal)
    expect(await secure('/v1/status')).toMatchObject(refusal)
    expect((await secure('/health')).status).toBe(200)
  })

  test('[API12] a resumed session does not stand for a client certificate', async () => {
    await serve({ ...issued, clientAuthority: authority.ca })
    const options = { host: '127.0.0.1', port: api.address.port, ca: authority.ca }
    const session = await new Promise<Buffer | undefined>((resolve) => {
      const first: TLSSocket = connect(options, () => first.write('GET /health HTTP/1.1\r\nconnection: close\r\n\r\n'))
      let ticket: Buffer | undefined
      first.on('session', (given) => {
        ticket = given
      })
      first.on('close', () => resolve(ticket)).resume()
    })
    const answer = await secure('/v1/status', { session } as RequestOptions)
    expect(answer.status).toBe(401)
  })

  test('[API2] a connection that does not finish its handshake is closed', async () => {
    await serve({ ...issued }, [], { headersMs: 250 })
    for (const beginning of ['', '\x16\x03\x01']) {
      const socket = connectPlain(api.address.port, '127.0.0.1', () => socket.write(beginning))
      await new Promise((resolve) =>
        socket
          .on('error', () => {})
          .once('close', resolve)
          .resume(),
      )
    }
    expect((await secure('/v1/status')).status).toBe(200)
  })

  test('[API8] a stop also ends connections without a handshake', async () => {
    await serve({ ...issued }, [], { headersMs: 3_600_000, requestMs: 3_600_000 })
    const socket = connectPlain(api.address.port, '127.0.0.1').on('error', () => {})
    await new Promise((resolve) => socket.once('connect', resolve))
    const closed = new Promise((resolve) => socket.resume().once('close', resolve))
    await Promise.all([api.stop(0), closed])
  })

  test('[API13] a renewed certificate and a changed list of tokens count without a restart', async () => {
    await serve({ ...issued, tokens: TOKENS })
    const shown = () =>
      new Promise<string>((resolve) => {
        const socket = connect({ host: '127.0.0.1', port: api.address.port, ca: authority.ca }, () => {
          resolve(socket.getPeerX509Certificate()!.toString())
          socket.destroy()
        })
      })
    const before = await shown()
    const renewed = await authority.issue('localhost')
    writeFileSync(join(folder, 'certificate'), renewed.certificate)
    writeFileSync(join(folder, 'key'), renewed.key)
    writeFileSync(join(folder, 'tokens'), 'app another-token-of-it')
    await access.look()
    expect(await shown()).not.toBe(before)
    expect((await secure('/v1/status', bearer(TOKEN))).status).toBe(401)
    expect((await secure('/v1/status', bearer('another-token-of-it'))).status).toBe(200)
  })
})

test('[API13] files that do not fit together leave the old ones in use, and are an error in the log only if they stay so', async () => {
  await serve({ ...issued })
  const files = { certificate: join(folder, 'certificate'), key: join(folder, 'key') }
  const say = (fields: object) => void logged.push(fields)
  const watch = await SecretsWatch.open(files, { info: say, warn: say, error: say })
  const used = watch.secrets
  writeFileSync(files.certificate, (await authority.issue('localhost')).certificate)
  await watch.look()
  expect(logged).toEqual([])
  for (let i = 0; i < 3; i++) await watch.look()
  expect(logged).toMatchObject([
    { event: 'api-files-refused', key: 'key', why: 'it does not belong to the certificate' },
  ])
  expect(watch.secrets).toBe(used)
})

describe('a changed file', () => {
  /** A connection that stays open. `get` gives the status of one more request. */
  async function keptOpen(client: Partial<Issued> = {}, headers = '') {
    const { certificate: cert, key } = client
    const socket = connect({ host: '127.0.0.1', port: api.address.port, ca: authority.ca, cert, key })
    const closed = new Promise((resolve) => socket.on('error', () => {}).once('close', resolve))
    const get = async () => {
      socket.write(`HEAD /v1/status HTTP/1.1\r\n${headers}\r\n`)
      return Number(String((await once(socket, 'data'))[0]).split(' ')[1])
    }
    expect(await get()).toBe(200)
    return { socket, get, closed }
  }

  test('[API13, HO4] a chain that is cut off stays out of use, and does not keep a revoked token alive, nor its open request', async () => {
    await serve({ ...issued, tokens: TOKENS })
    const revoked = await keptOpen({}, `authorization: Bearer ${TOKEN}\r\n`)
    const other = await keptOpen({}, `authorization: Bearer ${HASHED}\r\n`)
    revoked.socket.write(
      `POST /v1/transactions HTTP/1.1\r\nauthorization: Bearer ${TOKEN}\r\ncontent-length: 9\r\n\r\n{`,
    )
    writeFileSync(join(folder, 'certificate'), `${issued.certificate}\n${authority.ca.slice(0, 300)}`)
    writeFileSync(join(folder, 'tokens'), `prometheus ${HASHED}\n`)
    await access.look()
    await revoked.closed
    expect(await other.get()).toBe(200)
    expect((await secure('/v1/status', bearer(TOKEN))).status).toBe(401)
    await access.look()
    expect(logged).toContainEqual({
      event: 'api-files-refused',
      key: 'certificate',
      why: 'one of its certificates is cut off',
    })
  })

  test('[API13] clients of an authority that has left the list lose their connections, and the others keep theirs', async () => {
    const leaving = await makeAuthority('leaving')
    const between = await makeAuthority('between', authority)
    await serve({ ...issued, clientAuthority: `${authority.ca}\n${leaving.ca}` })
    const own = await between.issue('indirect')
    const indirect = { ...own, certificate: `${own.certificate}\n${between.ca}` }
    const stays = await keptOpen(await authority.issue('stays'))
    await keptOpen(indirect)
    const left = await leaving.issue('goes')
    const goes = await keptOpen(left)
    const session = goes.socket.getSession()
    writeFileSync(join(folder, 'clientAuthority'), authority.ca)
    await access.look()
    await goes.closed
    expect(await stays.get()).toBe(200)
    await keptOpen(indirect)
    const again = { cert: left.certificate, key: left.key, session }
    expect((await secure('/v1/status', again as RequestOptions)).status).toBe(401)
  })

  test('[API13] a client certificate ends also on an open connection', async () => {
    await serve({ ...issued, clientAuthority: authority.ca })
    const client = await keptOpen(await authority.issue('application', new Date(Date.now() + 3_600_000)))
    const later = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 7_200_000)
    expect(await client.get().finally(() => later.mockRestore())).toBe(401)
  })

  test('[API13] a certificate that has expired does not replace the one in use', async () => {
    await serve({ ...issued })
    const old = await authority.issue('localhost', new Date(Date.now() - 60_000))
    for (const key of ['certificate', 'key'] as const) writeFileSync(join(folder, key), old[key])
    await access.look()
    expect((await secure('/v1/status')).status).toBe(200)
  })

  test('[API13] a list of tokens counts when it stays as it is, also an empty one, and no token counts while it is gone', async () => {
    await serve({ tokens: TOKENS })
    const file = join(folder, 'tokens')
    rmSync(file)
    await access.look()
    expect(obstacle).toBe(`${file} cannot be used: no such file`)
    expect((await ask('/v1/status', bearer(TOKEN))).status).toBe(401)
    logged = []
    writeFileSync(file, '', { mode: 0o600 })
    await access.look()
    expect((await ask('/v1/status', bearer(TOKEN))).status).toBe(401)
    expect(obstacle).toBeNull()
    expect(logged).toMatchObject([{ event: 'api-files-read' }, { event: 'api-file-doubtful' }])
  })

  test.each([
    ['a line without a name', `a-successor-without-a-name\r\nprometheus ${HASHED}\r\n`],
    ['a byte that is no text', Buffer.from(`caf\xe9\nprometheus ${HASHED}\n`, 'latin1')],
  ])('[API13] a withdrawn token ends although its file has %s, and the good lines count', async (_, content) => {
    await serve({ tokens: TOKENS })
    writeFileSync(join(folder, 'tokens'), content)
    for (const _ of [1, 2]) {
      await access.look()
      const asked = [TOKEN, 'a-successor-without-a-name', HASHED].map((token) => ask('/v1/status', bearer(token)))
      expect((await Promise.all(asked)).map(({ status }) => status)).toEqual([401, 401, 200])
      expect(obstacle).toContain('tokens cannot be used')
    }
  })

  test('[API13] an authority that has left a damaged list ends, and without a good one nobody comes in', async () => {
    const leaving = await makeAuthority('leaving')
    await serve({ ...issued, clientAuthority: `${authority.ca}\n${leaving.ca}` })
    const own = await authority.issue('stays')
    const [stays, goes] = [await keptOpen(own), await keptOpen(await leaving.issue('goes'))]
    writeFileSync(join(folder, 'clientAuthority'), `${authority.ca}\n${leaving.ca.slice(0, 300)}`)
    await access.look()
    await goes.closed
    expect([await stays.get(), obstacle]).toEqual([200, expect.stringContaining('cut off')])
    writeFileSync(join(folder, 'clientAuthority'), 'nothing')
    await access.look()
    await stays.closed
    expect((await secure('/v1/status', { cert: own.certificate, key: own.key })).status).toBe(401)
  })

  test('[HO4] a watch that follows another one goes on with its texts, whatever the files contain', async () => {
    await serve({ ...issued })
    const files = { certificate: join(folder, 'certificate'), key: join(folder, 'key') }
    const log = { info() {}, warn() {}, error() {} }
    const { texts } = await SecretsWatch.open(files, log)
    writeFileSync(files.key, '')
    await expect(SecretsWatch.open(files, log)).rejects.toMatchObject({ code: 'CONFIG_INVALID' })
    expect((await SecretsWatch.open(files, log, texts)).secrets.tls).toMatchObject({ key: issued.key })
  })
})
