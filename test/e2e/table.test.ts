import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { formatAccount } from '@baton/shared/base/codec/account'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { loadKey } from '../../node-runtime/src/setup/identity/load-key.ts'
import { signBundle } from '../support/e2e/bundle.ts'
import { baton, type EndedCommand } from '../support/e2e/command.ts'
import { E2eNetwork } from '../support/e2e/network.ts'
import { sheetData, workbookOf } from '../support/tables/workbook.ts'

let network: E2eNetwork
let url: string
let key: string
beforeAll(async () => {
  network = await E2eNetwork.start({ clusters: [1] })
  url = network.node('c1-n1').files.apiAddress
  key = join(network.folder, 'key.json')
  expect((await baton('key', 'create', '--out', key)).status).toBe(0)
})
afterAll(() => network?.stop())

function written(name: string, content: string | Buffer): string {
  const file = join(network.folder, name)
  writeFileSync(file, content)
  return file
}

function submit(file: string, mapping: string, ...options: string[]): Promise<EndedCommand> {
  return baton('submit', file, '--mapping', mapping, '--key', key, '--url', url, ...options)
}

async function answerTo(...path: string[]): Promise<unknown> {
  const { output } = await baton('query', ...path, '--json', '--url', url)
  return (JSON.parse(output) as { value: unknown }).value
}

test('[CLI13] a table from a spreadsheet is submitted and resumed, and its records can be read back', async () => {
  const rows =
    '\uFEFFsep=;\r\nInvoice no.;Buyer;Amount\r\nAR-1;"Müller; Söhne";1.234,50\r\nAR-2;"two\r\nlines";7\r\n;;\r\n'
  const file = written('invoices.csv', rows)
  const mapping = written(
    'records.json',
    '{"columns":{"Amount":{"number":"1.234,56"}},"put":{"key":"receivable/{Invoice no.}","ifVersion":0}}',
  )
  expect(await submit(file, mapping)).toMatchObject({ status: 0 })
  written('invoices.csv', `${rows}AR-3;x;1\r\n`)
  expect((await submit(file, mapping)).errors).toContain('3 lines: 1 executed, 2 done before in ')
  expect(await Promise.all(['AR-1', 'AR-2', 'AR-3'].map((no) => answerTo('record', `receivable/${no}`)))).toMatchObject(
    [
      { value: '{"Invoice no.":"AR-1","Buyer":"Müller; Söhne","Amount":1234.50}', version: 1 },
      { value: '{"Invoice no.":"AR-2","Buyer":"two\\r\\nlines","Amount":7}', version: 1 },
      { value: '{"Invoice no.":"AR-3","Buyer":"x","Amount":1}', version: 1 },
    ],
  )
})

test('[CLI13] transfers of a table that the balance did not cover can be repeated, and no other is made twice', async () => {
  const [from, to] = [await loadKey(key), await generateKeyPair()].map(({ publicKey }) => formatAccount(publicKey)) as [
    string,
    string,
  ]
  const owner = network.files.owners[0]!.keyFile
  const limit = { kind: 'set', setting: 'units', value: 1_000_000 } as const
  const { bytes } = await signBundle(network.files.genesis, await loadKey(owner), 10_000, limit)
  expect((await network.client().submit(bytes)).receipt).toMatchObject({ ok: true })
  const mint = async (amount: number) => {
    const file = written(`mint-${amount}.jsonl`, JSON.stringify({ mint: { to: from, amount } }))
    expect(await baton('submit', file, '--no-references', '--key', owner, '--url', url)).toMatchObject({ status: 0 })
  }
  const mapping = written(
    'transfers.json',
    '{"columns":{"Amount":{"number":"1,234.56","minorUnits":2}},"transfer":{"to":"{To}","amount":"{Amount}","sequence":0}}',
  )
  const file = written('transfers.csv', `To,Amount\n${to},0.60\n${to},"1,000.00"\n${to},0.30\n`)
  await mint(100)
  expect((await submit(file, mapping)).errors).toContain('3 lines: 1 executed, 2 refused in ')
  await mint(200_000)
  expect((await submit(file, mapping, '--restart')).errors).toContain('3 lines: 2 executed, 1 failed in ')
  expect(await answerTo('account', to)).toMatchObject({ balance: 100_090 })
})

test('[CLI14] amounts of a workbook are checked against the decimals of their asset before anything is sent', async () => {
  const owner = network.files.owners[0]!.keyFile
  const asset = written('asset.jsonl', '{"asset":{"asset":"c1/eur","limit":1000000,"decimals":2}}')
  expect(await baton('submit', asset, '--key', owner, '--url', url)).toMatchObject({ status: 0 })
  const to = formatAccount((await generateKeyPair()).publicKey)
  const rows = sheetData(['No', 'To', 'Amount'], ['A-1', to, 1250], ['A-2', to, 80.5], ['Total', '', 1330.5])
  const file = written('issues.xlsx', workbookOf({ sheets: { March: rows } }))
  const issue = (minorUnits: number | string | undefined, ...options: string[]) => {
    const columns = { Amount: { number: '1.234,56', minorUnits } }
    const action = { to: '{To}', amount: '{Amount}', asset: 'c1/eur', reference: '{No}' }
    const mapping = written('issues.json', JSON.stringify({ columns, issue: action }))
    return baton('submit', file, '--mapping', mapping, '--key', owner, '--url', url, ...options)
  }
  for (const minorUnits of [undefined, 3]) {
    expect(await issue(minorUnits)).toMatchObject({
      status: 65,
      errors: expect.stringContaining('c1/eur has 2 decimals'),
    })
  }
  expect((await issue('asset', '--preview')).output).toContain('133050 minor units of c1/eur, which is 1330.50')
  expect(await issue('asset')).toMatchObject({ status: 0, errors: expect.stringContaining('line 4 is left out') })
  expect(await answerTo('asset', 'c1/eur')).toMatchObject({ issued: 133_050 })
})
