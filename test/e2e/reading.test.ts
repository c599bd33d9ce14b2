/** What a member reads from a real network, and proves from genesis alone. */

import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { verifyProofFile } from '../../node-runtime/src/client/anchor.ts'
import { BatonClient } from '../../node-runtime/src/client/baton-client.ts'
import { type ReadyTransaction, type Signer, signPut, signTransfer } from '../../node-runtime/src/client/sign.ts'
import { waitFor } from '../../node-runtime/src/trial/local-network/wait.ts'
import { signBundle } from '../support/e2e/bundle.ts'
import { E2eNetwork } from '../support/e2e/network.ts'
import { runBaton } from '../unit/cli/run-baton.ts'

const FORMULA = '=HYPERLINK("http://x.example";"a")'
const WITHIN_MS = 30_000

let network: E2eNetwork
let client: BatonClient
let ann: Signer
let bob: Signer
let written: readonly ReadyTransaction[]

beforeAll(async () => {
  network = await E2eNetwork.start({ clusters: [1, 1, 1, 1], preset: 'wan' })
  const { genesis, nodes } = network.files
  client = new BatonClient({ urls: nodes.map(({ apiAddress }) => apiAddress), genesis })
  ann = { network: genesis.network, pair: await generateKeyPair() }
  bob = { network: genesis.network, pair: await generateKeyPair() }
  const both = { parties: [ann.pair.publicKey, bob.pair.publicKey], threshold: 1 }
  written = [
    await signBundle(
      genesis,
      ann.pair,
      1_000,
      { kind: 'put', key: 'receivable/AR_1', value: 'one' },
      { kind: 'give', key: 'receivable/AR_1', writers: both },
    ),
    await signPut(bob, { key: 'receivable/AR_1', value: FORMULA, ifVersion: 1 }),
    await signPut(ann, { key: 'receivable/ARx1', value: '应收' }),
    // Refused, but in a block: the account is empty.
    await signTransfer(bob, { to: ann.pair.publicKey, amount: 1, sequence: 0 }),
  ]
  for (const { bytes } of written) await client.submit(bytes)
})
afterAll(async () => {
  await client?.close()
  await network?.stop()
})

/** The first page, when the node's index has everything that was written. */
async function indexed(search: Parameters<BatonClient['transactions']>[0]): Promise<readonly string[]> {
  const { height } = await client.status()
  const page = await waitFor('the index', WITHIN_MS, async () => {
    const found = await client.provenTransactions(search)
    return found.indexed >= height ? found : undefined
  })
  return page.transactions.map(({ id }) => id)
}

const ids = (...numbers: readonly number[]) => numbers.map((number) => written[number]!.id)

test('[API5, API15] transactions are found by key, sender and account, and proven; also after the index was deleted', async () => {
  const findAll = async () => {
    expect(await indexed({ key: 'receivable/AR_' })).toEqual(ids(1, 0))
    expect(await indexed({ sender: bob.pair.publicKey })).toEqual(ids(3, 1))
    // The first transaction made Ann a writer.
    expect(await indexed({ account: ann.pair.publicKey })).toEqual(ids(3, 0))
  }
  await findAll()
  const { node, configFile } = network.files.nodes[0]!
  await network.node(node).kill()
  const folder = join(configFile, '..', 'data')
  const files = readdirSync(folder).filter((name) => name.startsWith('index.db'))
  expect(files).toContain('index.db')
  for (const file of files) rmSync(join(folder, file))
  network.start(node)
  await network.whole()
  await findAll()
})

test('[API5, LE11] the history of a record tells who changed what and when, proven from genesis', async () => {
  const { versions, next } = await client.provenHistory('receivable/AR_1')
  expect(next).toBeNull()
  expect(versions).toMatchObject([
    { version: 2, value: FORMULA, sender: bob.pair.publicKey, transaction: written[1]!.id },
    { version: 1, value: 'one', sender: ann.pair.publicKey, transaction: written[0]!.id },
  ])
})

test('[LE33] one empty block certifies a write long before the heartbeat block, and readers cause no more', async () => {
  const { height } = await client.execute(ann.pair, { kind: 'put', key: 'read-at-once', value: 'x' })
  const read = () => client.provenQuery('record/read-at-once', { minHeight: height })
  expect(await read()).toMatchObject({ value: { value: 'x' } })
  await waitFor('the heartbeat block', WITHIN_MS, async () => (await read()).height >= height + 2)
  const { blocks } = await client.provenBlocks({ from: height, to: height + 2 })
  const [write, certifying, heartbeat] = blocks.map(({ time }) => time) as [number, number, number]
  const { heartbeatBlockMs } = network.files.genesis
  expect(certifying - write).toBeLessThan(heartbeatBlockMs)
  expect(heartbeat - certifying).toBeGreaterThanOrEqual(heartbeatBlockMs)
})

test('[API5] a block names the nodes that signed it, and who was missing', async () => {
  await network.node('c4-n1').kill()
  const { bytes, id } = await signPut(ann, { key: 'without-c4', value: 'x' })
  const { height } = await client.submit(bytes)
  const { votes, transactions } = await client.provenBlock(height)
  expect(votes).toMatchObject([
    { cluster: 'c1', node: 'c1-n1', signed: true },
    { cluster: 'c2', node: 'c2-n1', signed: true },
    { cluster: 'c3', node: 'c3-n1', signed: true },
    { cluster: 'c4', node: 'c4-n1', signed: false },
  ])
  expect(transactions.map((one) => one.id)).toEqual([id])
  const { stdout } = await runBaton(['block', String(height), '--url', network.files.nodes[0]!.apiAddress])
  // For three seconds, the node cannot tell that the vote does not come.
  expect(stdout).toMatch(/^(missing +c4-n1|unknown +c4-n1 \(late or missing\))$/m)
  expect(stdout).toContain(`${id}  put "without-c4"`)
})

test('[API14] a transaction is unknown, waits while the chain has stalled, and is then decided', async () => {
  await network.node('c3-n1').kill()
  const { bytes, id } = await signPut(ann, { key: 'waits', value: 'x' })
  expect(await client.transactionState(id)).toBe('unknown')
  const submitted = client.submit(bytes, { retryForMs: 90_000 })
  await waitFor('the transaction to wait', WITHIN_MS, async () => (await client.transactionState(id)) === 'waiting')
  const { apiAddress } = network.files.nodes[0]!
  const asked = await runBaton(['query', 'transaction', id, '--allow-stale', '--url', apiAddress])
  expect(asked).toMatchObject({ status: 0, stdout: `transaction ${id} waits for a block\n` })
  network.start('c3-n1')
  network.start('c4-n1')
  await submitted
  expect(await client.transactionState(id)).toBe('decided')
})

test('[CLI12] baton export writes the same records as CSV and JSON lines, also verified, and continues by range', async () => {
  const { height } = await client.status()
  const run = (...args: readonly string[]) =>
    runBaton(['export', ...args, '--url', network.files.nodes[0]!.apiAddress], { cwd: network.folder })
  const wanted = ['records', '--key', 'receivable/', '--to', String(height)]
  const csv = await run(...wanted, '--out', 'all.csv')
  expect(csv).toMatchObject({ status: 0, stdout: '', stderr: `3 rows of the blocks 1 to ${height}\n` })
  const lines = readFileSync(join(network.folder, 'all.csv'), 'utf8').split('\r\n')
  expect(lines[0]).toBe('\uFEFFheight,index,time,transaction,sender,key,version,value')
  expect(lines[2]).toMatch(/,receivable\/AR_1,2,"'=HYPERLINK\(""http:\/\/x\.example"";""a""\)"$/)
  expect(lines[3]).toMatch(/,receivable\/ARx1,1,应收$/)
  expect(lines.slice(4)).toEqual([''])
  expect(await run(...wanted, '--out', 'all.csv')).toMatchObject({ status: 78 })

  writeFileSync(join(network.folder, 'genesis.json'), JSON.stringify(network.files.genesis))
  const second = lines[2]!.split(',')[0]!
  const rest = await run(...wanted, '--from', second, '--format', 'jsonl', '--genesis', 'genesis.json')
  const values = rest.stdout
    .split('\n')
    .flatMap((line) => (line === '' ? [] : (JSON.parse(line) as { value: string }).value))
  expect(values).toEqual([FORMULA, '应收'])
})

test('[API35] a list joins stored records with those just written, and continues at another node', async () => {
  const write = (...names: readonly string[]) =>
    client.execute(
      ann.pair,
      names.map((name) => ({ kind: 'put', key: `receivable/${name}`, value: 'x' }) as const),
    )
  const { height } = await write('', 'A', '🧾')
  const first = await client.records('receivable/', { limit: 3, minHeight: height })
  const later = { after: first.next, minHeight: (await write('0', 'A', '\uffff')).height }
  const second = await network.client(['c2-n1']).records('receivable/', later)
  expect([...first.records, ...second.records].map(({ key }) => key)).toEqual(
    ['', 'A', 'AR_1', 'ARx1', '\uffff', '🧾'].map((name) => `receivable/${name}`),
  )
})

test('[API2] a wrong range or search is refused at once, with what is possible', async () => {
  const { apiAddress } = network.files.nodes[0]!
  const refusals: readonly (readonly [string, number, RegExp])[] = [
    ['blocks?from=1&to=999999', 404, /no block at height 999999: its last one is \d+/],
    ['blocks?from=2&to=1', 400, /from=2 is above to=1/],
    ['blocks?from=0', 400, /"0" is not a height/],
    ['blocks?form=1', 400, /no parameter form: choose from from, to/],
    ['transactions', 400, /give one of sender, account, key/],
    [`transactions?key=a&sender=${ann.pair.publicKey}`, 400, /2 are given/],
    ['transactions?sender=b', 400, /sender: not an account or public key/],
    [`transactions?account=${'A'.repeat(42)}1`, 400, /no public key ends with this character/],
    ['transactions?key=a&key=b', 400, /key is given 2 times/],
    ['transactions?key=a&limit=101', 400, /not a number from 1 to 100/],
    ['transactions?key=a&before=x', 400, /not a place/],
  ]
  for (const [path, status, message] of refusals) {
    const response = await fetch(`http://${apiAddress}/v1/${path}`)
    expect(response.status, path).toBe(status)
    expect((await response.json()) as object).toMatchObject({ message: expect.stringMatching(message) })
  }
  const beyond = await runBaton(['export', 'blocks', '--from', '999999', '--url', apiAddress])
  expect(beyond).toMatchObject({ status: 65, stdout: '', stderr: expect.stringContaining('no block at height 999999') })
})

test('[ID10] a proof does not count under another genesis with the same name and keys', async () => {
  const other = { ...network.files.genesis, createdAt: '2031-01-01T00:00:00Z' }
  const { checksum: _, ...saved } = JSON.parse((await client.proof({ query: 'record/receivable/ARx1' })).text)
  const under = (genesis: Genesis) => {
    const content = { ...saved, genesis: genesisHash(sha256, genesis) }
    const checksum = sha256(Buffer.from(JSON.stringify(content)))
    return verifyProofFile(`${JSON.stringify({ ...content, checksum }, null, 2)}\n`, { genesis })
  }
  await under(network.files.genesis)
  await expect(under(other)).rejects.toThrow('names another genesis')
})
