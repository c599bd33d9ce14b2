/** Reads all blocks that a node serves over HTTP, and recomputes every hash that can be computed. */

import { fromBase64Url } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { merkleRoot } from '@baton/shared/base/merkle/merkle'
import { encodeHeader } from '@baton/shared/core/chain/codec/block-header'
import { transactionId } from '@baton/shared/core/chain/codec/transaction'
import type { BlockHeader } from '@baton/shared/core/chain/types'
import { getText } from '../../../platform/http/get-text.ts'
import type { ChainCopy, CopiedBlock } from './evidence.ts'

const ANSWER_MS_MAX = 5_000
const AT_ONCE = 2

interface ServedBlock {
  readonly hash: string
  readonly header: BlockHeader
  readonly result: string
  /** Base64url. */
  readonly transactions: readonly string[]
}

/** The node runs, but cannot serve its chain. */
export class AnsweredError extends Error {}

/** @throws Error when the node does not answer or serves a block that does not match its hash; AnsweredError when it answers with an error */
export async function readHttp(node: string, apiAddress: string): Promise<ChainCopy> {
  const latest = await getJson<ServedBlock>(apiAddress, '/v1/blocks/latest')
  const blocks = new Map<number, CopiedBlock>()
  let next = 1
  const worker = async () => {
    while (next <= latest.header.height) {
      const height = next++
      blocks.set(height, copied(height, await getJson<ServedBlock>(apiAddress, `/v1/blocks/${height}`)))
    }
  }
  await Promise.all(Array.from({ length: AT_ONCE }, worker))
  return { node, source: 'http', settled: true, blocks, index: null }
}

function copied(height: number, served: ServedBlock): CopiedBlock {
  const transactions = served.transactions.map((text) => {
    const bytes = fromBase64Url(text)
    if (bytes === null) throw new Error(`block ${height} contains a transaction that is not base64url`)
    return bytes
  })
  const { header } = served
  if (header.height !== height || sha256(encodeHeader(header)) !== served.hash) {
    throw new Error(`block ${height} does not match its hash`)
  }
  if (merkleRoot(sha256, transactions) !== header.transactionsRoot) {
    throw new Error(`the transactions of block ${height} do not match its header`)
  }
  return {
    hash: served.hash,
    previous: header.previous,
    result: served.result,
    transactions: transactions.map((bytes) => transactionId(sha256, bytes)),
  }
}

async function getJson<Answer>(apiAddress: string, path: string): Promise<Answer> {
  const { status, body } = await getText(apiAddress, path, ANSWER_MS_MAX)
  if (status !== 200) throw new AnsweredError(`GET ${path} answered ${status}: ${body}`)
  return JSON.parse(body) as Answer
}
