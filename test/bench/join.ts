/**
 * Measures how long a node without data takes until it can be elected, in a network with a long chain and many records, and what others notice of it. Also
 * measures what a block costs with ten times the records.
 */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { generateKeyPair } from '@baton/shared/crypto/keys'
import type { BatonClient } from '../../node-runtime/src/client/baton-client.ts'
import { signPut } from '../../node-runtime/src/client/sign.ts'
import { waitFor } from '../../node-runtime/src/local-network/wait.ts'
import { lengthen } from '../support/e2e/longer-chain.ts'
import { E2eNetwork } from '../support/e2e/network.ts'
import { quantile, round } from './statistics.ts'

export interface JoinOptions {
  readonly blocks: number
  readonly records: number
}

export interface JoinFigures extends JoinOptions {
  readonly electableSeconds: number
  readonly peakMB: number
  /** Median latency of one transaction after the other, before the node joins and meanwhile. */
  readonly latencyMs: { readonly before: number; readonly meanwhile: number }
  /** Execution of one block with a tenth of the records, and with all. */
  readonly blockMs: { readonly tenth: number; readonly all: number }
}

const FRESH = 'c1-n2'
const ELECTABLE_MS_MAX = 600_000
const BEFORE_MS = 10_000

export async function measureJoin({ blocks, records }: JoinOptions): Promise<JoinFigures> {
  const network = await E2eNetwork.start({ clusters: [2, 1, 1, 1], preset: 'metro' })
  try {
    const latency = await latencies(network)
    await latency.during(() => sleep(1_000))
    for (const { files } of network.nodes) await network.node(files.node).kill()
    const times: number[] = []
    const { genesis, nodes } = network.files
    const perBlock = Math.ceil(records / blocks)
    await lengthen(genesis, nodes, { blocks, records: perBlock, executed: (ms) => times.push(ms) })
    const around = (part: number) =>
      times.slice(Math.floor(blocks * part) - Math.floor(blocks / 50), Math.floor(blocks * part))
    rmSync(join(network.node(FRESH).files.dataFolder, 'node.db'))
    for (const { files } of network.nodes) if (files.node !== FRESH) network.start(files.node)
    await waitFor('the chain', ELECTABLE_MS_MAX, async () => (await network.status('c1-n1'))?.role === 'master')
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
    return {
      blocks,
      records,
      electableSeconds: round((performance.now() - began) / 1_000),
      peakMB: round(peakMB, 0),
      latencyMs: { before: quantile(before, 0.5), meanwhile: quantile(meanwhile, 0.5) },
      blockMs: { tenth: quantile(around(0.1), 0.5), all: quantile(around(1), 0.5) },
    }
  } finally {
    await network.stop()
  }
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
