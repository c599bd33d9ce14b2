/** The routes that read the chain and the state. */
import { setImmediate as nextIteration } from 'node:timers/promises'
import type { LongWork } from '@baton/shared/core/long-work'
import { BatonError } from '@baton/shared/errors'
import { HASH_PATTERN, type Hash, type Height } from '@baton/shared/ids'
import { LIMITS } from '@baton/shared/limits'
import type { Hono, HonoRequest } from 'hono'
import { type Answer, answerJson, answerText, reply, stringify } from './answer.ts'
import type { ApiPorts } from './api-ports.ts'
import type { BlockSummary, ChainService } from './node-service.ts'
import type { NodeRequest } from './operator-routes.ts'
import { type BlockRange, blockRange, heightOf, lastBlocks, searchPage } from './page-parameters.ts'
import { renderBlock, renderPlace, renderTransaction } from './render.ts'
import { sourceOf } from './time-slices.ts'

export const LEDGER_ROUTES = [
  'GET /v1/transactions?key=…',
  'GET /v1/transactions/:id',
  'GET /v1/blocks?from=…&to=…',
  'GET /v1/blocks/:height',
  'GET /v1/blocks/:height/header',
  'GET /v1/blocks/latest',
  'GET /v1/blocks/summaries',
  'GET /v1/query?path=…',
] as const

/** Runs steps in a time slice of the client, when everything that the node had executed before can be read. */
type Read = <Result>(steps: (tip: Height) => LongWork<Result>) => Promise<Result>

interface Reading extends Pick<ApiPorts, 'mainThread'> {
  readonly chain: ChainService
  readonly request: HonoRequest
  readonly source: string
  readonly read: Read
}

export function ledgerRoutes(app: Hono<NodeRequest>, { mainThread, chain, slices, open }: ApiPorts): void {
  let nextTip: Promise<Height> | null = null
  /** The requests of one iteration of the event loop share a question. One that is on its way may be too early for them. */
  function readableTip(): Promise<Height> {
    nextTip ??= nextIteration().then(() => {
      nextTip = null
      return mainThread.readableTip()
    })
    return nextTip
  }

  function get(path: string, answer: (reading: Reading) => Promise<Answer>): void {
    app.get(path, async ({ req: request, env }) => {
      const source = sourceOf(env.incoming)
      const read: Read = async (steps) => slices.run(source, withRoom(open, steps(await readableTip())))
      return reply(await answer({ mainThread, chain: await chain(), request, source, read }))
    })
  }

  get('/v1/transactions', searchAnswer)
  get('/v1/transactions/:id', transactionAnswer)
  get('/v1/blocks', ({ chain, request, read }) =>
    read((tip) => blocksAnswer(chain, blockRange(request.queries(), tip))),
  )
  get('/v1/blocks/summaries', ({ chain, request, read }) =>
    read((tip) => summariesAnswer(chain, lastBlocks(request.queries(), tip))),
  )
  get('/v1/blocks/:height', ({ chain, request, read }) => {
    const text = request.param('height')!
    return read((tip) => blockAnswer(chain, text === 'latest' ? tip : heightOf(text, ', or latest')))
  })
  get('/v1/blocks/:height/header', ({ chain, request, read }) =>
    read(() => headerAnswer(chain, heightOf(request.param('height')!))),
  )
  app.get('/v1/query', async ({ req: request, env }) => {
    const path = request.query('path')
    if (path === undefined) throw new BatonError('BAD_REQUEST', 'the query has no path: /v1/query?path=record/KEY')
    open.checkRoom()
    return reply(await mainThread.query(sourceOf(env.incoming), path))
  })
}

function* withRoom<Result>(open: ApiPorts['open'], steps: LongWork<Result>): LongWork<Result> {
  open.checkRoom()
  return yield* steps
}

/** Programs of earlier versions expect NOT_FOUND for a transaction that is in no block yet, so its `state` is in the details. */
async function transactionAnswer({ mainThread, chain, request, source, read }: Reading): Promise<Answer> {
  const id = request.param('id') as Hash
  if (!HASH_PATTERN.test(id)) throw new BatonError('BAD_REQUEST', `"${id}" is not a transaction id: 64 hex digits`)
  function* proven(): LongWork<Answer | null> {
    const found = yield* chain.transaction(id)
    return found && answerJson(200, renderTransaction(found))
  }
  const answer = await read(proven)
  if (answer !== null) return answer
  const waits = await mainThread.waits(source, id)
  // It may have been executed between the two questions.
  const executed = waits ? null : await read(proven)
  if (executed !== null) return executed
  const why = waits ? `transaction ${id} waits for a block` : `no decided block on this node has transaction ${id}`
  throw new BatonError('NOT_FOUND', why, {
    remedy: waits ? 'ask again' : 'it may still be in flight: ask again, or send the same bytes again',
    details: { state: waits ? 'waiting' : 'unknown' },
  })
}

async function searchAnswer({ chain, request, read }: Reading): Promise<Answer> {
  const { search, before, limit } = searchPage(request.queries())
  const finding = chain.search(search, before, limit)
  if (finding === null) {
    throw new BatonError('NOT_FOUND', 'this node keeps no index of transactions', {
      remedy: 'ask another node, or remove `transactions = false` under [index] in its configuration',
    })
  }
  return read(function* () {
    const { places, next, indexed } = yield* finding
    const transactions = yield* chain.transactionsAt(places)
    return answerJson(200, { transactions, next: next && renderPlace(next), indexed })
  })
}

function* blockAnswer(chain: ChainService, height: Height): LongWork<Answer> {
  const found = yield* chain.block(height)
  if (found === null) throw new BatonError('NOT_FOUND', `this node has no block at height ${height}`)
  yield
  return answerJson(200, renderBlock(found))
}

/** Each block becomes text in a step of its own, because a page can have megabytes. */
function* blocksAnswer(chain: ChainService, { from, to }: BlockRange): LongWork<Answer> {
  const texts: string[] = []
  let height: number = from
  let transactions = 0
  let bytes = 0
  const isFull = () =>
    texts.length >= LIMITS.blocksPerPage || transactions >= LIMITS.pageTransactions || bytes >= LIMITS.pageBytes
  while (height <= to && !isFull()) {
    const found = yield* chain.block(height as Height)
    if (found === null) throw new BatonError('NOT_FOUND', `this node has no block at height ${height}`)
    transactions += found.block.transactions.length
    bytes += found.block.bytes.length
    texts.push(stringify(renderBlock(found)))
    height++
    yield
  }
  return answerText(`{"blocks":[${texts.join(',')}],"next":${height <= to ? height : null}}`)
}

/** Newest first. Ends early where the history of this node begins. */
function* summariesAnswer(chain: ChainService, { from, to }: BlockRange): LongWork<Answer> {
  const blocks: BlockSummary[] = []
  for (let height = to; height >= from; height--) {
    const summary = chain.summary(height)
    if (summary === null) break
    blocks.push(summary)
    yield
  }
  return answerJson(200, { blocks })
}

function* headerAnswer(chain: ChainService, height: Height): LongWork<Answer> {
  const found = chain.header(height)
  if (found === null) throw new BatonError('NOT_FOUND', `this node cannot prove a block at height ${height}`)
  yield
  return answerJson(200, found)
}
