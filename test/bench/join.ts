/**
 * Measures a network with a long chain and many records: what a block costs with ten times the records, how long a node takes to start, and one without
 * data until it can be elected, what others notice of that, and what `baton verify` needs.
 */
import { rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import { LIMITS } from '@baton/shared/base/limits'
import type { BatonClient } from '../../node-runtime/src/client/baton-client.ts'
import { signActions, signPut } from '../../node-runtime/src/client/sign.ts'
import { readCommitted } from '../../node-runtime/src/trial/local-network/read-committed.ts'
import { waitFor } from '../../node-runtime/src/trial/local-network/wait.ts'
import { lengthen } from '../support/e2e/longer-chain.ts'
import { E2eNetwork } from '../support/e2e/network.ts'
import { putNumber } from './bench-network.ts'
import { costOf, type ProcessCost } from './process-cost.ts'
import { publishedProgram } from './program.ts'
import { mean, quantile, round } from './statistics.ts'

export interface JoinOptions {
  readonly blocks: number
  readonly records: number
}

interface Start {
  readonly seconds: number
  readonly residentMB: number
  /** Those in the redo file. */
  readonly writes: number
}

export interface JoinFigures extends JoinOptions {
  readonly megabytes: number
  /** From the start of a killed node to its first answer. */
  readonly start: Start
  /** The same when the redo file is nearly full. */
  readonly replay: Start
  readonly verify: ProcessCost
  readonly electableSeconds: number
  readonly peakMB: number
  /** Median latency of one transaction after the other, before the node joins and meanwhile. */
  readonly latencyMs: { readonly before: number; readonly meanwhile: number }
  /** Processor time of one block with a tenth of the records, and with all. A mean, because the commits of the tables belong to all blocks. */
  readonly blockMs: { readonly tenth: number; readonly all: number }
}

const FRESH = 'c1-n2'
const RESTARTED = 'c4-n1'
const ELECTABLE_MS_MAX = 3_600_000
const START_MS_MAX = 120_000
const BEFORE_MS = 10_000
const RECORDS_AT_ONCE = 200
/** Nearly a segment of the redo files. */
const REDO_RECORDS = 15_000

export async function measureJoin({ blocks, records }: JoinOptions): Promise<JoinFigures> {
  const program = await publishedProgram()
  const network = await E2eNetwork.start({ clusters: [2, 1, 1, 1], preset: 'metro', programOf: () => program })
  try {
    const latency = await latencies(network)
    await latency.during(() => sleep(1_000))
    await network.agreed()
    for (const { files } of network.nodes) await network.node(files.node).kill()
    const times: number[] = []
    const { genesis, nodes } = network.files
    const perBlock = Math.ceil(records / blocks)
    await lengthen(genesis, nodes, { blocks, records: perBlock, executed: (ms) => times.push(ms) })
    const around = (part: number) =>
      times.slice(Math.floor(blocks * part) - Math.floor(blocks / 50), Math.floor(blocks * part))
    rmSync(join(network.node(FRESH).files.dataFolder, 'node.db'))
    for (const { files } of network.nodes) if (files.node !== FRESH) network.start(files.node)
    await waitFor('the chain', START_MS_MAX, async () => (await network.status('c1-n1'))?.role === 'master')
    const before = await latency.during(() => sleep(BEFORE_MS))
    network.start(FRESH)
    const began = performance.now()
    let peakMB = 0
    const meanwhile = await latency.during(() =>
      waitFor('a node that can be elected', ELECTABLE_MS_MAX, async () => {
        const status = await network.status(FRESH)
        peakMB = Math.max(peakMB, (status?.residentBytes ?? 0) / 1e6)
        return status?.role === 'standby' && status.electable && status.height >= blocks
      }),
    )
    const electableSeconds = round((performance.now() - began) / 1_000)
    await network.status(RESTARTED)
    const start = await restart(network)
    await fillRedoFile(network)
    const replay = await restart(network)
    for (const node of network.nodes) await node.kill()
    const { dataFolder } = network.node(RESTARTED).files
    return {
      blocks,
      records,
      megabytes: round(statSync(join(dataFolder, 'node.db')).size / 1e6, 0),
      start,
      replay,
      verify: await costOf(program, 'verify', dataFolder, '--genesis', network.files.genesisFile),
      electableSeconds,
      peakMB: round(peakMB, 0),
      latencyMs: { before: quantile(before, 0.5), meanwhile: quantile(meanwhile, 0.5) },
      blockMs: { tenth: mean(around(0.1), 2), all: mean(around(1), 2) },
    }
  } finally {
    await network.stop()
  }
}

async function fillRedoFile(network: E2eNetwork): Promise<void> {
  const client = network.client([RESTARTED])
  const { network: id, genesis, height } = await client.status()
  const signer = { network: id, genesis: genesis!, pair: await generateKeyPair() }
  const write = async (from: number, count: number) => {
    const puts = Array.from({ length: count }, (_, at) => putNumber(from + at, 100))
    await client.submit((await signActions(signer, puts, height + LIMITS.transactionHeights)).bytes)
  }
  for (let from = 0; from < REDO_RECORDS; from += RECORDS_AT_ONCE) await write(from, RECORDS_AT_ONCE)
}

async function restart(network: E2eNetwork): Promise<Start> {
  await network.node(RESTARTED).kill()
  const writes = readCommitted(network.node(RESTARTED).files.dataFolder, (_, later) => later.length)
  const began = performance.now()
  network.start(RESTARTED)
  const { residentBytes } = await waitFor(
    'a start',
    START_MS_MAX,
    async () => (await network.status(RESTARTED)) ?? undefined,
  )
  return { seconds: round((performance.now() - began) / 1_000, 2), residentMB: round(residentBytes / 1e6, 0), writes }
}

/** Sends one transaction after the other. */
async function latencies(network: E2eNetwork) {
  const client: BatonClient = network.client(['c2-n1', 'c3-n1'])
  const signer = { network: network.files.genesis.network, pair: await generateKeyPair() }
  let number = 0
  return {
    async during(work: () => Promise<unknown>): Promise<readonly number[]> {
      const found: number[] = []
      let isOver = false
      const done = work().finally(() => {
        isOver = true
      })
      while (!isOver) {
        const { bytes } = await signPut(signer, { key: `latency/${number++}`, value: '' })
        const began = performance.now()
        await client.submit(bytes)
        found.push(performance.now() - began)
        await sleep(50)
      }
      await done
      return found.map((ms) => round(ms))
    },
  }
}
