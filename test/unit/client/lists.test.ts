/** Typed reads, and the lists of records and holdings: through the API, the library and the command. */
import { join } from 'node:path'
import { formatAccount } from '@baton/shared/base/codec/account'
import { LIMITS } from '@baton/shared/base/limits'
import * as fc from 'fast-check'
import { afterAll, afterEach, describe, expect, expectTypeOf, onTestFinished, test } from 'vitest'
import type { Asset, BatonClient, Holding, RecordEntry } from '../../../node-runtime/src/client/index.ts'
import { times } from '../../checks/long.ts'
import { seedOr } from '../../checks/seed.ts'
import { CLUSTERS, ownerOf } from '../../support/samples/signed-chain.ts'
import { createMemoryService } from '../api/memory-service.ts'
import { startApi } from '../api/start-api.ts'
import { runBaton } from '../cli/run-baton.ts'
import { BUYER, HEIR, type Json, provingNode, SELLER, sellInvoice } from './proving-node.ts'
import { inKeyOrder, ODD_KEYS, ODD_PREFIXES, writeRecords } from './records.ts'

const node = await provingNode()
const ids = await sellInvoice(node)
const { liar } = node
await node.decide([
  await ownerOf(CLUSTERS[0]!),
  ...['c1/chf', 'c1/usd'].map((asset) => ({ kind: 'asset', asset, limit: 9 }) as const),
  ...['c1/chf', 'c1/usd'].map((asset) => ({ kind: 'issue', asset, to: HEIR.publicKey, amount: 9 }) as const),
])
await node.decide([HEIR, { kind: 'pay', asset: 'c1/chf', to: SELLER.publicKey, amount: 9 }])
const MANY = Array.from({ length: 250 }, (_, number) => `many/${number}`)
await writeRecords(node, [...ODD_KEYS, ...MANY])
const ALL = inKeyOrder(['invoice/1', 'invoice/10', ...ODD_KEYS, ...MANY])
afterEach(() => {
  liar.lie = (_, body) => body
})
afterAll(() => node.stop())

const NOT_PROVEN = { code: 'PROOF_INVALID' }
const ask = (path: string, of = node) => fetch(`http://${of.url}/v1/query?${new URLSearchParams({ path })}`)
const said = async (path: string, of = node): Promise<Json> => (await ask(path, of)).json()

async function ownNode() {
  const own = await provingNode()
  onTestFinished(() => own.stop())
  return own
}

/** The keys of each page. */
async function pagesOf(client: BatonClient, prefix: string, limit?: number, between?: () => Promise<void>) {
  const pages: string[][] = []
  let after: string | null = null
  do {
    const { records, next }: Awaited<ReturnType<BatonClient['records']>> = await client.records(prefix, {
      after,
      limit,
    })
    pages.push(records.map(({ key }) => key))
    after = next
    await between?.()
  } while (after !== null)
  return pages
}

describe.each([
  ['with genesis', {}],
  ['without genesis', { genesis: undefined }],
])('a client %s', (_, options) => {
  const read = <Result>(call: (client: BatonClient) => Promise<Result>, of = node) => of.read(call, options as object)

  test('[API36] gets the value of each query with its type, and null for what does not exist', () =>
    read(async (client) => {
      const [record, asset] = [await client.record('invoice/1'), await client.asset('c1/eur')]
      const balance = await client.balance(formatAccount(HEIR.publicKey), 'c1/eur')
      expectTypeOf(record).toEqualTypeOf<RecordEntry | null>()
      expectTypeOf(asset).toEqualTypeOf<Asset | null>()
      expectTypeOf(balance).toEqualTypeOf<number>()
      expect(record).toMatchObject({ value: '200', version: 2, transaction: ids.second })
      expect([asset, balance]).toMatchObject([{ limit: 10_000, decimals: 2, issued: 1_000 }, 303])
      expect(await client.signatures('invoice/1')).toEqual({ version: 2, keys: [SELLER.publicKey] })
      expect(await client.guardian(BUYER.publicKey)).toMatchObject({ frozen: true, successor: HEIR.publicKey })
      const none = [client.record('none'), client.asset('c1/none'), client.proposal(ids.first), client.signatures('x')]
      expect(await Promise.all(none)).toEqual([null, null, null, null])
      await expect(client.balance(HEIR.publicKey, 'c1/none')).rejects.toThrow('there is no asset "c1/none"')
    }))

  test('[API36] keeps `minHeight`', () =>
    read(async (client) => {
      const { height } = await client.records('invoice/')
      expect(await client.record('invoice/1', { minHeight: height })).not.toBeNull()
      const later = { minHeight: height + 1 }
      for (const call of [() => client.record('invoice/1', later), () => client.records('', later)])
        await expect(call()).rejects.toThrow(String(height + 1))
    }))

  test('[API35] lists the records of any prefix in the order of their bytes, with any size of a page', () =>
    read(async (client) => {
      for (const prefix of ODD_PREFIXES) {
        const wanted = ALL.filter((key) => key.startsWith(prefix))
        for (const limit of wanted.length > 100 ? [undefined] : [undefined, 1])
          expect((await pagesOf(client, prefix, limit)).flat(), `${prefix} by ${limit}`).toEqual(wanted)
      }
      expect((await pagesOf(client, 'many/')).map(({ length }) => length)).toEqual([100, 100, 50])
      const { records } = await client.records('invoice/', { limit: 1 })
      expect(records).toEqual([{ key: 'invoice/1', ...(await client.record('invoice/1')) }])
    }))

  test('[API35] lists what an account holds, without what it has spent', () =>
    read(async (client) => {
      const { holdings, next } = await client.holdings(formatAccount(HEIR.publicKey))
      expectTypeOf(holdings).toEqualTypeOf<readonly Holding[]>()
      const [eur, usd] = [
        { asset: 'c1/eur', balance: 303 },
        { asset: 'c1/usd', balance: 9 },
      ]
      expect([holdings, next]).toEqual([[eur, usd], null])
      expect((await client.holdings(HEIR.publicKey, { after: 'c1/eur' })).holdings).toEqual([usd])
      expect((await client.holdings(BUYER.publicKey)).holdings).toEqual([])
    }))

  test('[API35] gets large values in shorter pages', async () => {
    const own = await ownNode()
    const keys = inKeyOrder(Array.from({ length: 20 }, (_, number) => `large/${number}`))
    // JSON needs six characters for each of these bytes.
    await writeRecords(own, keys, '\u0001'.repeat(LIMITS.recordValueBytes))
    const pages = await read((client) => pagesOf(client, 'large/'), own)
    expect([pages.map(({ length }) => length), pages.flat()]).toEqual([[8, 8, 4], keys])
  })

  test('[API17, API35, API36] refuses wrong arguments', () =>
    read(async (client) => {
      const calls = [
        () => client.record(''),
        () => client.balance('nobody', 'c1/eur'),
        () => client.asset('eur'),
        () => client.holdings('nobody'),
        () => client.records('a', { limit: 101 }),
        () => client.records('a', { limit: 0 }),
        () => client.records('a', { after: 'b' }),
        () => client.records('a', { after: 'a\ud800' }),
        () => client.records('\ud83e'),
      ]
      for (const call of calls) await expect.soft(call(), String(call)).rejects.toMatchObject({ code: 'BAD_REQUEST' })
    }))
})

test('[API36] only a client with genesis notices a false value, and can limit the age', async () => {
  liar.lie = (path, body) => (path.startsWith('/v1/query') ? { ...body, value: 7 } : body)
  const [balance, plain] = [(client: BatonClient) => client.balance(HEIR.publicKey, 'c1/eur'), { genesis: undefined }]
  expect([await node.read(balance), await node.read(balance, plain as object)]).toEqual([303, 7])
  const fresh = (client: BatonClient) => client.record('invoice/1', { maxAgeMs: 1 })
  await expect(node.read(fresh)).rejects.toMatchObject(NOT_PROVEN)
  await expect(node.read(fresh, plain as object)).rejects.toMatchObject({ code: 'BAD_REQUEST' })
})

test('[API25, API36] a typed read takes a stale answer only if its call allows that', async () => {
  const reports = { report: () => {}, refused: () => {}, stale: () => 'cut-off' }
  const api = await startApi(createMemoryService(), { listen: { host: '127.0.0.1', port: 0 }, ...reports })
  onTestFinished(() => api.stop(0))
  const told: string[] = []
  const urls = [`127.0.0.1:${api.address.port}`]
  const options = { urls, genesis: undefined, onStale: ({ stale }: Json) => told.push(stale) }
  await node.read(async (client) => {
    await expect(client.record('a')).rejects.toMatchObject({ code: 'STALE' })
    await client.record('a', { allowStale: true })
  }, options as object)
  expect(told).toEqual(['cut-off'])
})

test('[API35] the API names the height of a page, proves each entry, and refuses a wrong path', async () => {
  const { height, value, reads } = await said('records;limit=2;after=many%2F1/many/')
  expect(height).toBe((await node.read((client) => client.status())).height)
  expect(value).toMatchObject({ records: [{ key: 'many/10' }, { key: 'many/100' }], next: 'many/100' })
  expect(reads.entries.map(({ key }: Json) => key)).toEqual(['r/many/10', 'r/many/100'])
  const wrong = ['limit=0', 'limit=101', 'limit=x', 'after=%', 'after=%ED%A0%80', 'after=b', 'other=1']
  for (const path of [...wrong.map((one) => `records;${one}/a`), 'holdings/', 'holdings/nobody'])
    expect((await ask(path)).status, path).toBe(400)
})

test('[API35] paging under writes neither repeats nor skips a key', async () => {
  const own = await ownNode()
  const names = fc.array(fc.string({ unit: fc.constantFrom(...'ab/;% \uffff🧾'), maxLength: 3 }), { maxLength: 8 })
  let runs = 0
  const paging = fc.asyncProperty(
    names,
    fc.array(names, { maxLength: 4 }),
    fc.integer({ min: 1, max: 3 }),
    async (first, later, limit) => {
      const prefix = `run${runs++}/`
      const written: string[] = []
      async function write(some: readonly string[] = []): Promise<void> {
        const keys = some.map((name) => prefix + name)
        written.push(...keys)
        if (keys.length > 0) await writeRecords(own, keys)
      }
      await write(first)
      const [stay, writes] = [[...written], later.values()]
      const between = () => write(writes.next().value)
      const listed = (await own.read((client) => pagesOf(client, prefix, limit, between))).flat()
      expect(listed).toEqual(inKeyOrder(listed))
      expect(listed).toEqual(expect.arrayContaining(stay))
      expect(written).toEqual(expect.arrayContaining(listed))
    },
  )
  await writeRecords(own, ['other'])
  await fc.assert(paging, { seed: seedOr(35), numRuns: times(100, 10) })
})

describe('a lying node', () => {
  const listed = async () =>
    (await node.read((client) => client.records('many/', { after: 'many/0', limit: 3 }))).records.map(({ key }) => key)
  const changeEntries = (change: (entries: Json[]) => Json[]) => {
    liar.lie = (_, body) =>
      body.reads ? { ...body, reads: { ...body.reads, entries: change(body.reads.entries) } } : body
  }

  test('[API35] can neither change nor invent an entry', async () => {
    const [other] = (await said('records/invoice/')).reads.entries
    const absent = (await said('record/many/00')).proof
    const lies = [
      ([first, ...rest]: Json[]) => [{ ...first, value: other.value }, ...rest],
      ([first, ...rest]: Json[]) => [{ ...first, key: 'r/many/00' }, ...rest],
      (all: Json[]) => [...all, { ...absent, value: other.value }],
    ]
    for (const lie of lies) {
      changeEntries(lie)
      await expect(listed()).rejects.toMatchObject(NOT_PROVEN)
    }
  })

  test('[API35] cannot reorder or repeat entries, nor add true ones from elsewhere, but it can leave one out', async () => {
    const elsewhere = [...(await said('records;limit=1/many/')).reads.entries, (await said('record/invoice/1')).proof]
    changeEntries((all) => [...elsewhere, ...all.toReversed(), ...all])
    expect(await listed()).toEqual(['many/1', 'many/10', 'many/100'])
    changeEntries((all) => all.toSpliced(1, 1))
    expect(await listed()).toEqual(['many/1', 'many/100'])
  })
})

describe('baton query', () => {
  const genesis = ['--genesis', join(node.folder, 'genesis.json')]
  const query = (...words: string[]) => runBaton(['query', ...words, '--url', node.url])

  test('[API35] prints a page, with its height and a warning, and saves its proof', async () => {
    const [page, file] = [['records', 'many/', '--after', 'many/0'], join(node.folder, 'page.json')]
    const [plain, proven, all, holdings] = await Promise.all([
      query(...page),
      query(...page, ...genesis, '--save', file),
      query('records', '', '--count', '1', '--json'),
      query('holdings', formatAccount(HEIR.publicKey), ...genesis),
    ])
    const { value, height } = await said('records;after=many%2F0/many/')
    const warning = `The page shows height ${height}. No proof shows that the node has left nothing out.`
    for (const { stdout, stderr } of [plain, proven])
      expect([JSON.parse(stdout), stderr]).toEqual([value, expect.stringContaining(warning)])
    expect(JSON.parse(all.stdout)).toMatchObject({ height, value: { next: ALL[0] } })
    expect(JSON.parse(holdings.stdout).holdings).toHaveLength(2)
    expect(holdings.stderr).toContain('3.03 c1/eur')
    const verified = await runBaton(['verify', file, ...genesis])
    expect(verified).toMatchObject({ status: 0, stdout: expect.stringContaining(value.next) })
    expect(verified.stdout + verified.stderr).toMatch(/not checked.*(left|missing|omit)/)
  })

  test('[API35] refuses options of lists elsewhere, and a page that is too long', async () => {
    for (const refused of await Promise.all([
      query('record', 'invoice/1', '--after', 'a'),
      query('records', 'many/', '--count', '101'),
    ]))
      expect(refused).toMatchObject({ stdout: '', stderr: expect.stringContaining('BAD_REQUEST') })
  })
})
