/** What the proven calls return, and the lies that need more than one changed field. */

import { fromUtf8, toUtf8 } from '@baton/shared/base/crypto/bytes'
import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import type { Application } from '@baton/shared/core/chain/application'
import { RecordsAndTransfers } from '@baton/shared/core/ledger/built-in/records-and-transfers'
import { afterAll, afterEach, describe, expect, onTestFinished, test } from 'vitest'
import { verifyAnswer } from '../../../node-runtime/src/client/index.ts'
import type { ApplicationModule } from '../../../node-runtime/src/setup/application-module.ts'
import { BUYER, HEIR, type Json, MINTER, provingNode, SELLER, sellInvoice } from './proving-node.ts'

const node = await provingNode()
const ids = await sellInvoice(node)
const { liar, read } = node
afterEach(() => {
  liar.lie = (_, body) => body
})
afterAll(() => node.stop())

const NOT_PROVEN = { code: 'PROOF_INVALID' }
const [seller, buyer, heir] = [SELLER.publicKey, BUYER.publicKey, HEIR.publicKey]
const put = (value: string) => [SELLER, { kind: 'put', key: 'k', value }] as const
const ask = async (path: string, of = node): Promise<Json> => (await fetch(`http://${of.url}/v1/${path}`)).json()

async function ownNode(...given: Parameters<typeof provingNode>) {
  const own = await provingNode(...given)
  onTestFinished(() => own.stop())
  return own
}

describe('queries', () => {
  test('[API21] the value is read from the proven bytes, whatever the node says', async () => {
    liar.lie = (_, body) => ({ ...body, path: 'record/x', value: { ...body.value, value: '999999' } })
    const answer = await read((client) => client.provenQuery('record/invoice/1'))
    expect(answer).toMatchObject({ path: 'record/invoice/1', key: 'r/invoice/1', value: { value: '200', version: 2 } })
    expect(answer.stored).toBeInstanceOf(Uint8Array)
  })

  test('[API21] the proof of another key proves neither a value nor its absence, and the next node is asked', async () => {
    for (const other of ['record/invoice/10', 'record/none']) {
      liar.lie = (path, body) => (path.startsWith('/v1/query') ? ask(`query?path=${other}`) : body)
      await expect(read((client) => client.provenQuery('record/invoice/1'))).rejects.toMatchObject(NOT_PROVEN)
    }
    const both = { urls: [liar.url, node.url], retryForMs: 60_000 }
    expect(await read((client) => client.provenQuery('record/invoice/1'), both)).toMatchObject({
      value: { version: 2 },
    })
  })

  test('[API21] reads of one state fetch its header once, keep no false one, and prove each entry', async () => {
    let headers = 0
    const fetched = (change: object) => (path: string, body: Json) =>
      path.endsWith('/header') && ++headers > 0 ? { ...body, ...change } : body
    await read(async (client) => {
      liar.lie = fetched({ credentials: [] })
      await expect(client.provenQuery('record/invoice/1')).rejects.toMatchObject(NOT_PROVEN)
      headers = 0
      liar.lie = fetched({})
      for (const key of ['invoice/1', 'invoice/10', 'none']) await client.provenQuery(`record/${key}`)
      expect(headers).toBe(1)
      liar.lie = (path, body) => (path.startsWith('/v1/query') ? ask('query?path=record/none') : body)
      await expect(client.provenQuery('record/invoice/1')).rejects.toMatchObject(NOT_PROVEN)
    })
  })

  test('[API21] a node that says NOT_FOUND has not proven an absence', async () => {
    liar.lie = () => new BatonError('NOT_FOUND', 'there is no record invoice/1')
    await expect(read((client) => client.provenQuery('record/invoice/1'))).rejects.toMatchObject(NOT_PROVEN)
  })

  test('[LE33] after an empty block, the state is proven without a further block', async () => {
    const { height, time } = await read((client) => client.provenQuery('asset/c1/eur'))
    expect({ height, time }).toEqual({ height: 6, time: (await ask('blocks/latest')).header.time })
  })

  test('[LE33] a read right after a write asks for the next block, and needs no second try', async () => {
    const own = await ownNode()
    own.readers.areHeard = true
    await own.decide(put('v'))
    expect(await own.read((client) => client.provenQuery('record/k'))).toMatchObject({
      height: 2,
      value: { value: 'v' },
    })
    const [id] = await own.decide(put('w'))
    expect(await own.read((client) => client.proof({ transaction: id! }))).toMatchObject({
      shows: { receipt: { ok: true } },
    })
  })

  test('[API21] a true answer that is old is refused by height, by age, and after a newer one', async () => {
    const own = await ownNode()
    await own.decide(put('old'))
    await own.decide()
    const old = await ask('query?path=record/k', own)
    await own.decide(put('new'))
    await own.decide()
    const tooOld = { ...NOT_PROVEN, message: expect.stringContaining('too old') }
    await own.read(async (client) => {
      own.liar.lie = (path, body) => (path.startsWith('/v1/query') ? old : body)
      expect(await client.provenQuery('record/k')).toMatchObject({ height: 2, value: { value: 'old' } })
      await expect(client.provenQuery('record/k', { minHeight: 3 })).rejects.toMatchObject(tooOld)
      await expect(client.provenHistory('k', { minHeight: 3 })).rejects.toMatchObject(tooOld)
      await expect(client.provenQuery('record/k', { maxAgeMs: 0 })).rejects.toMatchObject(tooOld)
      const { lie } = own.liar
      own.liar.lie = (_, body) => body
      expect(await client.provenQuery('record/k', { minHeight: 3 })).toMatchObject({ value: { value: 'new' } })
      own.liar.lie = lie
      await expect(client.provenQuery('record/k')).rejects.toMatchObject(tooOld)
    })
  })

  test.each([
    ['is answered BUSY', () => new BatonError('BUSY', 'its index is being built')],
    ['ends below its height', (body: Json) => ({ ...body, indexed: 0 })],
  ])('[API15, API21] a history asks again when a search %s, and goes without it when that lasts', async (_, unfit) => {
    const own = await ownNode()
    await own.decide(put('v'))
    await own.decide()
    await own.indexed()
    for (const [times, ownerChanges] of [
      [2, []],
      [Number.POSITIVE_INFINITY, null],
    ] as const) {
      let asked = 0
      own.liar.lie = (path, body) => (path.includes('writers=') && asked++ < times ? unfit(body) : body)
      const history = await own.read((client) => client.provenHistory('k', { retryForMs: 30_000 }))
      expect(history).toMatchObject({ versions: [{ value: 'v' }], ownerChanges })
    }
  })

  test('[API15] a search with `minHeight` takes no page from an index below that height', async () => {
    const own = await ownNode()
    await own.decide(put('v'))
    await own.decide()
    await own.indexed()
    await own.read(async (client) => {
      const { indexed } = await client.transactions({ key: 'k' })
      for (const search of ['transactions', 'provenTransactions'] as const) {
        expect((await client[search]({ key: 'k' }, { minHeight: indexed })).transactions).toHaveLength(1)
        await expect(client[search]({ key: 'k' }, { minHeight: indexed + 1, retryForMs: 0 })).rejects.toThrow(
          `has reached height ${indexed}, and height ${indexed + 1} is needed`,
        )
      }
    })
  })

  test('[API21] `verifyAnswer` checks path and value too, and with genesis the kinds that depend on it', async () => {
    const [answer, none] = [await ask('query?path=record/invoice/1'), await ask('query?path=record/none')]
    const { result } = answer
    expect([answer, none].map((one) => verifyAnswer(one, result))).toEqual([true, true])
    const wrong = [
      { ...answer, height: 2 },
      { ...answer, value: { ...answer.value, value: '999999' } },
      { ...none, path: answer.path },
      { ...answer, proof: null },
      { ...answer, value: null, proof: { ...answer.proof, value: null } },
      { ...answer, proof: { ...answer.proof, key: none.proof.key } },
      { ...answer, proof: { ...answer.proof, value: 'AAAA' } },
      {},
    ]
    expect(wrong.filter((one) => verifyAnswer(one, result))).toEqual([])
    expect(verifyAnswer(answer, answer.proof.result.previous)).toBe(false)
    const key = await ask(`query?path=key/${MINTER.publicKey}`)
    expect(key.value).toEqual([{ member: 'c2', agent: true }])
    expect([verifyAnswer(key, result), verifyAnswer(key, result, node.genesis)]).toEqual([false, true])
  })
})

describe('an own application', () => {
  /** Stores the length of each value. `lengths/A,B` reads several entries, and passes over what it cannot read. */
  const around = (ledger: Application): Application => ({
    name: ledger.name,
    snapshot: ledger.snapshot,
    check: (transaction, view) => ledger.check(transaction, view),
    execute: ({ action }) => ({
      ok: true,
      writes: action.kind === 'put' ? [{ key: `length/${action.key}`, value: toUtf8(`${action.value.length}`) }] : [],
    }),
    query(path, view) {
      if (!path.startsWith('lengths/')) return ledger.query(path, view)
      const lengthOf = (key: string) => {
        try {
          return Number(fromUtf8(view.get(`length/${key}`) ?? toUtf8('0')))
        } catch {
          return 0
        }
      }
      return { ok: true, key: null, value: path.slice('lengths/'.length).split(',').map(lengthOf) }
    },
  })
  const application: ApplicationModule = { interface: 1, create: ({ builtIn }) => around(builtIn()) }

  test('[API21] its queries are proven with its module, from all entries that they read', async () => {
    const own = await ownNode((genesis) => around(new RecordsAndTransfers(genesis)))
    await own.decide(put('four'))
    await own.decide()
    const proven = (path: string) => own.read((client) => client.provenQuery(path), { application })
    expect(await proven('lengths/k,none')).toMatchObject({ value: [4, 0], key: '', stored: null })
    await expect(own.read((client) => client.provenQuery('lengths/k'))).rejects.toMatchObject({
      code: 'BAD_REQUEST',
      remedy: expect.stringContaining('`application`'),
    })
    // It stores no record, and the ledger's list shows nothing of its own entries.
    expect(await own.read((client) => client.records(''), { application })).toMatchObject({ records: [], next: null })
    const many = Array.from({ length: LIMITS.provenEntries + 1 }, (_, number) => number)
    await expect(proven(`lengths/${many}`)).rejects.toMatchObject(NOT_PROVEN)
    own.liar.lie = (_, body) => (body.reads ? { ...body, reads: { ...body.reads, entries: [] } } : body)
    await expect(proven('lengths/k')).rejects.toMatchObject(NOT_PROVEN)
  })
})

describe('transactions and blocks', () => {
  test('[API21] a Merkle path that fits another position does not move a transaction, with or without its receipt', async () => {
    // The path of leaf 2 of 3 is also that of leaf 1 of 2.
    const moved = (proof: Json) => ({ ...proof, index: 1, size: 2 })
    for (const withheld of [{}, { next: null }]) {
      liar.lie = (path, body) => {
        if (!path.startsWith('/v1/transactions/')) return body
        const proof = { ...body.proof, transaction: moved(body.proof.transaction), receipt: moved(body.proof.receipt) }
        return { ...body, proof, evidence: { ...body.evidence, ...withheld } }
      }
      expect(await read((client) => client.provenTransaction(ids.refused))).toMatchObject({ height: 2, index: 2 })
    }
  })

  test('[API21] a range neither ends early, nor goes on, nor lacks results in its middle', async () => {
    const longer = await ask('blocks?from=2&to=5')
    const lies = [
      (page: Json) => ({ blocks: page.blocks.slice(0, -1), next: null }),
      () => longer,
      ({ blocks: [first, ...rest], next }: Json) => ({
        blocks: [{ ...first, evidence: { ...first.evidence, next: null } }, ...rest],
        next,
      }),
    ]
    for (const lie of lies) {
      liar.lie = (path, body) => (path.startsWith('/v1/blocks') ? lie(body) : body)
      await expect(read((client) => client.provenBlocks({ from: 2, to: 4 }))).rejects.toMatchObject(NOT_PROVEN)
    }
  })

  test('[API21] a page has what was asked for: its search, its place, its size, each transaction once', async () => {
    const page = () => read((client) => client.provenTransactions({ sender: seller }, { before: '3.1', limit: 2 }))
    expect(await page()).toMatchObject({ transactions: [{ id: ids.second }, { id: ids.refused }], next: '2.2' })
    const listing = (...all: readonly string[]) => ({ transactions: all.map((id) => ({ id })), next: null })
    const lies = [
      listing(ids.proposal),
      listing(ids.second, ids.refused, ids.first),
      listing(ids.second, ids.second),
      listing(ids.refused, ids.second),
      listing((await ask('blocks/1')).executed[0].id),
      { next: '3.0' },
      { transactions: [], next: '3.1' },
    ]
    for (const lie of lies) {
      liar.lie = (path, body) => (path.startsWith('/v1/transactions?') ? { ...body, ...lie } : body)
      await expect(page(), JSON.stringify(lie)).rejects.toMatchObject(NOT_PROVEN)
    }
  })
})

describe('effects', () => {
  test('[API23] the approval that executed a sale is found by the record and the seller, only by who asks for effects', async () => {
    const idsIn = ({ transactions }: Json) => transactions.map(({ id }: Json) => id)
    const found = async (search: Json) => idsIn(await read((client) => client.provenTransactions(search)))
    expect(await found({ key: 'invoice/1' })).toContain(ids.approval)
    expect((await found({ account: seller })).slice(0, 3)).toEqual([ids.shared, ids.approval, ids.proposal])
    expect(await found({ writers: 'invoice/1' })).toEqual([ids.move, ids.approval])
    expect(await found({ writers: 'invoice/' })).toEqual([])
    // A client of 0.2.0 would refuse the page.
    expect(idsIn(await ask(`transactions?account=${seller}`))).not.toContain(ids.approval)
  })

  test('[API23] the history of a record has its sale with payment and new owner, and its move to a new key', async () => {
    const { versions, ownerChanges } = await read((client) => client.provenHistory('invoice/1'))
    expect(versions.map(({ transaction }) => transaction)).toEqual([ids.second, ids.first])
    expect(ownerChanges).toMatchObject([
      {
        transaction: ids.move,
        effects: [{ kind: 'freeze' }, { kind: 'move-balance', amount: 301 }, { kind: 'move-record', to: heir }],
      },
      {
        transaction: ids.approval,
        sender: buyer,
        effects: [
          { kind: 'pay', from: buyer, to: seller, amount: 700, reference: 'sale-1' },
          { kind: 'give', writers: { parties: [buyer] } },
        ],
      },
    ])
  })

  test('[API21] a page of a history begins with a transaction that wrote the record', async () => {
    const from = (id: typeof ids.first) => read((client) => client.provenHistory('invoice/1', { from: id }))
    expect(await from(ids.first)).toMatchObject({ versions: [{ version: 1, value: '100' }], next: null })
    await expect(from(ids.shared)).rejects.toMatchObject(NOT_PROVEN)
  })
})
