/** How fast a CometBFT chain decides, with and without a validator under Baton, and after one of four validators has lost its host. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { CometbftChain } from '../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { round } from './statistics.ts'

export interface ChainRates {
  /** Under full load. */
  readonly transactionsPerSecond: number
  /** Without load, when one of four validators has lost its host. */
  readonly blocksPerSecond: number
}

const LOAD_MS = 20_000
const AFTER_LOSS_MS = 20_000
const SENDERS = 16
/** CometBFT takes no more calls in one request. */
const BATCH = 10

export async function measureRates(chain: CometbftChain, at: string, lose: () => Promise<void>): Promise<ChainRates> {
  const loaded = await loadedRate(chain, at)
  await lose()
  const without = await during(AFTER_LOSS_MS, chain, at, false)
  return { transactionsPerSecond: round(loaded), blocksPerSecond: round(without.blocks, 2) }
}

/** Transactions per second under full load. */
export async function loadedRate(chain: CometbftChain, at: string, ms = LOAD_MS): Promise<number> {
  return (await during(ms, chain, at, true)).transactions
}

/** Rates per second. */
async function during(ms: number, chain: CometbftChain, at: string, withLoad: boolean) {
  const from = await chain.height(at)
  const began = performance.now()
  const end = began + ms
  const { rpc } = chain.home(at)
  if (withLoad) await Promise.all(Array.from({ length: SENDERS }, (_, sender) => send(rpc, `${from}-${sender}`, end)))
  else await sleep(ms)
  const seconds = (performance.now() - began) / 1_000
  const to = await chain.height(at)
  return { blocks: (to - from) / seconds, transactions: (await chain.transactions(at, from + 1, to)) / seconds }
}

/** Each request carries many transactions, so that the chain is the limit and not HTTP. */
async function send(rpc: string, name: string, end: number): Promise<void> {
  for (let round = 0; performance.now() < end; round++) {
    const calls = Array.from({ length: BATCH }, (_, id) => {
      const tx = Buffer.from(`${name}-${round}-${id}=${'v'.repeat(200)}`).toString('base64')
      return { jsonrpc: '2.0', id, method: 'broadcast_tx_async', params: { tx } }
    })
    // An overloaded node closes a connection whose answer is late. What counts is in the blocks.
    const answer = await fetch(rpc, { method: 'POST', body: JSON.stringify(calls) })
      .then((response) => response.text())
      .catch(() => null)
    // A full mempool refuses the rest of the batch.
    if (answer === null || answer.includes('mempool is full')) await sleep(50)
  }
}
