/**
 * Measures what clients can do to a master: many readers of proofs and many posts of the largest allowed size at the
 * same time. Half of the posts contain valid transactions, the others invalid ones. Reports switches, and how late the
 * standby heard its master. The readers also ask for what the main thread answers: proofs of the state, and metrics.
 */

import { encodeCanonical } from '@baton/shared/base/codec/cbor'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import { LIMITS } from '@baton/shared/base/limits'
import { Pool } from 'undici'
import { signPut } from '../../node-runtime/src/client/sign.ts'
import { E2eNetwork } from '../support/e2e/network.ts'
import { latest, standing } from './heartbeat-gaps.ts'
import { publishedProgram } from './program.ts'

export interface PressureFigures {
  readonly readers: number
  readonly posts: number
  readonly seconds: number
  readonly switches: number
  /** Upper bound of the longest gap between two heartbeats of the master, as counted by a histogram. */
  readonly heartbeatMs: number
  /** By how much that gap was above the heartbeat interval while there were only readers. */
  readonly delayMs: number
  /** Number of answers to readers and to posts, by status. */
  readonly proofs: Readonly<Record<string, number>>
  readonly posted: Readonly<Record<string, number>>
}

const READERS = 200
const POSTS = 20
const SECONDS = 20
const POSTS_AFTER_MS = 5_000
const CBOR = { 'content-type': 'application/cbor' }
const JSON_TYPE = { 'content-type': 'application/json' }

export async function measurePressure(): Promise<PressureFigures> {
  const program = await publishedProgram()
  const network = await E2eNetwork.start({ clusters: [2, 2], preset: 'lan', programOf: () => program })
  const { name: master } = await network.master('c1')
  const pool = new Pool(`http://${network.node(master).files.apiAddress}`, { connections: READERS + POSTS })
  try {
    const sign = await batches(network)
    const ids = await proven(pool, await sign(LIMITS.batchTransactions, 150))
    const valueBytes = Math.floor(LIMITS.batchBytes / LIMITS.batchTransactions) - 250
    const bodies: (readonly [Buffer, Record<string, string>])[] = []
    for (let post = 0; post < POSTS; post += 2) {
      bodies.push([Buffer.from(await sign(LIMITS.batchTransactions, valueBytes)), CBOR], [nothing(), JSON_TYPE])
    }
    const before = await standing(network)
    const until = performance.now() + SECONDS * 1_000
    const proofs: Record<string, number> = {}
    const posted: Record<string, number> = {}
    const readers = Array.from({ length: READERS }, async (_, reader) => {
      for (let at = reader; performance.now() < until; at++) {
        count(proofs, await status(pool, { method: 'GET', path: pathToRead(at, ids) }))
      }
    })
    await new Promise((resolve) => setTimeout(resolve, POSTS_AFTER_MS))
    const read = await standing(network)
    const posts = bodies.map(async ([body, headers]) => {
      count(posted, await status(pool, { method: 'POST', path: '/v1/transactions/batch', body, headers }))
    })
    await Promise.all([...readers, ...posts])
    const after = await standing(network)
    return {
      readers: READERS,
      posts: POSTS,
      seconds: SECONDS,
      switches: after.epochs - before.epochs,
      heartbeatMs: latest(before.gaps, after.gaps),
      delayMs: latest(before.gaps, read.gaps) - network.files.genesis.clusters[0]!.policy.heartbeatMs,
      proofs,
      posted,
    }
  } finally {
    await pool.destroy()
    await network.stop()
  }
}

/** @param ids of the first batch, in the order of its keys */
function pathToRead(at: number, ids: readonly string[]): string {
  if (at % 20 === 0) return '/metrics'
  const index = at % ids.length
  return at % 2 === 0 ? `/v1/query?path=record/pressure/${index}` : `/v1/transactions/${ids[index]}`
}

async function batches(network: E2eNetwork): Promise<(count: number, valueBytes: number) => Promise<Uint8Array>> {
  const signer = { network: network.files.genesis.network, pair: await generateKeyPair() }
  let next = 0
  return async (count, valueBytes) => {
    const put = () => signPut(signer, { key: `pressure/${next++}`, value: 'v'.repeat(valueBytes) })
    return encodeCanonical((await Promise.all(Array.from({ length: count }, put))).map(({ bytes }) => bytes))
  }
}

/** A post as large as a batch may be, without a valid transaction. */
function nothing(): Buffer {
  const members = Math.floor(LIMITS.batchBytes / 3) - 8
  return Buffer.from(`{"signed":[${'"",'.repeat(members)}""]}`)
}

/** The ids of the transactions of this batch, once they are on the chain. */
async function proven(pool: Pool, body: Uint8Array): Promise<readonly string[]> {
  const answer = await pool.request({ method: 'POST', path: '/v1/transactions/batch', body, headers: CBOR })
  const { results } = (await answer.body.json()) as { results: readonly { readonly id: string }[] }
  return results.map(({ id }) => id)
}

async function status(pool: Pool, request: Parameters<Pool['request']>[0]): Promise<string> {
  try {
    const { statusCode, body } = await pool.request(request)
    await body.dump({ limit: Number.MAX_SAFE_INTEGER })
    return String(statusCode)
  } catch (error) {
    return (error as NodeJS.ErrnoException).code ?? String(error)
  }
}

function count(counts: Record<string, number>, what: string): void {
  counts[what] = (counts[what] ?? 0) + 1
}
