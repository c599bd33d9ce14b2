/** What each read costs through API, library and command: in a small and in a large state, and against the last release. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import { LIMITS } from '@baton/shared/base/limits'
import { BatonClient } from '../../node-runtime/src/client/baton-client.ts'
import { signActions } from '../../node-runtime/src/client/sign.ts'
import { waitFor } from '../../node-runtime/src/trial/local-network/wait.ts'
import { lengthen } from '../support/e2e/longer-chain.ts'
import { E2eNetwork } from '../support/e2e/network.ts'
import { bulkKey, plantRecords } from './bulk-state.ts'
import { childrenMs, mainThreadMs, processorMs } from './processor-time.ts'
import { publishedProgram } from './program.ts'
import { RELEASE, type Side, withSides } from './release-sides.ts'
import type { Row } from './rows.ts'
import { median, round } from './statistics.ts'

/** The median wait, and the mean processor time of the reader, of the node, and of the node's main thread. */
type Cost = Readonly<Record<'ms' | 'readerMs' | 'nodeMs' | 'mainThreadMs', number>>
type Costs = Readonly<Record<string, Cost>>
type Reads = Readonly<Record<string, () => Promise<unknown>>>

export interface ReadFigures {
  readonly records: number
  readonly small: Costs
  readonly large: Costs
  readonly release: Costs
  readonly present: Costs
}

const NODE = 'c1-n1'
const SMALL = 1_000
const PAGE = 100
/** So many of the records are written by blocks, at most. The others are planted. */
const IN_BLOCKS = 30_000
const VALUE = '{"amount":1000,"currency":"EUR"}'
const START_MS_MAX = 120_000
/** Linux counts processor time in steps of 10 ms, so a quick read is repeated for this long. */
const READ_MS = 1_000

export async function measureReads(records: number, runs: number): Promise<ReadFigures> {
  const sides = await withSides({ clusters: [1], preset: 'wan' }, async (present, release) => ({
    release: await searches(release, runs),
    present: await searches(present, runs),
  }))
  return { records, ...sides, small: await inState(SMALL, runs), large: await inState(records, runs) }
}

async function searches({ network, Client }: Side, runs: number): Promise<Costs> {
  const { genesis, nodes } = network.files
  const client = new Client({ urls: [nodes[0]!.apiAddress], genesis })
  try {
    for (let block = 0; block < PAGE; block++) await write(client, `apart/${block}/`, 1)
    for (let block = 0; block < 20; block++) await write(client, `together/${block}/`, PAGE)
    const { height } = await write(client, 'last', 1)
    await client.provenQuery('record/last0', { minHeight: height })
    return await costs(network, runs, {
      'proven search, 100 transactions of one block': () => whole(client.provenTransactions({ key: 'together/7/' })),
      'proven search, 100 transactions of 100 blocks': () => whole(client.provenTransactions({ key: 'apart/' })),
      'filtered subscription over 2,100 transactions': () => catchUp(client, 'last', height),
    })
  } finally {
    await client.close()
  }
}

async function inState(records: number, runs: number): Promise<Costs> {
  const program = await publishedProgram()
  const network = await E2eNetwork.start({ clusters: [1], preset: 'wan', programOf: () => program })
  const { genesis, genesisFile } = network.files
  const { files } = network.node(NODE)
  const [plain, proving] = [network.client(), new BatonClient({ urls: [files.apiAddress], genesis })]
  try {
    await write(plain, 'model', 1)
    network.signal(NODE, 'SIGTERM')
    await network.ended(NODE, START_MS_MAX)
    const inBlocks = Math.min(records / 2, IN_BLOCKS)
    const plant = (folder: string) =>
      plantRecords(folder, { records: records - inBlocks, model: 'model0', splits: true })
    await lengthen(genesis, [files], { blocks: Math.ceil(inBlocks / PAGE), records: PAGE, plant })
    network.start(NODE)
    await waitFor('a master', START_MS_MAX, async () => (await network.status(NODE))?.role === 'master')
    const { id, height } = await write(plain, 'page/', PAGE)
    const key = bulkKey(200)
    const last = (await write(plain, 'one', 1)).height
    await plain.transactions({ key: 'one' }, { minHeight: last, retryForMs: START_MS_MAX })
    await proving.record(key, { minHeight: last })
    const account = (await generateKeyPair()).publicKey
    const get = (path: string) => async () => (await fetch(`http://${files.apiAddress}/v1/${path}`)).arrayBuffer()
    const baton =
      (...words: string[]) =>
      () =>
        promisify(execFile)(process.execPath, [program, ...words, '--url', files.apiAddress])
    const page = async (client: BatonClient) => {
      if ((await client.records('bulk/', { after: key })).records.length !== PAGE) throw new Error('a short page')
    }
    return await costs(network, runs, {
      'API: a record': get(`query?path=record/${key}`),
      'API: a page of 100 records': get('query?path=records/bulk/'),
      'library: a record': () => plain.record(key),
      'library: a record, proven': () => proving.record(key),
      'library: a balance, proven': () => proving.balance(account, 'c1/eur'),
      'library: a page of 100 records': () => page(plain),
      'library: a page of 100 records, proven': () => page(proving),
      'library: a history, proven': () => proving.provenHistory('one0'),
      'library: a transaction, proven': () => proving.provenTransaction(id),
      'library: a block, proven': () => proving.provenBlock(height),
      'library: a search with 100 results': () => whole(plain.transactions({ key: 'page/' })),
      'library: a search with 100 results, proven': () => whole(proving.provenTransactions({ key: 'page/' })),
      'library: a filtered subscription from block 1': () => catchUp(plain, 'one', last),
      '`baton query record`': baton('query', 'record', key),
      '`baton query records`': baton('query', 'records', 'bulk/'),
      '`baton query records --genesis`': baton('query', 'records', 'bulk/', '--genesis', genesisFile),
      '`baton export records --key`': baton('export', 'records', '--key', 'one'),
      '`baton export records --key --genesis`': baton('export', 'records', '--key', 'one', '--genesis', genesisFile),
    })
  } finally {
    await proving.close()
    await network.stop()
  }
}

/** Writes each record in a transaction of its own, and returns the last one. */
async function write(client: BatonClient, prefix: string, count: number) {
  const { network, genesis, height } = await client.status()
  const signer = { network, genesis: genesis!, pair: await generateKeyPair() }
  const signing = Array.from({ length: count }, (_, at) =>
    signActions(signer, [{ kind: 'put', key: prefix + at, value: VALUE }], height + LIMITS.transactionHeights),
  )
  const last = (await client.submitBatch((await Promise.all(signing)).map(({ bytes }) => bytes))).at(-1)!
  if (!last.ok || !last.value.receipt.ok) throw new Error(`a write has failed: ${JSON.stringify(last)}`)
  return last.value
}

async function whole(page: Promise<{ readonly transactions: readonly unknown[] }>): Promise<void> {
  if ((await page).transactions.length !== PAGE) throw new Error('a short page')
}

async function catchUp(client: BatonClient, key: string, to: number): Promise<void> {
  for await (const { height } of client.subscribe({ from: 1, filter: { key } })) if (height === to) break
}

async function costs(network: E2eNetwork, runs: number, reads: Reads): Promise<Costs> {
  const pid = network.node(NODE).pid!
  const used = () => [processorMs(process.pid) + childrenMs(process.pid), processorMs(pid), mainThreadMs(pid)]
  const all: Record<string, Cost> = {}
  for (const [name, read] of Object.entries(reads)) {
    await read()
    const [before, waits] = [used(), [] as number[]]
    for (const end = performance.now() + READ_MS; waits.length < runs || performance.now() < end;) {
      const began = performance.now()
      await read()
      waits.push(performance.now() - began)
    }
    const [reader, node, main] = used().map((ms, at) => round((ms - before[at]!) / waits.length))
    all[name] = { ms: median(waits), readerMs: reader!, nodeMs: node!, mainThreadMs: main! }
  }
  return all
}

export function readRows({ records, small, large, release, present }: ReadFigures): Row[] {
  const show = ({ ms, readerMs, nodeMs, mainThreadMs }: Cost) => `${ms} (${readerMs} + ${nodeMs}, ${mainThreadMs})`
  const sum = ({ readerMs, nodeMs }: Cost) => readerMs + nodeMs
  const compared = (what: string, first: Costs, second: Costs) => [
    { what, measured: 'wait in ms (processor time of reader + node, of its main thread): ratio of processor times' },
    ...Object.entries(first).map(([name, cost]) => ({
      what: name,
      measured: `${show(cost)} → ${show(second[name]!)}: ${round(sum(second[name]!) / sum(cost), 2)}`,
    })),
  ]
  return [
    ...compared(`**${SMALL} → ${records} records**`, small, large),
    ...compared(`**${RELEASE.version} → this checkout**`, release, present),
  ]
}
