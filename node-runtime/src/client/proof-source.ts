/** Where proofs come from: a node, or a saved file. Nothing that a source returns is trusted. */

import { BatonError } from '@baton/shared/base/errors'
import type { Hash, Height } from '@baton/shared/base/ids'
import { PROOF_VERSION } from '@baton/shared/core/chain/proofs/state-proof'
import * as z from 'zod'
import { stringify } from '../api/answer.ts'
import { notProven, readSaid } from '../api/open-header.ts'
import type { LastHeader } from './last-header.ts'
import { saidStateSchema } from './proven-state.ts'
import { askPage, lastOwnerChanges, pageSchema } from './search.ts'

/** Answers are JSON. Each has the header that certifies its results. */
export interface ProofSource {
  /** @internal */
  readonly lastHeader?: (() => LastHeader) | undefined
  /** The entries that this query reads (`stateProofSchema`). */
  state(path: string): Promise<unknown>
  transaction(id: Hash): Promise<unknown>
  block(height: Height): Promise<unknown>
  /** The last transactions up to this height that gave the record other writers, newest first. Null when the source cannot tell. */
  ownerChanges(key: string, height: Height): Promise<readonly Hash[] | null>
}

type Work = (get: AskedNode['get']) => Promise<unknown>

/** One node. */
export interface AskedNode {
  /** @internal */
  readonly lastHeader?: () => LastHeader
  /** @throws BatonError */
  get(path: string): Promise<unknown>
  /** Does the work with any node that can. Missing: `get` asks them all. */
  elsewhere?(work: Work): Promise<unknown>
  /** Waits before the node is asked again for the next block. @throws BatonError when that block is overdue */
  awaitBlock(): Promise<void>
}

const REFUSED_SEARCH = ['BAD_REQUEST', 'NOT_FOUND']
/** Another node may have the index or the blocks. */
const SEARCH_ELSEWHERE = ['BUSY', 'NOT_HERE']
/** With these codes, an answer goes without what a search would have added. */
export const NO_SEARCH = [...REFUSED_SEARCH, ...SEARCH_ELSEWHERE, 'UNREACHABLE']
/** So long an answer waits for a node that can search. */
export const SEARCH_RETRY_MS = 2_000

/** An empty block has no results to wait for. */
const uncertifiedSchema = z.object({
  height: z.int().optional(),
  evidence: z.object({ next: z.null() }),
  transactions: z.array(z.unknown()).min(1).optional(),
})

export function nodeSource(node: AskedNode): ProofSource {
  const { get, elsewhere = (work) => work(get), awaitBlock, lastHeader } = node
  /** Null when no node can tell: a node can lack its index, or rebuild it. */
  async function searched(work: Work): Promise<unknown> {
    try {
      return await work(get)
    } catch (error) {
      const isElsewhere = error instanceof BatonError && SEARCH_ELSEWHERE.includes(error.code)
      return isElsewhere ? elsewhere(work).catch(nullFor(...NO_SEARCH)) : nullFor(...REFUSED_SEARCH)(error)
    }
  }

  async function certified(path: string): Promise<unknown> {
    for (let isFirst = true; ; isFirst = false) {
      const answer = await get(path)
      const uncertified = uncertifiedSchema.safeParse(answer).data
      if (uncertified === undefined) return answer
      // LE33: the request for the next header brings that block about. Only once, because a node may show it and still certify nothing.
      if (isFirst && uncertified.height !== undefined) await header(uncertified.height + 1)
      else await awaitBlock()
    }
  }

  async function header(height: number): Promise<unknown> {
    for (;;) {
      const answer = lastHeader?.().at(height) ?? (await get(`/v1/blocks/${height}/header`).catch(nullFor('NOT_FOUND')))
      if (answer !== null) return answer
      await awaitBlock()
    }
  }

  return {
    lastHeader,
    async state(path) {
      const { proof, reads } = readSaid(saidStateSchema, await get(queryPath(path)).catch(refusalIsNoProof))
      const result = reads?.result ?? proof?.result
      if (result === undefined) throw notProven('the node proves no entry of the state for this query')
      const entries = [...(proof === null ? [] : [proof]), ...(reads?.entries ?? [])]
      return { entries: JSON.parse(stringify(entries)), result, header: await header(result.height + 1) }
    },
    transaction: (wanted) => certified(`/v1/transactions/${wanted}`),
    block: (height) => certified(`/v1/blocks/${height}`),
    async ownerChanges(key, height) {
      const found = await lastOwnerChanges(height, async (options) => {
        const answer = await searched((one) => askPage(one, { writers: key }, options))
        return answer === null ? null : readSaid(pageSchema, answer)
      })
      return found?.map(({ id }) => id) ?? null
    },
  }
}

export function queryPath(path: string): string {
  return `/v1/query?path=${encodeURIComponent(path)}&proofVersion=${PROOF_VERSION}`
}

/** The reader has found nothing wrong with the path. So a refusal is the node's failure, and must not pass for a proven absence. */
function refusalIsNoProof(error: unknown): never {
  const isRefusal = error instanceof BatonError && (error.code === 'NOT_FOUND' || error.code === 'BAD_REQUEST')
  throw isRefusal ? notProven(`the node refuses the query: ${error.message}`) : error
}

export function nullFor(...codes: readonly string[]) {
  return (error: unknown): null => {
    if (error instanceof BatonError && codes.includes(error.code)) return null
    throw error
  }
}
