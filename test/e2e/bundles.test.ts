/** Transactions of format 2 as users send and read them. */

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { formatAccount } from '@baton/shared/base/codec/account'
import type { KeyPair } from '@baton/shared/base/crypto/keys'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { BatonClient } from '../../node-runtime/src/client/baton-client.ts'
import { loadKey } from '../../node-runtime/src/setup/identity/load-key.ts'
import { waitFor } from '../../node-runtime/src/trial/local-network/wait.ts'
import { baton, type EndedCommand } from '../support/e2e/command.ts'
import { E2eNetwork } from '../support/e2e/network.ts'

const WITHIN_MS = 30_000
let network: E2eNetwork
let url: string
let client: BatonClient
let ann: KeyPair
let bob: KeyPair

beforeAll(async () => {
  network = await E2eNetwork.start({ clusters: [1], preset: 'wan' })
  url = network.node('c1-n1').files.apiAddress
  client = new BatonClient({ urls: [url], genesis: network.files.genesis })
  for (const name of ['ann', 'bob']) await done('key', 'create', '--out', at(`${name}.json`))
  ;[ann, bob] = [await loadKey(at('ann.json')), await loadKey(at('bob.json'))]
})
afterAll(async () => {
  await client?.close()
  await network?.stop()
})

const at = (name: string) => join(network.folder, name)
const ownerKey = () => network.files.owners[0]!.keyFile

async function done(...args: string[]): Promise<EndedCommand> {
  const ended = await baton(...args)
  expect(ended, args.join(' ')).toMatchObject({ status: 0 })
  return ended
}

let files = 0
function submit(key: string, ...actions: readonly object[]): Promise<EndedCommand> {
  files += 1
  const file = at(`${files}.jsonl`)
  writeFileSync(file, actions.map((action) => JSON.stringify(action)).join('\n'))
  return baton('submit', file, '--key', key, '--url', url, '--json', '--no-references')
}
const resultsOf = ({ output }: EndedCommand) =>
  output
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as { line: number; id: string; ok: boolean; code?: string })
    .sort((a, b) => a.line - b.line)

async function answer(kind: string, key: string): Promise<unknown> {
  return JSON.parse((await done('query', kind, key, '--url', url)).output)
}

test('[CLI6, LE15] records of a file share a transaction, and each is read, proven and exported by itself', async () => {
  const records = Array.from({ length: 300 }, (_, number) => ({ put: { key: `r/${number}`, value: { number } } }))
  const written = resultsOf(await submit(at('ann.json'), ...records))
  expect(new Set(written.map(({ id }) => id)).size).toBe(1)
  expect(await answer('record', 'r/299')).toMatchObject({ value: '{"number":299}', version: 1 })
  const foreign = { put: { key: 'r/7', value: 'by bob' } }
  const mixed = await submit(at('bob.json'), { put: { key: 'b/1', value: 'x' } }, foreign, {
    put: { key: 'b/2', value: 'x' },
  })
  expect(resultsOf(mixed).map(({ ok, code }) => code ?? ok)).toEqual([true, 'NOT_AUTHORIZED', true])

  const { receipt, id } = await client.execute(ann, [
    { kind: 'put', key: 'r/7', value: 'second' },
    { kind: 'put', key: 'r/8', value: 'second' },
  ])
  expect(receipt.ok).toBe(true)
  expect((await client.provenHistory('r/7')).versions).toMatchObject([
    { version: 2, value: 'second', transaction: id, sender: ann.publicKey },
    { version: 1, value: '{"number":7}', transaction: written[0]!.id },
  ])
  await waitFor('the index', WITHIN_MS, async () => {
    const found = await client.provenTransactions({ key: 'r/8' })
    return found.transactions.length === 2 ? found : undefined
  })
  const exported = await done('export', 'records', '--key', 'r/8', '--format', 'jsonl', '--url', url)
  const versions = exported.output
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as object)
  expect(versions).toMatchObject([
    { key: 'r/8', version: 1 },
    ...Array.from({ length: 10 }, (_, number) => ({ key: `r/8${number}`, version: 1 })),
    { key: 'r/8', version: 2, value: 'second', transaction: id },
  ])
  const genesis = ['--genesis', network.files.genesisFile]
  const rows = await done('export', 'transactions', '--sender', ann.publicKey, ...genesis, '--url', url)
  expect(rows.output.trim().split('\r\n')).toHaveLength(1 + 300 + 2)
})

test('[CLI6, LE16, LE17] assets, signatures and proposals are submitted as lines, and can be queried', async () => {
  const issued = { issue: { asset: 'c1/eur', to: formatAccount(ann.publicKey), amount: 100, reference: 'i' } }
  expect(await submit(ownerKey(), { all: [{ asset: { asset: 'c1/eur', limit: 500 } }, issued] })).toMatchObject({
    status: 0,
  })
  const invoice = { put: { key: 'invoice/1', value: { paid: true }, ifVersion: 0 } }
  const pay = (amount: number) => ({
    pay: { to: formatAccount(bob.publicKey), amount, asset: 'c1/eur', reference: 'p' },
  })
  const tooMuch = resultsOf(await submit(at('ann.json'), { all: [invoice, pay(101)] }))
  expect(tooMuch).toMatchObject([{ ok: false }])
  expect((await baton('query', 'record', 'invoice/1', '--url', url)).errors).toContain('there is no record invoice/1')
  expect(await submit(at('ann.json'), { all: [invoice, pay(40)] })).toMatchObject({ status: 0 })
  expect(await answer('balance', `${bob.publicKey}/c1/eur`)).toBe(40)
  expect(await answer('asset', 'c1/eur')).toMatchObject({ limit: 500 })

  const both = { parties: [ann, bob].map(({ publicKey }) => formatAccount(publicKey)), threshold: 2 }
  const give = { give: { key: 'invoice/1', writers: both } }
  expect(await submit(at('ann.json'), give, { countersign: { key: 'invoice/1', version: 1 } })).toMatchObject({
    status: 0,
  })
  expect(await answer('signatures', 'invoice/1')).toMatchObject({ version: 1 })
  const { height } = await client.status()
  const change = { put: { key: 'invoice/1', value: 'agreed' } }
  const [proposed] = resultsOf(await submit(at('ann.json'), { propose: { actions: [change], until: height + 1_000 } }))
  expect(await answer('proposal', proposed!.id)).toMatchObject({ until: height + 1_000 })
  expect(await submit(at('bob.json'), { approve: { proposal: proposed!.id } })).toMatchObject({ status: 0 })
  expect(await answer('record', 'invoice/1')).toMatchObject({ value: 'agreed', version: 2 })
  const { versions } = await client.provenHistory('invoice/1')
  expect(versions.map(({ value }) => value)).toEqual(['agreed', '{"paid":true}'])
  const exported = await done('export', 'records', '--key', 'invoice/', '--format', 'jsonl', '--url', url)
  expect(exported.output.match(/"value":"agreed"/g)).toHaveLength(1)
})

test('[LE13, LE18] where format 1 is refused, an owner still replaces its minter', async () => {
  expect(await submit(ownerKey(), { set: { setting: 'format-1', value: 0 } })).toMatchObject({ status: 0 })
  expect(await answer('setting', 'format-1')).toBe(0)
  const refused = resultsOf(await submit(ownerKey(), { mint: { to: formatAccount(ann.publicKey), amount: 1 } }))
  expect(refused).toMatchObject([{ ok: false, message: expect.stringContaining('FORMAT_REFUSED') }])
  const until = (await client.status()).height + 5_000
  const rotate = [
    'owner',
    'rotate-key',
    '--cluster',
    'c1',
    '--genesis',
    network.files.genesisFile,
    '--owner-key',
    ownerKey(),
  ]
  const out = ['--out', at('rotation.jws'), '--minter-until', `${until}`]
  await done(...rotate, '--new-owner-key', at('bob.json'), ...out)
  const [, signed] = /^transaction:(.+)$/m.exec(readFileSync(at('rotation.jws'), 'utf8'))!
  writeFileSync(at('minter.jsonl'), JSON.stringify({ signed }))
  await done('submit', at('minter.jsonl'), '--url', url)
  expect(await answer('minter', bob.publicKey)).toMatchObject({ mints: true })
})
