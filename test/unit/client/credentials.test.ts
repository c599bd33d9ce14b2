/** The client and the commands with nodes that have TLS and ask for a token or a certificate. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeAll, describe, expect, test } from 'vitest'
import type { ApiServer } from '../../../node-runtime/src/api/server.ts'
import { apiCredentials } from '../../../node-runtime/src/client/api-credentials.ts'
import { AuthorityClient } from '../../../node-runtime/src/client/authority-client.ts'
import { BatonClient, type BatonClientOptions } from '../../../node-runtime/src/client/baton-client.ts'
import { type ApiTexts, readSecrets } from '../../../node-runtime/src/setup/config/api-secrets.ts'
import { type Issued, makeAuthority, type TestAuthority } from '../../support/connections/x509.ts'
import { createMemoryService, type MemoryService } from '../api/memory-service.ts'
import { startApi } from '../api/start-api.ts'
import { runBaton } from '../cli/run-baton.ts'

const TOKEN = 'a-token-of-an-application'
const TRANSACTION = new Uint8Array([1, 2, 3, 4, 5])

interface Node {
  readonly service: MemoryService
  readonly api: ApiServer
  readonly address: string
}

const nodes: Node[] = []
const clients: BatonClient[] = []
let authority: TestAuthority
let issued: Issued

beforeAll(async () => {
  authority = await makeAuthority('ours')
  issued = await authority.issue('localhost')
})
afterEach(async () => {
  await Promise.all(clients.splice(0).map((client) => client.close()))
  await Promise.all(nodes.splice(0).map(({ api }) => api.stop(0)))
})

async function start(texts: ApiTexts): Promise<Node> {
  const read = readSecrets(texts)
  if (!read.ok) throw new Error(read.why)
  const service = createMemoryService()
  const access = { names: { names: new Set<string>(), tell: null }, secrets: () => read.value }
  const listen = { host: '127.0.0.1', port: 0 }
  const api = await startApi(service, { listen, access, report: () => {}, refused: () => {} })
  const node = { service, api, address: `127.0.0.1:${api.address.port}` }
  nodes.push(node)
  return node
}

function open(options: BatonClientOptions): BatonClient {
  const client = new BatonClient({ retryForMs: 0, ...options })
  clients.push(client)
  return client
}

describe('the client library', () => {
  test('[API12] submits over TLS with a token, and then needs no scheme in an address', async () => {
    const { address, service } = await start({ ...issued, tokens: `app ${TOKEN}` })
    const client = open({ urls: [address], tls: { ca: authority.ca }, token: TOKEN })
    expect(await client.submit(TRANSACTION)).toMatchObject({ receipt: { ok: true } })
    expect(service.submitted).toHaveLength(1)
  })

  test('[API12] shows its certificate', async () => {
    const { address } = await start({ ...issued, clientAuthority: authority.ca })
    const own = await authority.issue('application')
    const urls = [`https://${address}`]
    expect(await open({ urls, tls: { ca: authority.ca, ...own } }).status()).toMatchObject({ network: 'trade' })
    await expect(open({ urls, tls: { ca: authority.ca } }).status()).rejects.toMatchObject({ code: 'UNAUTHENTICATED' })
  })

  test('[API12] sends its token only to given nodes, and goes on with them when a found master does not accept it', async () => {
    const tokens = `app ${TOKEN}`
    const [own, other] = [await start({ ...issued, tokens }), await start({ ...issued, tokens })]
    const found = {
      cluster: 'c2',
      generation: 1,
      epoch: 1,
      node: 'c2-n1',
      apiAddress: other.address,
      recovering: false,
    }
    own.service.known = {
      ...own.service.known,
      masters: [{ ...found, credential: { grant: 'a.b.c', certificate: 'a.b.c' } }] as never,
    }
    const urls = [`https://${own.address}`]
    const client = open({ urls, route: 'masters', tls: { ca: authority.ca }, token: TOKEN, retryForMs: 3_000 })
    expect(await client.masters()).toMatchObject([{ node: 'c2-n1', url: `https://${other.address}` }])
    expect(await client.submit(TRANSACTION)).toMatchObject({ receipt: { ok: true } })
    expect([own, other].map(({ service }) => service.submitted.length)).toEqual([1, 0])
  })

  test('[API12] says what to do when scheme, authority or token do not fit', async () => {
    const [secure, plain] = [await start({ ...issued, tokens: `app ${TOKEN}` }), await start({})]
    const tls = { ca: authority.ca }
    const failure = (options: BatonClientOptions) =>
      open(options)
        .status()
        .catch((error: unknown) => error)
    expect(await failure({ urls: [secure.address] })).toMatchObject({
      code: 'UNREACHABLE',
      remedy: expect.stringContaining('use https://'),
    })
    expect(await failure({ urls: [`https://${secure.address}`] })).toMatchObject({
      code: 'UNREACHABLE',
      remedy: expect.stringContaining('BATON_API_CA'),
    })
    expect(await failure({ urls: [secure.address], tls })).toMatchObject({
      code: 'UNAUTHENTICATED',
      remedy: expect.stringContaining('BATON_API_TOKEN_FILE'),
    })
    expect(await failure({ urls: [plain.address], tls })).toMatchObject({
      code: 'UNREACHABLE',
      message: expect.stringContaining('it does not speak TLS'),
    })
  })
})

test('[MJ1] the client of operators accepts an authority of its own beside the public ones', async () => {
  const { address } = await start({ ...issued })
  const ask = (ca: { readonly ca?: string }) => {
    const client = new AuthorityClient({ url: `https://${address}`, network: 'trade' as never, token: 'x', ...ca })
    return client.status('c1').catch((error: unknown) => error)
  }
  expect(await ask({})).toMatchObject({ code: 'UNREACHABLE' })
  expect(await ask({ ca: authority.ca })).toMatchObject({ code: 'NOT_FOUND' })
})

test('[API12, CLI1] the commands take the files from the environment, and say what is missing', async () => {
  const { address } = await start({ ...issued, tokens: `ann ${TOKEN}` })
  const folder = mkdtempSync(join(tmpdir(), 'baton-credentials-'))
  const file = (name: string, text: string) => {
    writeFileSync(join(folder, name), text)
    return join(folder, name)
  }
  const env = { BATON_URL: `https://${address}`, BATON_API_CA: file('ca', authority.ca) }
  const [without, seen] = await Promise.all([
    runBaton(['status'], { env }),
    runBaton(['status', '--json'], { env: { ...env, BATON_API_TOKEN_FILE: file('token', `${TOKEN}\n`) } }),
  ])
  rmSync(folder, { recursive: true })
  expect(without).toMatchObject({ status: 69, stderr: expect.stringContaining('BATON_API_TOKEN_FILE') })
  expect(seen).toMatchObject({ status: 0, stdout: expect.stringContaining('"network":"trade"') })
  expect(() => apiCredentials({ BATON_API_TOKEN_FILE: '/no' })).toThrow('BATON_API_TOKEN_FILE=/no cannot be read')
})
