/** The commands that prove, and what exports show of a sale. */

import { appendFileSync, readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { formatAccount } from '@baton/shared/base/codec/account'
import { afterAll, afterEach, expect, onTestFinished, test } from 'vitest'
import { decimalsIn } from '../../../node-runtime/src/cli/chain/amounts.ts'
import { ProgressFile } from '../../../node-runtime/src/ledger-tools/submit/progress-file.ts'
import { HASH_A } from '../../support/samples/fixed-network.ts'
import { BUYER, HEIR, type Json, provingNode, SELLER, sellInvoice } from '../client/proving-node.ts'
import { runBaton } from './run-baton.ts'

const node = await provingNode()
const ids = await sellInvoice(node)
afterEach(() => {
  node.liar.lie = (_, body) => body
})
afterAll(() => node.stop())

const [seller, buyer, heir] = [SELLER.publicKey, BUYER.publicKey, HEIR.publicKey]
const GENESIS = ['--genesis', 'genesis.json']
const offline = (...args: readonly string[]) => runBaton(args, { cwd: node.folder })
const baton = (...args: readonly string[]) => offline(...args, '--url', node.liar.url)
const pathOf = (name: string) => join(node.folder, name)

async function exported(...args: readonly string[]): Promise<Json[]> {
  const { stdout } = await baton('export', ...args, '--format', 'jsonl')
  return stdout.split('\n').flatMap((line) => (line === '' ? [] : JSON.parse(line)))
}

test('[CLI25] `query --genesis` prints the proven value, and `verify` checks the saved proof', async () => {
  node.liar.lie = (_, body) => (body.value ? { ...body, value: { ...body.value, value: '999999' } } : body)
  const asked = await baton('query', 'record', 'invoice/1', ...GENESIS, '--save', 'proof.json')
  expect(asked).toMatchObject({ status: 0, stderr: expect.stringMatching(/^proven at height 6 .*saved as proof.json/) })
  expect(JSON.parse(asked.stdout)).toMatchObject({ value: '200' })
  const verified = await offline('verify', 'proof.json', ...GENESIS)
  expect(verified).toMatchObject({ status: 0, stdout: expect.stringMatching(/^valid: query "record\/invoice\/1"/) })
  expect(verified.stdout).toContain('"value": "200"')

  const text = readFileSync(pathOf('proof.json'), 'utf8')
  writeFileSync(pathOf('changed.json'), text.replace('"200"', '"900"'))
  appendFileSync(pathOf('huge.json'), text)
  truncateSync(pathOf('huge.json'), 2 ** 33)
  const refusals = [
    ['changed.json', 76, 'changed or damaged'],
    ['huge.json', 76, 'a proof at most'],
    ['genesis.json', 65, 'nothing that can be verified'],
    ['none.json', 78, 'cannot be read'],
  ] as const
  for (const [file, status, message] of refusals) {
    const stderr = expect.stringContaining(message)
    expect(await offline('verify', file, ...GENESIS)).toEqual({ status, stdout: '', stderr })
  }
  const unproven = await baton('query', 'record', 'invoice/1', '--save', 'other.json')
  expect(unproven).toMatchObject({ status: 65, stderr: expect.stringContaining('add --genesis') })
})

test('[API23] `query history` and `query transaction` show a sale, the same with and without genesis', async () => {
  const shown = async (...args: readonly string[]) => JSON.parse((await baton('query', ...args)).stdout)
  const history = await shown('history', 'invoice/1')
  expect(history.ownerChanges).toMatchObject([{ transaction: ids.move }, { transaction: ids.approval }])
  expect(await shown('history', 'invoice/1', ...GENESIS)).toMatchObject(history)
  const approval = await shown('transaction', ids.approval)
  expect(approval.effects).toMatchObject([{ kind: 'pay', amount: 700 }, { kind: 'give' }])
  expect(await shown('transaction', ids.approval, ...GENESIS)).toEqual(approval)
})

test('[CLI26] the effects on an account: a sale with its delivery, its part of a shared transaction, a move', async () => {
  node.liar.lie = (_, body) => JSON.parse(JSON.stringify(body).replaceAll('"amount":700', '"amount":7'))
  const sale = { transaction: ids.approval, proposal: ids.proposal, sender: buyer, part: 1 }
  expect(await exported('effects', '--account', buyer, '--from', '2', ...GENESIS)).toMatchObject([
    { ...sale, kind: 'pay', from: buyer, to: seller, amount: 700, asset: 'c1/eur', reference: 'sale-1' },
    { ...sale, kind: 'give', key: 'invoice/1', writers: { parties: [buyer], threshold: 1 } },
    { transaction: ids.shared, kind: 'pay', from: seller, to: buyer, amount: 1, reference: 'fee-1', proposal: null },
    { transaction: ids.move, kind: 'freeze', key: buyer },
    { transaction: ids.move, kind: 'move-balance', from: buyer, to: heir, amount: 301 },
    { transaction: ids.move, kind: 'move-record', from: buyer, to: heir, key: 'invoice/1' },
  ])
})

test('[CLI26] the row of an approval has what it executed, after the columns of 0.2.0', async () => {
  const rows = await exported('transactions', '--key', 'invoice/1', '--from', '3', '--to', '4')
  expect(Object.keys(rows[0]).join()).toBe(
    'height,index,time,id,sender,nonce,kind,key,value,ifVersion,to,amount,sequence,ok,data,code,why,part,details,reference,effects',
  )
  expect(rows).toMatchObject([
    { id: ids.second, kind: 'put', effects: null },
    { id: ids.second, kind: 'countersign', details: { version: 2 } },
    { id: ids.proposal, kind: 'propose', effects: null },
    { id: ids.approval, kind: 'approve', effects: [{ to: seller, amount: 700 }, { writers: { parties: [buyer] } }] },
  ])
})

test('[CLI14] a proven block shows a payment with the proven decimals of its asset', async () => {
  const { height } = await node.read((client) => client.provenTransaction(ids.shared))
  node.liar.lie = (path, body) => (path.includes('asset') ? { ...body, value: { decimals: 0 } } : body)
  const { stdout } = await baton('block', `${height}`, ...GENESIS)
  expect(stdout).toContain(`pay 0.01 c1/eur to ${formatAccount(buyer)}`)
})

test('[CLI14] beside an archive, decimals are proven by a node only if the user names one', async () => {
  const options = { genesis: pathOf('genesis.json'), archive: 'archive' }
  const decimals = async (more: object) =>
    (await decimalsIn(() => expect.unreachable(), [{ asset: 'c1/eur' }], { ...options, ...more })).get('c1/eur')
  expect([await decimals({}), await decimals({ url: [node.liar.url] })]).toEqual([undefined, 2])
})

test('[CLI3] only their owner can read exports, saved proofs and progress files', async () => {
  const umask = process.umask(0o022)
  onTestFinished(() => void process.umask(umask))
  await baton('export', 'transactions', '--out', 'own.csv')
  await baton('query', 'record', 'invoice/1', ...GENESIS, '--save', 'own.json')
  const progress = new ProgressFile(pathOf('own.progress'), {
    network: node.genesis.network,
    genesis: HASH_A,
    signer: null,
  })
  await progress.begin().finally(() => progress.close())
  const modes = ['own.csv', 'own.json', 'own.progress'].map((name) => statSync(pathOf(name)).mode & 0o777)
  expect(modes).toEqual([0o600, 0o600, 0o600])
})
