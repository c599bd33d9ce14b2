/** The reads that take a shortcut: proofs that come with their page, and exports and subscriptions that ask the index. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { encodeCanonical } from '@baton/shared/base/codec/cbor'
import { BatonError } from '@baton/shared/base/errors'
import type { Height } from '@baton/shared/base/ids'
import { HISTORY_KEY } from '@baton/shared/core/chain/state/first-block'
import { afterAll, afterEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import type { Search } from '../../../node-runtime/src/api/node-service.ts'
import { exportChain } from '../../../node-runtime/src/cli/chain/export.ts'
import { TransactionIndex } from '../../../node-runtime/src/daemon/chain/api-thread/transaction-index.ts'
import { MemoryStore } from '../../support/memory-store.ts'
import { BUYER, HEIR, type Json, type ProvingNode, provingNode, SELLER, sellInvoice } from './proving-node.ts'
import { writeRecords } from './records.ts'

const node = await provingNode()
const ids = await sellInvoice(node)
await writeRecords(
  node,
  Array.from({ length: 120 }, (_, number) => `many/${number}`),
)
await node.indexed()
const { liar } = node
afterEach(() => {
  liar.lie = (_, body) => body
  vi.restoreAllMocks()
})
afterAll(() => node.stop())

const [seller, buyer, heir] = [SELLER.publicKey, BUYER.publicKey, HEIR.publicKey]
const SEARCHES: readonly Search[] = [
  ...['invoice/1', 'many/', 'many/7', 'none'].map((key) => ({ key })),
  ...[seller, buyer].map((sender) => ({ sender })),
  ...[seller, buyer, heir].map((account) => ({ account })),
]
const isSearch = (path: string) => path.startsWith('/v1/transactions?')

/** Returns the paths that are asked from now on. */
function asked(lie = (_: string, body: Json): Json => body): string[] {
  const paths: string[] = []
  liar.lie = (path, body) => {
    paths.push(path)
    return lie(path, body)
  }
  return paths
}

let files = 0
async function exported(what: string, options: object, of: ProvingNode = node): Promise<string> {
  vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  const out = join(of.folder, `export-${files++}`)
  await exportChain(what, { url: [of.liar.url], from: 1, format: 'jsonl', out, ...options })
  return readFileSync(out, 'utf8')
}

function streamed(filter: Search, of: ProvingNode = node): Promise<Json[]> {
  return of.read(
    async (client) => {
      const [blocks, tip] = [[] as Json[], (await client.status()).height]
      for await (const block of client.subscribe({ from: 1, filter })) if (blocks.push(block) === tip) break
      return blocks
    },
    { urls: [of.url] },
  )
}

describe('a proven page', () => {
  const page = () => node.read((client) => client.provenTransactions({ sender: seller }, { before: '5' }))
  const single = (paths: readonly string[]) => paths.filter((path) => path.startsWith('/v1/transactions/'))

  test('[API21] comes with its proofs, and is the same from a node that refuses the parameter', async () => {
    const quick = asked()
    const truth = await page()
    expect([truth.transactions.length, single(quick)]).toEqual([6, []])
    const refusal = new BatonError('BAD_REQUEST', 'there is no parameter proofs')
    const slow = asked((path, body) => (path.includes('proofs=') ? refusal : body))
    expect(await page()).toEqual(truth)
    expect(single(slow)).toHaveLength(6)
  })

  test('[API21] takes no header, proof or receipt of another block or transaction', async () => {
    const swapped = (field: string) => (body: Json) => ({
      transactions: body.transactions.with(-1, {
        ...body.transactions.at(-1),
        [field]: body.transactions.at(-2)[field],
      }),
    })
    const lies = [
      ...['id', 'signed', 'receiptBytes', 'proof'].map(swapped),
      ({ evidence }: Json) => ({ evidence: { ...evidence, 2: evidence[3] } }),
      ({ evidence }: Json) => ({ evidence: { ...evidence, 2: { ...evidence[2], next: evidence[3].next } } }),
      ({ transactions }: Json) => ({ transactions: transactions.map((one: Json) => ({ ...one, height: 3 })) }),
      () => ({ evidence: {} }),
    ]
    for (const lie of lies) {
      liar.lie = (path, body) => (isSearch(path) ? { ...body, ...lie(body) } : body)
      await expect(page(), String(lie)).rejects.toMatchObject({ code: 'PROOF_INVALID' })
    }
  })

  test('[API21] of large transactions ends early, and the pages have them all', async () => {
    const own = await provingNode()
    onTestFinished(own.stop)
    for (let block = 0; block < 5; block++) {
      const keys = Array.from({ length: 20 }, (_, number) => `large/${block}/${number}`)
      await writeRecords(own, keys, '\u0001'.repeat(32_000))
    }
    await own.indexed()
    const sizes: number[] = []
    for (let before: string | null = '99'; before !== null;) {
      const found: Json = await own.read((client) => client.provenTransactions({ key: 'large/' }, { before: before! }))
      sizes.push(found.transactions.length)
      before = found.next
    }
    expect(sizes.length).toBeGreaterThan(1)
    expect(sizes.reduce((sum, size) => sum + size)).toBe(100)
  })
})

test.each(['records', 'transactions', 'effects'])(
  '[CLI12] a filtered export of %s reads no block, and has the rows that the blocks give',
  async (what) => {
    let rows = ''
    for (const options of SEARCHES.flatMap((search) => [search, { ...search, from: 3, to: 4 }])) {
      const paths = asked()
      const quick = await exported(what, options)
      expect(paths.filter((path) => path.startsWith('/v1/blocks'))).toEqual([])
      asked((path, body) => (isSearch(path) ? new BatonError('BUSY', 'no index') : body))
      expect(quick, JSON.stringify(options)).toBe(await exported(what, options))
      rows += quick
    }
    expect(rows).toContain(what === 'records' ? ids.second : ids.approval)
  },
)

test('[CLI12] an export reads the blocks if the index lags or repeats itself, and refuses a range above the tip', async () => {
  const truth = await exported('records', { key: 'many/' })
  for (const lie of [{ indexed: 3, transactions: [] }, { next: '7.20' }]) {
    liar.lie = (path, body) => (isSearch(path) ? { ...body, ...lie } : body)
    expect(await exported('records', { key: 'many/' })).toBe(truth)
  }
  asked()
  await expect(exported('records', { key: 'many/', to: 99 })).rejects.toMatchObject({ code: 'NOT_FOUND' })
})

test('[API30] a filtered subscription gets the same blocks with the index as without it', async () => {
  const filters = [...SEARCHES, { writers: 'invoice/1' }, { event: 'none' }]
  const excludes = vi.spyOn(TransactionIndex.prototype, 'excludes')
  // One after the other, so that the node's cache has only events of the last filter.
  const quick: Json[][] = []
  for (const filter of filters) quick.push(await streamed(filter))
  expect(excludes).toHaveReturnedWith(true)
  excludes.mockClear().mockReturnValue(false)
  for (const [at, filter] of filters.entries()) expect(await streamed(filter)).toEqual(quick[at])
  expect(excludes.mock.calls.length).toBeGreaterThanOrEqual(quick.flat().length)
})

describe('a node that lacks a proposal', () => {
  /** A node that took the state of a peer knows an earlier transaction only by its id and place. */
  async function approvedWithoutProposal() {
    const own = await provingNode()
    onTestFinished(own.stop)
    const actions = [{ kind: 'put', key: 'agreed', value: 'v' }] as const
    await own.decide([BUYER, ...actions])
    const [proposal] = await own.decide([SELLER, { kind: 'propose', actions, until: 1_000 as Height }])
    await own.decide()
    await own.indexed()
    const [approval] = await own.decide([BUYER, { kind: 'approve', proposal: proposal! }])
    const { transaction, stateValue } = MemoryStore.prototype
    const lack = encodeCanonical([1, 0, 3])
    vi.spyOn(MemoryStore.prototype, 'stateValue').mockImplementation(function (this: MemoryStore, key) {
      return key === HISTORY_KEY ? lack : stateValue.call(this, key)
    })
    vi.spyOn(MemoryStore.prototype, 'transaction').mockImplementation(function (this: MemoryStore, id) {
      const found = transaction.call(this, id)
      return found !== null && id === proposal ? { ...found, receipt: new Uint8Array() } : found
    })
    await own.decide([BUYER, ...actions])
    // Its own index has the approval now.
    await own.read((client) => client.transactions({ sender: buyer }, { minHeight: 5, retryForMs: 30_000 }))
    return { own, approval }
  }

  test('[API30] shows its approval to a filtered subscription', async () => {
    const { own, approval } = await approvedWithoutProposal()
    const range = { from: 4, filter: { key: 'agreed' } }
    const { value } = await own.read((client) => client.subscribe(range).next(), { urls: [own.url] })
    expect(value?.executed).toMatchObject([{ id: approval }])
  })

  test('[CLI12] ends a filtered export with an error, not without the rows of the approval', async () => {
    const { own } = await approvedWithoutProposal()
    await expect(exported('records', { key: 'agreed', from: 4 }, own)).rejects.toMatchObject({ code: 'NOT_HERE' })
  })
})
