/** The web file of the client in workerd without Node's modules, and in Chromium behind one origin. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import {
  type BatonClientOptions,
  importReadingKey,
  openRecord,
  verifyCredential,
} from '../../../node-runtime/src/client/index.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { type TestNetwork, testNetwork } from '../../../node-runtime/src/trial/testing/index.ts'
import { launch } from '../../console/browser.ts'
import { inWorkerd, passOn, postInPage, webProgram } from '../../support/e2e/web-platforms.ts'
import type { Scenes } from '../../support/e2e/web-program.ts'

let net: TestNetwork
let program: string
let origin: string
let openAnswers = 0

/** The first part of a path names a node, a fault of the master, or a bad node. */
const proxy = createServer(async (request, response) => {
  const [, name, path] = /^\/([^/]*)(.*)/.exec(request.url!)!
  const node = net.nodes.find((one) => one.name === name)
  if (node !== undefined) passOn(request, response, node.url + path)
  else if (name === 'kill' || name === 'freeze') {
    await net.heal()
    await (await net.master('c1'))[name]()
    response.end()
  } else if (path === '/master') response.end('{}')
  else if (name === 'flood' || name === 'stall') {
    openAnswers++
    response
      .on('close', () => openAnswers--)
      .writeHead(200, { 'content-type': 'application/json' })
      .write(' ')
    if (name === 'flood') Readable.from(Array(200).fill(Buffer.alloc(1e6, ' '))).pipe(response, { end: false })
  } else if (name === 'refusing')
    response.writeHead(422).end('{"error":"TRANSACTION_REJECTED","message":"FROZEN: the key"}')
  else if (name === 'moved') response.writeHead(307, { location: `/c1-n1${path}` }).end()
  else if (name === 'program.js') response.writeHead(200, { 'content-type': 'text/javascript' }).end(program)
  else response.writeHead(200, { 'content-type': 'text/html' }).end('<title>A page</title>')
})

beforeAll(async () => {
  net = await testNetwork()
  program = await webProgram(join(import.meta.dirname, '../../support/e2e/web-program.ts'), net.folder)
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  origin = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`
})
afterAll(async () => {
  proxy.close().closeAllConnections()
  await net.close()
})

interface Platform {
  readonly urls: readonly string[]
  post(body: string): Promise<string>
  close(): Promise<void>
}

async function workerd(): Promise<Platform> {
  const miniflare = inWorkerd(program)
  const url = await miniflare.ready
  return {
    urls: net.urls,
    post: async (body) => (await fetch(url, { method: 'POST', body })).text(),
    close: () => miniflare.dispose(),
  }
}

async function chromium(): Promise<Platform> {
  const browser = await launch()
  const page = await browser.newPage()
  await page.goto(origin)
  return {
    urls: net.nodes.map(({ name }) => `${origin}/${name}`),
    post: (body) => postInPage(page, body),
    async close() {
      expect(await page.pageErrors().finally(() => browser.close())).toEqual([])
    },
  }
}

describe.each(Object.entries({ workerd, chromium }))('in %s', (name, start) => {
  let platform: Platform
  beforeAll(async () => {
    platform = await start()
    await net.heal()
  })
  afterAll(() => platform.close())

  async function play<Scene extends keyof Scenes>(scene: Scene, own: Partial<BatonClientOptions> = {}) {
    const key = readFileSync(join(net.folder, 'network/owners/c1.key.pem'), 'utf8')
    const options = { urls: platform.urls, genesis: net.genesis, ...own }
    const { result, error } = JSON.parse(await platform.post(JSON.stringify({ scene, origin, options, key, name })))
    expect(error).toBeUndefined()
    return result as Awaited<ReturnType<Scenes[Scene]>>
  }

  test('[API33] what the platform cannot do is refused by name', async () => {
    const named = ['tls.ca', 'tls.certificate', 'tls.key', 'loadKey', 'loadReadingKey']
    expect(await play('refusals')).toEqual(
      named.map((one) => expect.stringMatching(`^BAD_REQUEST: .*${one}.*(Worker|platform)`)),
    )
  })

  test.each([
    ['flood', 60_000, /more than \d+ bytes/],
    ['stall', 1_000, /took too long/],
    ['moved', 60_000, /^UNREACHABLE.*redirect/],
  ])('[API33, LM10] an answer that is endless or leads elsewhere is dropped: %s', async (way, attemptMs, why) => {
    expect(await play('nodes', { urls: [`${origin}/${way}`], attemptMs, retryForMs: 0 })).toMatch(why)
    await expect.poll(() => openAnswers).toBe(0)
  })

  test('[API33, LM10] a node that never ends an answer takes only one attempt of a proven read', async () => {
    expect(
      await play('prove', { urls: [`${origin}/stall`, ...platform.urls], attemptMs: 5_000, retryForMs: 10_000 }),
    ).toBe('done')
  })

  test('[API32, API33] a refusal after a failed connection leaves the outcome unknown', async () => {
    const [closed, refusing] = [`127.0.0.1:${await freePorts(1)}`, `${origin}/refusing`]
    expect(await play('submit', { urls: [refusing] })).toMatch(/^TRANSACTION_REJECTED/)
    expect(await play('submit', { urls: [closed, refusing], retryForMs: 3_000 })).toMatch(
      /^NOT_HELD: the outcome is unknown/,
    )
  })

  test('[API33, SE2] a sealed record opens there and on Node', async () => {
    const { key, readingKey, text } = await play('sealed')
    expect(text).toBe('利率 2.90')
    expect(await openRecord(net.client, key, await importReadingKey(readingKey))).toMatchObject({ text })
  })

  test('[API33, DI5] a status list revokes there and on Node', async () => {
    const { issuer, jwt, outcome } = await play('revoked')
    expect(outcome).toMatch(/revoked/i)
    await expect(verifyCredential(net.client, jwt, { issuer })).rejects.toThrow(/revoked/i)
  })

  test('[API37] eight subscriptions do not starve writes, and each yields all of them', async () => {
    expect(await play('subscribers')).toEqual(Array(8).fill(8))
  })

  test('[API33] writes, a subscription and a proven read outlast a killed and a frozen master', async () => {
    expect(await play('failover')).toMatchObject({ value: { value: 'freeze' }, executed: 3 })
  })
})
