/** `submit`, `query` and `export` with sealed records, on a chain with real proofs. The commands of `baton reader` run in the test of their page. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { formatAccount } from '@baton/shared/base/codec/account'
import { exportPrivateJwk } from '@baton/shared/base/crypto/keys'
import type { Height } from '@baton/shared/base/ids'
import { afterAll, expect, onTestFinished, test, vi } from 'vitest'
import { exportChain } from '../../../node-runtime/src/cli/chain/export.ts'
import { query } from '../../../node-runtime/src/cli/chain/query.ts'
import { type SubmitOptions, submitFile } from '../../../node-runtime/src/cli/chain/submit.ts'
import * as baton from '../../../node-runtime/src/client/index.ts'
import { CLUSTERS, ownerOf } from '../../support/samples/signed-chain.ts'
import { startLedgerNode } from '../api/ledger-node.ts'
import { BUYER, FIRST_DATE, HEIR, type Json, provingNode, SELLER } from '../client/proving-node.ts'
import { bundle, OWNER } from '../ledger/ledger-network.ts'
import { runBaton } from './run-baton.ts'

const node = await provingNode()
const at = (name: string) => join(node.folder, name)
const client = new baton.BatonClient({ urls: [node.url], genesis: node.genesis, retryForMs: 0, attemptMs: 60_000 })
const [seller, buyer, heir] = [SELLER, BUYER, HEIR].map(({ publicKey }) => formatAccount(publicKey)) as [
  string,
  string,
  string,
]
const asset = `${CLUSTERS[0]}/eur`
vi.useFakeTimers({ toFake: ['Date'], now: FIRST_DATE })
vi.stubEnv('XDG_STATE_HOME', at('state'))
const printed = { stdout: '', stderr: '' }
for (const name of ['stdout', 'stderr'] as const) {
  vi.spyOn(process[name], 'write').mockImplementation((text) => {
    printed[name] += text
    return true
  })
}
await node.decide([
  await ownerOf(CLUSTERS[0]!),
  { kind: 'asset', asset, limit: 100 },
  { kind: 'issue', asset, to: SELLER.publicKey, amount: 100 },
])
await node.decide()
writeFileSync(at('key.json'), await exportPrivateJwk(SELLER), { mode: 0o600 })
for (const [name, pair] of Object.entries({ seller: SELLER, buyer: BUYER })) {
  writeFileSync(at(name), baton.newReadingKey())
  await baton.publishReadingKey(client, pair, await baton.loadReadingKey(at(name)))
}
afterAll(async () => {
  vi.useRealTimers()
  vi.restoreAllMocks()
  vi.unstubAllEnvs()
  await client.close()
  await node.stop()
})

function submit(name: string, lines: readonly (string | object)[], more: Partial<SubmitOptions> = {}) {
  writeFileSync(at(name), lines.map((line) => `${typeof line === 'string' ? line : JSON.stringify(line)}\n`).join(''))
  const given = { url: [node.url], genesis: at('genesis.json'), key: at('key.json') }
  const terminal = { tell() {}, confirm: () => Promise.reject(new Error('asked')) }
  const onSending = () => new AbortController().signal
  const options = { ...given, concurrency: 4, perTransaction: 1_000, retryFor: 0, references: true, ...more }
  return submitFile(at(name), options, { client, terminal, onSending })
}

async function shown(kind: string, key: string, reader: string): Promise<Json> {
  printed.stdout = ''
  await query(kind, key, { url: [node.url], readingKey: [at(reader)] })
  return JSON.parse(printed.stdout)
}

test('[SE4] each row is sealed for its own readers, once, and its text is in no block and no progress file', async () => {
  const mapping = { seal: { key: 'invoice/{No}', value: '{Text}', readers: ['{Buyer}'] } }
  writeFileSync(at('mapping.json'), JSON.stringify(mapping))
  // Together they fit into one transaction only as long as they are not sealed.
  const text = (number: number) => `confidential-${number}-${'x'.repeat(15_000)}`
  const rows = ['No;Buyer;Text', ...[1, 2, 3, 4].map((no) => `${no};${no === 1 ? buyer : seller};${text(no)}`)]
  const send = () => submit('invoices.csv', rows, { mapping: at('mapping.json'), sealFor: [seller] })
  expect([await send(), await send()]).toEqual([0, 0])
  expect(await shown('record', 'invoice/1', 'buyer')).toMatchObject({
    value: text(1),
    version: 1,
    readers: [buyer, seller],
  })
  await expect(shown('record', 'invoice/2', 'buyer')).rejects.toMatchObject({ refusal: 'NOT_A_READER' })
  expect((await shown('history', 'invoice/2', 'seller')).versions).toMatchObject([{ value: text(2), sealed: 'opened' }])
  const listed = (await shown('records', 'invoice/', 'buyer')).records
  expect(listed).toMatchObject([{ value: text(1) }, ...Array(3).fill({ sealed: 'NOT_A_READER' })])
  expect(JSON.stringify([listed.slice(1), await client.records('invoice/')])).not.toContain('confidential')

  const progress = readFileSync(at('invoices.csv.progress'), 'utf8')
  const unsigned = [...progress.matchAll(/"unsigned":"(.+?)"/g)].map(([, bytes]) => Buffer.from(bytes!, 'base64url'))
  expect(unsigned).toHaveLength(2)
  expect(`${progress}${unsigned}${JSON.stringify(await client.blocks({ from: 1 }))}`).not.toContain('confidential')

  const out = at('export.jsonl')
  await exportChain('records', {
    url: [node.url],
    from: 1,
    format: 'jsonl',
    key: 'invoice/',
    out,
    readingKey: [at('buyer')],
  })
  const exported = readFileSync(out, 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
  expect(exported.map(({ key, value, sealed }) => `${key} ${sealed} ${value.includes('confidential')}`).sort()).toEqual(
    ['invoice/1 opened true', ...[2, 3, 4].map((no) => `invoice/${no} NOT_A_READER false`)],
  )
})

test('[SE4] other readers repeat a record but no payment, and a reference holds without the progress file', async () => {
  const put = (key: string) => ({ put: { key, value: 'confidential' } })
  const pay = { to: buyer, amount: 10, asset, reference: 'r-0' }
  const lines = [put('a'), { all: [put('b'), { pay }] }, { propose: { until: 900, actions: [put('c')] } }]
  expect(await submit('mixed.jsonl', lines, { sealFor: [seller] })).toBe(0)
  expect(await submit('mixed.jsonl', lines, { sealFor: [`${seller},${buyer}`] })).toBe(0)
  const once = [{ all: [put('d'), { once: { reference: 'r-1', content: '0'.repeat(64) } }] }]
  for (const name of ['one.jsonl', 'two.jsonl']) expect(await submit(name, once, { sealFor: [seller] })).toBe(0)
  const records = await Promise.all(['a', 'b', 'c', 'd'].map((key) => client.query(`record/${key}`)))
  expect(records.map(({ value }) => (value as Json).version)).toEqual([2, 1, 2, 1])
  expect(JSON.stringify(records)).not.toContain('confidential')
  expect((await client.query(`balance/${buyer}/${asset}`)).value).toBe(10)
})

test('[SE1] nothing of a file is sent if a reader has no key, or if --seal-for would hide nothing', async () => {
  const { height } = await client.status()
  const lines = [seller, heir].map((reader) => ({ seal: { key: reader, value: 'confidential', readers: [reader] } }))
  await expect(submit('unknown.jsonl', lines)).rejects.toMatchObject({ refusal: 'NO_KEY' })
  const payment = submit('payment.jsonl', [{ pay: { to: buyer, amount: 1, asset, reference: 'r-2' } }], {
    sealFor: [seller],
  })
  await expect(payment).rejects.toThrow('--seal-for would hide nothing')
  expect(await submit('misplaced.jsonl', [{ put: lines[0]!.seal }])).toBe(65)
  expect((await client.status()).height).toBe(height)
  expect(printed.stderr).not.toContain('confidential')
})

test('[SE4] a node takes no plain text for a sealed record, until an empty value has made it public', async () => {
  await submit('kept.jsonl', [{ put: { key: 'kept', value: 'confidential' } }], { sealFor: [seller] })
  const { value: sealed } = (await client.query('record/kept')).value as Json
  expect(await submit('empty.jsonl', [{ put: { key: 'kept', value: '' } }])).toBe(0)
  const admitting = await startLedgerNode(3)
  onTestFinished(admitting.stop)
  const put = (value: string) => ({ kind: 'put', key: 'kept', value }) as const
  const send = (action: Parameters<typeof bundle>[1][number]) => admitting.execute(bundle(OWNER, [action]).bytes)
  for (const value of ['plain', sealed, sealed]) await send(put(value))
  for (const action of [put('plain'), { kind: 'propose', until: 900 as Height, actions: [put('plain')] } as const])
    await expect(send(action)).rejects.toMatchObject({
      code: 'TRANSACTION_REJECTED',
      message: expect.stringContaining('SEALED'),
    })
  for (const value of ['', 'plain']) expect((await send(put(value))).receipt.ok).toBe(true)
})

test('[SE4] without --seal-for, no new line of a sealed list is sent: in its file, a copy or a pipe', async () => {
  const puts = (...keys: string[]) => keys.map((key) => ({ put: { key: `list/${key}`, value: 'confidential' } }))
  await submit('list.jsonl', puts('old'), { sealFor: [seller] })
  await expect(submit('list.jsonl', puts('new'))).rejects.toThrow('were sealed')
  await expect(submit('copy.jsonl', puts('old', 'new'))).rejects.toThrow('list/old is sealed')
  const options = ['--resume', at('list.jsonl.progress'), '--key', at('key.json'), '--url', node.url]
  const { status } = await runBaton(['submit', '-', ...options], { input: JSON.stringify(puts('new')[0]) })
  expect([status, (await client.query('record/list/new')).value]).toEqual([65, null])
})

test('[SE4] --restart does not make a sealed list plain, however often it is tried', async () => {
  const lines = [{ put: { key: 'again/1', value: 'confidential' } }]
  const plain = [{ put: { key: 'again/2', value: 'confidential' } }]
  await submit('again.jsonl', lines, { sealFor: [seller] })
  for (const _ of [1, 2]) await expect(submit('again.jsonl', plain, { restart: true })).rejects.toThrow('were sealed')
  // Without a record, the restart goes through, and the new progress file still knows.
  await submit('again.jsonl', [{ pay: { asset, to: buyer, amount: 1, reference: 'again' } }], { restart: true })
  await expect(submit('again.jsonl', plain, { restart: true })).rejects.toThrow('were sealed')
  expect((await client.query('record/again/2')).value).toBeNull()
})

test('[CLI21] a new list skips a sealed record without a question, unless another file has overwritten it', async () => {
  const send = (name: string, records: Record<string, string>) => {
    const lines = Object.entries(records).map(([key, value]) => ({ put: { key, value } }))
    return submit(name, lines, { sealFor: [seller] })
  }
  for (const day of ['1', '2']) expect(await send('daily', { state: 'open', day })).toBe(0)
  expect(await shown('record', 'state', 'seller')).toMatchObject({ value: 'open', version: 1 })
  await send('urgent', { state: 'blocked' })
  await expect(send('daily', { state: 'open', day: '3' })).rejects.toThrow('asked')
})
