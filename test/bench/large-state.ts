/** Measures one member with a state that is generated in bulk: what a block costs, the size of proofs, and the times to start, to join and to verify. */
import { randomInt } from 'node:crypto'
import { rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import { LIMITS } from '@baton/shared/base/limits'
import type { BatonClient } from '../../node-runtime/src/client/baton-client.ts'
import { verifyAnswer } from '../../node-runtime/src/client/index.ts'
import { saidStateSchema } from '../../node-runtime/src/client/proven-state.ts'
import { signActions } from '../../node-runtime/src/client/sign.ts'
import { waitFor } from '../../node-runtime/src/trial/local-network/wait.ts'
import { FAR_AHEAD, lengthen } from '../support/e2e/longer-chain.ts'
import { E2eNetwork } from '../support/e2e/network.ts'
import { bulkKey, plantRecords } from './bulk-state.ts'
import { costOf, type ProcessCost, peakMB, writtenBytes } from './process-cost.ts'
import { processorMs } from './processor-time.ts'
import { publishedProgram } from './program.ts'
import { mean, round } from './statistics.ts'

/** Of the master, with all its threads, for a block of 100 changes. */
export interface BlockCost {
  readonly processorMs: number
  readonly writtenKB: number
}

export interface LargeStateFigures {
  readonly records: number
  readonly generateSeconds: number
  readonly megabytes: number
  /** Each change in a transaction of its own, and all in one. */
  readonly block: { readonly single: BlockCost; readonly bundled: BlockCost }
  readonly proofBytes: { readonly mean: number; readonly max: number }
  /** From the start of a killed node to its first answer. */
  readonly startSeconds: number
  /** A node without data, until it can be elected. */
  readonly join: { readonly seconds: number; readonly peakMB: number }
  readonly verify: ProcessCost
}

type Signer = Parameters<typeof signActions>[0]

const [MASTER, FRESH] = ['c1-n1', 'c1-n2']
const MODEL = 'model'
const VALUE = '{"amount":1000,"currency":"EUR"}'
const CHANGES = 100
const PROOFS = 1_000
const START_MS_MAX = 120_000
const JOIN_MS_MAX = 4 * 3_600_000

/** @param seconds of each load. Several flushes of the store must fall into it */
export async function measureLargeState(records: number, seconds: number): Promise<LargeStateFigures> {
  const program = await publishedProgram()
  const network = await E2eNetwork.start({ clusters: [2], preset: 'metro', programOf: () => program })
  try {
    const client = network.client([MASTER])
    const { network: id, genesis } = await client.status()
    const signer = { network: id, genesis: genesis!, pair: await generateKeyPair() }
    await client.execute(signer.pair, [{ kind: 'put', key: MODEL, value: VALUE }])
    const generateSeconds = await secondsOf(() => generate(network, records))
    const { dataFolder } = network.node(MASTER).files
    const megabytes = round(statSync(join(dataFolder, 'node.db')).size / 1e6, 0)
    await startMaster(network)
    const load = { network, client, signer, records }
    await blockCost(load, 1, seconds / 3)
    const block = { single: await blockCost(load, 1, seconds), bundled: await blockCost(load, CHANGES, seconds) }
    const proofBytes = await proofSizes(client, records)
    tell({ records, generateSeconds, megabytes, block, proofBytes })
    await network.node(MASTER).kill()
    const startSeconds = await startMaster(network)
    const joined = await joinFresh(network)
    tell({ records, startSeconds, join: joined })
    // An empty block certifies the last state, which spares `baton verify` the execution of all blocks.
    await sleep(3 * LIMITS.certifyAfterMs)
    for (const name of [FRESH, MASTER]) await stop(network, name)
    const verify = await costOf(program, 'verify', dataFolder, '--genesis', network.files.genesisFile)
    return { records, generateSeconds, megabytes, block, proofBytes, startSeconds, join: joined, verify }
  } finally {
    await network.stop()
  }
}

/** The whole run takes more than an hour, and a failure would lose what it has measured. */
function tell(figures: Partial<LargeStateFigures>): void {
  console.error(JSON.stringify(figures))
}

/** Leaves the master with the records and so many blocks that a fresh node takes its state, and the other node without data. */
async function generate(network: E2eNetwork, records: number): Promise<void> {
  await stop(network, FRESH)
  await waitFor(
    'a master without a standby',
    START_MS_MAX,
    async () => (await network.clusters())[0]?.syncSet.length === 1,
  )
  await stop(network, MASTER)
  rmSync(join(network.node(FRESH).files.dataFolder, 'node.db'))
  const [{ genesis }, master] = [network.files, [network.node(MASTER).files]]
  await lengthen(genesis, master, { blocks: FAR_AHEAD, records: 1 })
  const plant = (folder: string) => plantRecords(folder, { records, model: MODEL, splits: true })
  await lengthen(genesis, master, { blocks: 2, records: 1, plant })
}

async function stop(network: E2eNetwork, name: string): Promise<void> {
  network.signal(name, 'SIGTERM')
  await network.ended(name, START_MS_MAX)
}

/** Returns the seconds until its first answer. */
async function startMaster(network: E2eNetwork): Promise<number> {
  network.start(MASTER)
  const seconds = await secondsOf(() =>
    waitFor('a start', START_MS_MAX, async () => (await network.status(MASTER)) !== null),
  )
  await waitFor('a master', START_MS_MAX, async () => (await network.status(MASTER))?.role === 'master')
  return seconds
}

async function joinFresh(network: E2eNetwork): Promise<LargeStateFigures['join']> {
  network.start(FRESH)
  const isElectable = async () => {
    const refusal = network.events(FRESH).find(({ event }) => event === 'state-refused')
    if (refusal !== undefined) throw new Error(`the state was not taken: ${JSON.stringify(refusal)}`)
    const status = await network.status(FRESH)
    return status?.role === 'standby' && status.electable && status.height > FAR_AHEAD
  }
  const seconds = await secondsOf(() => waitFor('a node that can be elected', JOIN_MS_MAX, isElectable))
  return { seconds, peakMB: peakMB(network.node(FRESH).pid!) }
}

interface Load {
  readonly network: E2eNetwork
  readonly client: BatonClient
  readonly signer: Signer
  readonly records: number
}

/** One request after the other. Half of the changes write a record again, and half add one beside it; both are spread over all records. */
async function blockCost(
  { network, client, signer, records }: Load,
  together: number,
  seconds: number,
): Promise<BlockCost> {
  const pid = network.node(MASTER).pid!
  const until = (await client.status()).height + LIMITS.transactionHeights
  const before = { ms: processorMs(pid), bytes: writtenBytes(pid), at: performance.now() }
  let blocks = 0
  for (; performance.now() - before.at < seconds * 1_000; blocks++) {
    const part = Math.floor(records / CHANGES)
    const puts = Array.from({ length: CHANGES }, (_, at) => {
      const key = bulkKey(at * part + randomInt(part)) + (at % 2 === 0 ? '' : `/${blocks}`)
      return { kind: 'put', key, value: VALUE } as const
    })
    const signing = Array.from({ length: CHANGES / together }, (_, at) =>
      signActions(signer, puts.slice(at * together, (at + 1) * together), until),
    )
    const results = await client.submitBatch((await Promise.all(signing)).map(({ bytes }) => bytes))
    const failed = results.find((result) => !result.ok || !result.value.receipt.ok)
    if (failed !== undefined) throw new Error(`a write has failed: ${JSON.stringify(failed)}`)
  }
  return {
    processorMs: round((processorMs(pid) - before.ms) / blocks),
    writtenKB: round((writtenBytes(pid) - before.bytes) / blocks / 1_000, 0),
  }
}

/** Of records that exist, and as many that do not. Each is verified. */
async function proofSizes(client: BatonClient, records: number): Promise<LargeStateFigures['proofBytes']> {
  const sizes: number[] = []
  for (let sample = 0; sample < PROOFS; sample++) {
    const number = randomInt(2 * records)
    const answer = await client.query(`record/${bulkKey(number)}`)
    if (!verifyAnswer(answer, answer.result) || (answer.value !== null) !== number < records) {
      throw new Error(`the answer for ${answer.path} is wrong`)
    }
    const { leaves, siblings } = saidStateSchema.parse(answer).proof!.state
    sizes.push(siblings.reduce((sum, { length }) => sum + length, leaves.length))
  }
  return { mean: mean(sizes, 0), max: Math.max(...sizes) }
}

async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const began = performance.now()
  await work()
  return round((performance.now() - began) / 1_000)
}
