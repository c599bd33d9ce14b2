/** The Java library against the real API of a node, and against nodes that lie, lag, fall silent or ask for credentials. */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer, get, type IncomingMessage, type RequestListener, type ServerResponse } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import type { AddressInfo, Server } from 'node:net'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { isDeepStrictEqual } from 'node:util'
import { encodeCanonical } from '@baton/shared/base/codec/cbor'
import { decodeFields } from '@baton/shared/base/codec/decode-fields'
import { toBase64Url } from '@baton/shared/base/crypto/bytes'
import { exportPrivateJwk } from '@baton/shared/base/crypto/keys'
import { encodeOwnedAction, readOwnedAction } from '@baton/shared/core/chain/codec/owned-action'
import { createParser } from 'eventsource-parser'
import { afterAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { VERSION } from '../../../node-runtime/src/platform/program/version.ts'
import signing from '../../../shared/formats/signing-vectors.json' with { type: 'json' }
import { seedOr } from '../../checks/seed.ts'
import { balancerOf } from '../../support/connections/balancer.ts'
import { makeAuthority } from '../../support/connections/x509.ts'
import { type JavaOptions, startJava, withoutNulls } from '../../support/java/driver.ts'
import { LIBRARY, MAVEN_MS, maven } from '../../support/java/maven.ts'
import { CLUSTERS, provenChangesOf } from '../../support/samples/signed-chain.ts'
import { type Call, lyingTo, pathsOf } from '../../unit/client/lies.ts'
import { BUYER, HEIR, type Json, provingNode, SELLER, sellInvoice } from '../../unit/client/proving-node.ts'
import { inKeyOrder, ODD_KEYS, ODD_PREFIXES, writeRecords } from '../../unit/client/records.ts'
import { publicKey } from '../../unit/ledger/ledger-network.ts'
import { Cases } from '../../verifier/cases.ts'

const [java, node] = await Promise.all([startJava(), provingNode()])
const ids = await sellInvoice(node)
const { genesis, liar } = node
const key = join(node.folder, 'seller.json')
writeFileSync(key, await exportPrivateJwk(SELLER))
beforeEach(() => {
  liar.lie = (_, body) => body
})
afterAll(async () => {
  java.stop()
  await node.stop()
})

async function clientOf(nodes: readonly string[], options: Partial<JavaOptions> = {}) {
  const client = await java.client({ genesis, nodes, attemptMs: 60_000, ...options })
  onTestFinished(() => client.call('close'))
  return client
}

async function addressOf(server: Server & { closeAllConnections(): void }): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close().closeAllConnections())
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}
const serving = (answer: RequestListener) => addressOf(createServer(answer))
const said = async (path: string): Promise<Json> => (await fetch(`http://${node.url}${path}`)).json()

/** Gives the request to the honest node. */
async function ask(request: IncomingMessage): Promise<Response> {
  const body = request.method === 'POST' ? await buffer(request) : null
  return fetch(`http://${node.url}${request.url}`, {
    method: request.method!,
    body,
    headers: { 'content-type': 'application/cbor' },
  })
}

async function pass(request: IncomingMessage, response: ServerResponse, headers = {}): Promise<void> {
  const answer = await ask(request)
  response.writeHead(answer.status, headers).end(await answer.text())
}

function refuse(response: ServerResponse, status: number, error: string, message = 'no', details = {}): void {
  response.writeHead(status).end(JSON.stringify({ error, message, details }))
}

test(
  '[API31] its own tests pass, with the vectors of signing and of proofs, and its Javadoc builds',
  async () => {
    const output = await maven(LIBRARY, 'verify', 'javadoc:javadoc')
    expect(Number(/Tests run: (\d+), Failures: 0, Errors: 0, Skipped: 0\n/.exec(output)?.[1])).toBeGreaterThan(180)
  },
  MAVEN_MS,
)

test('[ID6] it accepts exactly the signatures that hold without the cofactor', async () => {
  const cases = new Cases(seedOr(6))
  const all = Array.from({ length: 1_000 }, () => cases.next())
  const verdicts = await java.call(
    'verify',
    all.map(({ keyBytes, message, signature }) => [keyBytes, message, signature].map(toBase64Url)),
  )
  expect(all.filter(({ valid }, at) => valid !== verdicts[at]).map(({ kind }) => kind)).toEqual([])
})

test('[API31] it reads every action that can be in a block, so that no writer can stop a subscription', async () => {
  const texts = [
    '',
    ' ',
    'a/b',
    'c1/.',
    'e\u0301\u200b\n',
    '\ufeff🧾',
    ...[64, 128, 140, 256].map((length) => 'x'.repeat(length)),
  ]
  const edges = [null, true, -1, 0, 1, 14, Number.MAX_SAFE_INTEGER, new Uint8Array(32), [], ...texts]
  const changed = (value: unknown): unknown[] =>
    Array.isArray(value)
      ? [value.slice(0, -1), ...value.flatMap((item, at) => changed(item).map((other) => value.with(at, other)))]
      : edges
  const signed = signing.transactions.flatMap(({ transaction }: Json) => transaction.actions ?? [])
  const actions = [...signed, { kind: 'call', name: 'a', arguments: { b: 1, c: ['d'] } }].map(encodeOwnedAction)
  const readable = actions.flatMap(changed).flatMap((items) => {
    const bytes = encodeCanonical(items)
    const read = decodeFields(bytes, readOwnedAction)
    return read.ok ? { bytes, action: read.value } : []
  })
  expect(readable.length).toBeGreaterThan(400)
  expect(
    await java.call(
      'decode',
      readable.map(({ bytes }) => toBase64Url(bytes)),
    ),
  ).toEqual(readable.map(({ action }) => action))
})

test('[API21, API31] whatever a node says, a read returns the truth or fails', async () => {
  const calls: readonly Call[] = [
    ...pathsOf(ids).map((path): Call => ['read', { path }]),
    ['transaction', ids.refused],
    ['transaction', ids.approval],
    ['effects', ids.approval],
    ['block', 2],
    ['block', 4],
    ['blocks', { from: 3, to: 5 }],
    ['search', { key: 'invoice/10' }],
    ['search', { account: BUYER.publicKey }],
    ['search', { writers: 'invoice/1' }],
    ['members', null],
  ]
  // One client for all lies, so that none of them may leave a trace in it.
  const client = await clientOf([liar.url], { retryForMs: 0 })
  const lying = await lyingTo(
    {
      make: ([name, argument]) => client.call(name, argument),
      withoutWithheld([name], truth, got) {
        const isShown = (one: Json) => got.transactions.some((other: Json) => isDeepStrictEqual(one, other))
        return name === 'search' ? { ...got, transactions: truth.transactions.filter(isShown) } : truth
      },
    },
    node,
    calls,
  )
  const queries = lying.asked.filter(({ path }) => path.startsWith('/v1/query'))
  expect(queries.map(({ truth }) => truth.value)).toEqual(queries.map(({ body }) => withoutNulls(body.value)))
  await lying.inEachField(2)
  await lying.inAnyField(500)
}, 600_000)

test('[API36] the balance of an asset that does not exist is not found, and an empty one is 0', async () => {
  const client = await clientOf([node.url])
  const balance = (asset: string) => client.call('read', { path: `balance/${publicKey(99)}/${asset}` })
  expect(await balance('c1/eur')).toMatchObject({ value: 0 })
  await expect(balance('c1/none')).rejects.toMatchObject({
    type: 'NotFoundException',
    code: 'NOT_FOUND',
    message: expect.stringContaining('there is no asset c1/none'),
  })
})

test('[API35] it lists the same pages as the node, and takes no changed entry', async () => {
  const own = await provingNode()
  onTestFinished(own.stop)
  await sellInvoice(own)
  const named = (prefix: string, length: number) => Array.from({ length }, (_, number) => `${prefix}${number}`)
  const [many, large] = [named('many/ +%;🧾', 150), named('large/', 10)]
  await writeRecords(own, [...ODD_KEYS, ...many])
  await writeRecords(own, large, 'x'.repeat(32 * 1024))
  const all = inKeyOrder(['invoice/1', 'invoice/10', ...ODD_KEYS, ...many, ...large])
  const client = await clientOf([own.liar.url], { genesis: own.genesis, retryForMs: 0 })
  for (const of of [...ODD_PREFIXES, 'many/', 'large/']) {
    const keys: string[] = []
    let after: string | undefined
    do {
      const page = await client.call('records', { of, after })
      const { records, next } = await own.read((other) => other.records(of, { after }))
      expect(page).toEqual(withoutNulls({ entries: records.map(({ key, ...rest }) => [key, rest]), next }))
      keys.push(...records.map(({ key }) => key))
      after = page.next
    } while (after !== undefined)
    expect(keys).toEqual(all.filter((one) => one.startsWith(of)))
  }
  expect(await client.call('holdings', { of: HEIR.publicKey })).toEqual({ entries: [['c1/eur', 303]] })
  for (const empty of [{ of: BUYER.publicKey }, { of: HEIR.publicKey, after: 'c1/eur' }])
    expect(await client.call('holdings', empty)).toEqual({ entries: [] })
  await expect(client.call('records', { of: 'a', after: 'b' })).rejects.toMatchObject({
    type: 'IllegalArgumentException',
  })
  own.liar.lie = (_, body) => {
    if (body.reads) body.reads.entries[0].value = body.reads.entries[1].value
    return body
  }
  await expect(client.call('records', { of: 'invoice/' })).rejects.toMatchObject({ type: 'NotProvenException' })
})

describe('reads', () => {
  const path = 'record/old'
  const write = (value: string) => node.decide([SELLER, { kind: 'put', key: 'old', value }]).then(() => node.decide())

  test('[API21] a true answer that is old is refused by height, by age and after a newer one, and the next node is asked', async () => {
    await write('old')
    const old = await said(`/v1/query?path=${path}`)
    await write('new')
    const client = await clientOf([liar.url], { retryForMs: 0 })
    const { height } = await client.call('read', { path })
    liar.lie = (asked, body) => (asked.startsWith('/v1/query') ? old : body)
    const tooOld = { type: 'NotProvenException', message: expect.stringContaining('too old') }
    await expect(client.call('read', { path })).rejects.toMatchObject(tooOld)
    const fresh = await clientOf([liar.url], { retryForMs: 0 })
    await expect(fresh.call('read', { path, minHeight: height })).rejects.toMatchObject(tooOld)
    await expect(fresh.call('read', { path, maxAgeMs: 0 })).rejects.toMatchObject(tooOld)
    expect((await fresh.call('read', { path })).value.value).toBe('old')
    expect((await (await clientOf([liar.url, node.url])).call('read', { path, minHeight: height })).value.value).toBe(
      'new',
    )
  })

  test('[API25, API31] a node that cannot know gives no state and no absence, unless the caller allows that', async () => {
    const stale = await serving((request, response) => void pass(request, response, { 'x-baton-stale': 'cut-off' }))
    const alone = await clientOf([stale], { retryForMs: 0 })
    await expect(alone.call('read', { path })).rejects.toMatchObject({ type: 'UnavailableException', code: 'STALE' })
    await expect(alone.call('state', '0'.repeat(64))).rejects.toMatchObject({ code: 'STALE' })
    expect(await alone.call('read', { path, allowStale: true })).toMatchObject({ stale: 'cut-off' })
    expect(await alone.call('state', ids.first)).toBe('DECIDED')
    expect(await (await clientOf([stale, node.url])).call('read', { path, allowStale: true })).not.toHaveProperty(
      'stale',
    )
  })

  test('[HI4, ID10] a node that lacks a block or has another genesis is passed, and the last one is named', async () => {
    const lacking = await serving((_, response) => refuse(response, 503, 'NOT_HERE'))
    const other = await serving((_, response) =>
      response.writeHead(200, { 'x-baton-genesis': '0'.repeat(64) }).end('{}'),
    )
    const client = await clientOf([lacking, other, node.url])
    expect(await client.call('block', 2)).toMatchObject({ height: 2 })
    expect(await (await client.follow('1')).call('take', 1)).toMatchObject([{ item: { height: 2 } }])
    expect(await client.call('state', '0'.repeat(64))).toBe('UNKNOWN')
    const alone = await clientOf([lacking])
    await expect(alone.call('block', 2)).rejects.toMatchObject({ type: 'NotFoundException', code: 'NOT_HERE' })
    await expect((await alone.follow('1')).call('take', 1)).rejects.toMatchObject({ code: 'NOT_HERE' })
    await expect((await clientOf([other])).call('block', 2)).rejects.toMatchObject({ code: 'OTHER_NETWORK' })
    await expect(alone.call('state', '0'.repeat(64))).rejects.toMatchObject({ code: 'NOT_HERE' })
  })

  test('[API26, MB6] one node cannot hide a change of the members from a client that knows another, or has its notices', async () => {
    const chain = provenChangesOf(genesis)
    await chain.next({ kind: 'remove', cluster: CLUSTERS[3]!, reason: 'ejected' })
    const knowing = await serving(({ url }, response) =>
      response.end(JSON.stringify(url === '/v1/masters' ? { changes: 1 } : { changes: chain.lines, more: false })),
    )
    while ((await said('/v1/status')).height < 13) await node.decide()
    const { sets, notices } = await (await clientOf([knowing])).call('members')
    expect(sets.at(-1)).toMatchObject({ from: 12, former: ['c4'] })
    // The honest node's chain has not made the change, so it stands for that of the former members.
    for (const client of [
      await clientOf([node.url, knowing], { retryForMs: 500 }),
      await clientOf([node.url], { notices, retryForMs: 0 }),
    ]) {
      await expect.poll(() => client.call('block', 12).catch(({ code }) => code)).toBe('PROOF_INVALID')
      expect(await client.call('block', 9)).toMatchObject({ height: 9 })
    }
    await expect(java.client({ genesis, nodes: [node.url], notices: [`${notices[0]}A`] })).rejects.toMatchObject({
      type: 'IllegalArgumentException',
    })
  })

  test('[API26, API31] a change behind more false notices than a call waits for is learned all the same', async () => {
    const chain = provenChangesOf(genesis)
    await chain.next({ kind: 'remove', cluster: CLUSTERS[3]!, reason: 'ejected' })
    const notices = Array.from({ length: 512 }, (_, at) => `false ${at}`)
    const noisy = await serving(({ url }, response) =>
      response.end(
        JSON.stringify(url === '/v1/masters' ? { notices, changes: 1 } : { changes: chain.lines, more: false }),
      ),
    )
    expect((await (await clientOf([noisy])).call('members')).sets.at(-1)).toMatchObject({ former: ['c4'] })
  })
})

describe('writes', () => {
  const pay = (reference: string, amount = 1) => ({
    key,
    reference,
    actions: [{ kind: 'pay', asset: 'c1/eur', to: HEIR.publicKey, amount }],
  })
  const onSubmit = (instead: RequestListener) =>
    serving((request, response) => void (request.method === 'POST' ? instead : pass)(request, response))

  test('[API20] a reference executes once, also between the two libraries, and other content is refused', async () => {
    const client = await clientOf([node.url])
    const first = await client.call('execute', pay('once'))
    expect(await client.call('execute', pay('once'))).toEqual({ ...first, repeated: true })
    await expect(client.call('execute', pay('once', 2))).rejects.toMatchObject({
      type: 'RefusedException',
      code: 'REFERENCE_USED',
    })
    await expect(client.call('execute', pay('much', 1e9))).rejects.toMatchObject({
      type: 'RefusedException',
      code: 'INSUFFICIENT_BALANCE',
    })
    const actions = [{ kind: 'put', key: 'only-once', value: 'ü', ifVersion: 0 }] as const
    const { receipt } = await node.read((other) => other.execute(SELLER, actions, { reference: 'put' }), {
      urls: [node.url],
    })
    expect(await client.call('execute', { key, reference: 'put', actions })).toEqual({ ...receipt, repeated: true })
  })

  test('[API32] a transaction that may have reached a node is said to be refused only for a cause that never ends', async () => {
    const swallowing = await onSubmit((_, response) => response.destroy())
    const refusing = await onSubmit((_, response) => refuse(response, 400, 'TRANSACTION_NETWORK'))
    const rejecting = (refusal: string) =>
      onSubmit((_, response) => refuse(response, 409, 'TRANSACTION_REJECTED', 'no', { refusal }))
    const stale = await onSubmit((_, response) =>
      refuse(response.setHeader('x-baton-stale', 'behind'), 409, 'TRANSACTION_REJECTED', 'not yet', {
        refusal: 'UNKNOWN_KEY',
      }),
    )
    const strict = await onSubmit((_, response) => refuse(response, 401, 'UNAUTHENTICATED'))
    const forging = await onSubmit((_, response) =>
      response.end(JSON.stringify({ receipt: { id: ids.first, height: 2, index: 0, ok: true } })),
    )
    const closed = createServer()
    const dead = await addressOf(closed)
    closed.close()
    const outcomeAt = async (...nodes: string[]) =>
      (await clientOf(nodes, { retryForMs: 3_000 })).call('execute', pay('never')).catch(({ type }) => type)
    const all = [
      [swallowing],
      [swallowing, refusing],
      [swallowing, strict],
      [swallowing, await rejecting('QUOTA_EXCEEDED')],
      [stale],
      [forging],
      [swallowing, await rejecting('VERSION_CONFLICT')],
      [stale, refusing],
      [dead, refusing],
      [strict],
      [dead],
    ]
    expect(await Promise.all(all.map((nodes) => outcomeAt(...nodes)))).toEqual([
      ...Array(6).fill('OutcomeUnknownException'),
      ...Array(3).fill('RefusedException'),
      'BatonException',
      'UnavailableException',
    ])
  })

  test.each([true, false])(
    '[API20, API32] a repeat is not refused by the word of a node that lags (the refusal names its height: %s)',
    async (isNamed) => {
      const order = pay(`lagging-${isNamed}`)
      const old = await said(`/v1/query?path=reference/${SELLER.publicKey}/${order.reference}`)
      await node.decide()
      const first = await (await clientOf([node.url])).call('execute', order)
      const lagging = await serving(async (request, response) => {
        const details = isNamed ? { height: first.height } : {}
        if (request.method === 'POST') refuse(response, 409, 'TRANSACTION_REJECTED', 'QUOTA_EXCEEDED: used', details)
        else if (request.url!.startsWith('/v1/query')) response.end(JSON.stringify(old))
        else await pass(request, response)
      })
      await expect((await clientOf([lagging], { retryForMs: 0 })).call('execute', order)).rejects.toMatchObject({
        type: 'OutcomeUnknownException',
        message: expect.stringContaining('too old'),
      })
      expect(await (await clientOf([lagging, node.url])).call('execute', order)).toEqual({ ...first, repeated: true })
    },
  )

  test('[HI4, API31] a node that lacks the earlier ids cannot refuse an expired transaction', async () => {
    const rejecting = (details: object) =>
      onSubmit((_, response) => refuse(response, 400, 'TRANSACTION_REJECTED', 'no', details))
    const lacking = await rejecting({ refusal: 'EXPIRED', mayBeExecuted: true })
    const knowing = await rejecting({ refusal: 'EXPIRED' })
    const outcomeAt = async (...nodes: string[]) =>
      (await clientOf(nodes)).call('execute', pay('expired')).catch(({ type }) => type)
    expect(await outcomeAt(lacking)).toBe('OutcomeUnknownException')
    expect(await outcomeAt(lacking, knowing)).toBe('RefusedException')
    expect(await outcomeAt(lacking, node.url)).toMatchObject({ ok: true })
  })

  test('[API32, HI4] the fields of a refusal decide, whatever its text says', async () => {
    const swallowing = await onSubmit((_, response) => response.destroy())
    const doubt = 'EXPIRED: its last height was 9. It may have been executed'
    const outcomeOf = async (why: string, details: object, ...before: string[]) => {
      const rejecting = await onSubmit((_, response) => refuse(response, 409, 'TRANSACTION_REJECTED', why, details))
      return (await clientOf([...before, rejecting])).call('execute', pay('fields')).catch(({ type }) => type)
    }
    expect([
      await outcomeOf('no', { refusal: 'VERSION_CONFLICT' }, swallowing),
      await outcomeOf(doubt, { refusal: 'EXPIRED' }),
      await outcomeOf('VERSION_CONFLICT: no', { refusal: 'QUOTA_EXCEEDED' }, swallowing),
      await outcomeOf('no', { refusal: 'EXPIRED', mayBeExecuted: true }),
    ]).toEqual(['RefusedException', 'RefusedException', 'OutcomeUnknownException', 'OutcomeUnknownException'])
  })

  test('[LM7] a node with a full disk is passed, and is named if no other node answers', async () => {
    const full = await onSubmit((_, response) => refuse(response, 507, 'STORAGE_FULL'))
    const down = await serving((_, response) => response.destroy())
    expect(await (await clientOf([full, node.url])).call('execute', pay('full'))).toMatchObject({ ok: true })
    await expect(
      (await clientOf([full, down], { retryForMs: 3_000 })).call('execute', pay('full')),
    ).rejects.toMatchObject({ type: 'OutcomeUnknownException', message: expect.stringContaining('STORAGE_FULL') })
  })

  test('[API24] a node that only says it is ahead gets a subscription, but no payment', async () => {
    const subscribed = Promise.withResolvers<void>()
    const boasting = await serving(async (request, response) => {
      if (request.method === 'POST') return refuse(response, 400, 'TRANSACTION_MALFORMED')
      if (request.url === '/v1/status') response.end(JSON.stringify({ ...(await said('/v1/status')), height: 1e9 }))
      else if (request.url!.includes('/stream')) response.write(': tip 0\n\n', () => subscribed.resolve())
      else await pass(request, response)
    })
    const client = await clientOf([node.url, boasting])
    await client.call('execute', pay('before the boast'))
    const blocks = await client.follow('1000000')
    const taken = blocks.call('take', 1)
    await subscribed.promise
    expect(await client.call('execute', pay('after the boast'))).toMatchObject({ ok: true })
    await blocks.call('close')
    await taken
  })

  test('[API9] a silent node is left long before the time of an attempt is over, and avoided; a slow one keeps its call', async () => {
    let [isSilent, posts] = [false, 0]
    const first = await serving((request, response) => {
      if (request.method === 'POST') posts++
      if (request.url === '/master' && !isSilent) response.end('{}')
      else if (!isSilent) setTimeout(() => void pass(request, response), request.method === 'POST' ? 1_500 : 0)
    })
    let others = 0
    const second = await onSubmit((request, response) => void pass(request, response).then(() => others++))
    const client = await clientOf([first, second], { attemptMs: 600_000, retryForMs: 600_000 })
    await client.call('execute', pay('slow'))
    expect([posts, others]).toEqual([1, 0])
    isSilent = true
    await client.call('execute', pay('silent'))
    await client.call('execute', pay('avoided'))
    expect([posts, others]).toEqual([2, 2])
  })

  test('[API34] a late write also goes to the next node, whose refusal does not count', async () => {
    let [lateMs, refuses, copies] = [0, true, 0]
    const first = await serving((request, response) => {
      setTimeout(() => void pass(request, response), request.method === 'POST' ? lateMs : 0).unref()
    })
    const second = await onSubmit((request, response) => {
      copies++
      if (refuses) refuse(response, 400, 'TRANSACTION_MALFORMED')
      else void pass(request, response)
    })
    const client = await clientOf([first, second], { attemptMs: 600_000, retryForMs: 600_000 })
    await client.call('execute', pay('usual'))
    lateMs = 8_000
    expect([await client.call('execute', pay('late')), copies]).toMatchObject([{ ok: true }, 1])
    ;[lateMs, refuses] = [600_000, false]
    expect([await client.call('execute', pay('copied')), copies]).toMatchObject([{ ok: true }, 2])
  })

  test('[API9] a write returns from a silent node to one that is cut off', async () => {
    let posts = 0
    const cutOff = await serving((request, response) => {
      if (request.url === '/master') response.writeHead(503).end('{"cutOff":true}')
      else if (request.method !== 'POST' || posts++ > 0) void pass(request, response)
    })
    const client = await clientOf([cutOff, await serving(() => {})], { attemptMs: 600_000, retryForMs: 600_000 })
    expect([await client.call('execute', pay('stranded')), posts]).toMatchObject([{ ok: true }, 2])
  })

  test('[API9] behind one address, a call leaves a silent node; a single slow node gets no transaction twice', async () => {
    let [silent, posts] = ['', 0]
    const named = (name: string, slowMs = 0) =>
      serving((request, response) => {
        const isPost = request.method === 'POST'
        if (isPost) posts++
        if (name !== silent)
          setTimeout(() => void pass(request, response, { 'x-baton-node': name }), isPost ? slowMs : 0)
      })
    await (await clientOf([await named('slow', 1_500)])).call('execute', pay('slow and alone'))
    expect(posts).toBe(1)
    const client = await clientOf([await balancerOf([await named('a'), await named('b')])], { attemptMs: 600_000 })
    await client.call('execute', pay('before a silence'))
    for (silent of ['a', 'b']) await client.call('execute', pay(`while ${silent} is silent`))
  })

  test('[API24] a subscription leaves a silent node long before the time of an attempt is over', async () => {
    const silent = await serving((request, response) =>
      request.url!.includes('/stream') ? void response.write(': tip 0\n\n') : void pass(request, response),
    )
    for (const nodes of [[silent, node.url], [await balancerOf([silent, node.url])]]) {
      const blocks = await (await clientOf(nodes, { attemptMs: 600_000 })).follow('1')
      expect(await blocks.call('take', 1)).toMatchObject([{ item: { height: 2 } }])
    }
  })

  test('[API12] it checks the certificate of a node, and shows its own certificate and its token', async () => {
    const [ours, theirs] = [await makeAuthority('ours'), await makeAuthority('theirs')]
    const [own, { certificate: cert, key: serverKey }] = [await ours.issue('client'), await ours.issue('localhost')]
    const [ca, certificate, ownKey, otherCa] = [ours.ca, own.certificate, own.key, theirs.ca].map((text, at) => {
      writeFileSync(join(node.folder, `${at}.pem`), text)
      return join(node.folder, `${at}.pem`)
    }) as [string, string, string, string]
    const server = createTlsServer({ cert, key: serverKey, ca: ours.ca, requestCert: true }, (request, response) => {
      if (request.headers.authorization === 'Bearer secret') void pass(request, response)
      else refuse(response, 401, 'UNAUTHENTICATED')
    })
    const nodes = [await addressOf(server)]
    const readWith = async (options: Partial<JavaOptions>) =>
      (await clientOf(nodes, { retryForMs: 0, ...options })).call('block', 2).then(
        ({ height }) => height,
        ({ code }) => code,
      )
    expect(await readWith({ tls: [ca, certificate, ownKey], token: 'secret\n' })).toBe(2)
    expect(await readWith({ tls: [ca, certificate, ownKey], token: 'wrong' })).toBe('UNAUTHENTICATED')
    expect(await readWith({ tls: [ca], token: 'secret' })).toBe('UNREACHABLE')
    expect(await readWith({ tls: [otherCa, certificate, ownKey], token: 'secret' })).toBe('UNREACHABLE')
  })
})

describe('subscriptions', () => {
  const event = (block: Json) => `event: block\ndata: ${JSON.stringify(block)}\n\n`

  /** A node whose stream has what `lie` makes of each true block, and then stays open. */
  const streaming = (lie: (block: Json) => string) =>
    serving(async (request, response) => {
      if (!request.url!.includes('/stream')) return pass(request, response)
      const parser = createParser({
        onEvent: ({ data }) => response.write(lie(JSON.parse(data))),
        onComment: (comment) => response.write(`: ${comment}\n\n`),
      })
      const stream = get(`http://${node.url}${request.url}`, (answer) =>
        answer.setEncoding('utf8').on('data', parser.feed),
      )
      response.once('close', () => stream.destroy())
    })
  const at = (height: number, lie: (block: Json) => string) => (block: Json) =>
    block.height === height ? lie(block) : event(block)
  const withoutNext = (block: Json) => ({ ...block, evidence: { ...block.evidence, next: null } })
  const firstBlocks = async (nodes: string[], what?: { filter: object }, retryForMs = 30_000) =>
    (await (await clientOf(nodes, { retryForMs, attemptMs: 3_000 })).follow('0', what)).call('take', 6)

  test.each<[string, (block: Json) => string, object?]>([
    ['leaves out a block', () => ''],
    ['repeats a block', (block) => event(block) + event(block)],
    [
      'leaves out a transaction',
      (block) => event({ ...block, transactions: block.transactions.slice(1), receipts: block.receipts.slice(1) }),
    ],
    [
      'swaps the receipts of a block that the next one certifies',
      (block) => event({ ...withoutNext(block), receipts: block.receipts.toReversed() }),
    ],
    ['cuts an event off', (block) => event(block).slice(0, 500)],
    [
      'repeats a filtered transaction',
      (block) => event({ ...block, executed: [...block.executed, ...block.executed] }),
      { key: 'invoice/' },
    ],
    [
      'changes a filtered receipt',
      (block) =>
        event({ ...block, executed: [{ ...block.executed[0], receiptBytes: block.executed[1].receiptBytes }] }),
      { key: 'invoice/' },
    ],
  ])('[API24, API31] a node that %s is left, and no block is missed or repeated', async (_, lie, filter) => {
    const [lying, what] = [await streaming(at(2, lie)), filter && { filter }]
    expect(await firstBlocks([lying, node.url], what)).toEqual(await firstBlocks([node.url], what))
  })

  test('[API24] a block waits for the header that certifies it, and a node that gets no more blocks is left', async () => {
    const truth = await firstBlocks([node.url])
    expect(await firstBlocks([await streaming((block) => event(withoutNext(block)))], undefined, 0)).toEqual(truth)
    expect(await firstBlocks([await streaming((block) => (block.height > 2 ? '' : event(block))), node.url])).toEqual(
      truth,
    )
    expect(await (await (await clientOf([node.url])).follow(truth[2].checkpoint)).call('take', 3)).toEqual(
      truth.slice(3),
    )
  })

  test('[API30] a filtered stream has every block, with what a search finds in it', async () => {
    const client = await clientOf([node.url])
    await node.indexed()
    for (const filter of [
      { account: SELLER.publicKey },
      { key: 'invoice/1' },
      { sender: BUYER.publicKey },
      { writers: 'invoice/1' },
    ]) {
      const found = (await client.call('search', { ...filter, before: '7.0' })).transactions.toReversed()
      expect(found.length).toBeGreaterThan(0)
      expect((await firstBlocks([node.url], { filter })).flatMap(({ item }: Json) => item.transactions)).toEqual(found)
    }
  })

  test('[RC5] a checkpoint in a block that is given up, or of another chain, is not continued', async () => {
    const { checkpoint } = (await firstBlocks([node.url])).at(-1)
    const foreign = await (await clientOf([node.url], { retryForMs: 0 })).follow(
      checkpoint.replace(/:\w{64}/, `:${'0'.repeat(64)}`),
    )
    await expect(foreign.call('take', 1)).rejects.toMatchObject({ type: 'NotProvenException' })
    const notices = [await provenChangesOf(genesis).continueFrom(3)]
    const lost = await (await clientOf([node.url], { notices })).follow(checkpoint)
    await expect(lost.call('take', 1)).rejects.toMatchObject({
      type: 'GivenUpException',
      message: expect.stringContaining('from block 3'),
    })
  })

  test('[CP7, API24] every request names the library, and a closed client leaves no stream open', async () => {
    const agents = new Set<unknown>()
    const closed = Promise.withResolvers<void>()
    const watching = await serving(async (request, response) => {
      agents.add(request.headers['user-agent'])
      if (!request.url!.includes('/stream')) return pass(request, response)
      response.once('close', closed.resolve).write(event(await said('/v1/blocks/2')))
    })
    const client = await java.client({ genesis, nodes: [watching] })
    expect(await (await client.follow('1')).call('take', 1)).toMatchObject([{ item: { height: 2 } }])
    await client.call('close')
    await closed.promise
    expect([...agents]).toEqual([`baton-java/${VERSION}`])
  })

  test('[API24] closing ends a loop that waits', async () => {
    const blocks = await (await clientOf([node.url])).follow('1000000')
    const taken = blocks.call('take', 1)
    await blocks.call('close')
    expect(await taken).toEqual([])
  })
})
