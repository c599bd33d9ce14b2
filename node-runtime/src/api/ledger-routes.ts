/** The routes that read the chain and the state. */
import type { Steps } from '@baton/shared/core/steps'
import { BatonError } from '@baton/shared/errors'
import { HASH_PATTERN, type Hash, type Height } from '@baton/shared/ids'
import { LIMITS } from '@baton/shared/limits'
import type { Context, Hono } from 'hono'
import { type Answer, answerJson, answerText, stringify } from './answer.ts'
import type { BlockSummary, NodeService } from './node-service.ts'
import type { NodeRequest } from './operator-routes.ts'
import { type BlockRange, blockRange, heightOf, lastBlocks, type SearchPage, searchPage } from './page-parameters.ts'
import { renderBlock, renderPlace, renderTransaction } from './render.ts'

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

/** @param read runs the steps in the turn of the client */
export function ledgerRoutes(
  app: Hono<NodeRequest>,
  service: NodeService,
  read: (context: Context<NodeRequest>, steps: Steps<Answer>) => Promise<Response>,
): void {
  app.get('/v1/transactions', (context) => read(context, searchAnswer(service, searchPage(context.req.queries()))))

  app.get('/v1/transactions/:id', (context) => {
    const id = context.req.param('id')
    if (!HASH_PATTERN.test(id)) throw new BatonError('BAD_REQUEST', `"${id}" is not a transaction id: 64 hex digits`)
    return read(context, transactionAnswer(service, id as Hash))
  })

  app.get('/v1/blocks', (context) =>
    read(context, blocksAnswer(service, blockRange(context.req.queries(), service.tip()))),
  )

  app.get('/v1/blocks/summaries', (context) =>
    read(context, summariesAnswer(service, lastBlocks(context.req.queries(), service.tip()))),
  )

  app.get('/v1/blocks/:height', (context) => {
    const text = context.req.param('height')
    return read(context, blockAnswer(service, text === 'latest' ? service.tip() : heightOf(text, ', or latest')))
  })

  app.get('/v1/blocks/:height/header', (context) =>
    read(context, headerAnswer(service, heightOf(context.req.param('height')))),
  )

  app.get('/v1/query', (context) => {
    const path = context.req.query('path')
    if (path === undefined) throw new BatonError('BAD_REQUEST', 'the query has no path: /v1/query?path=record/KEY')
    return read(context, queryAnswer(service, path))
  })
}

/** Programs of earlier versions expect NOT_FOUND for a transaction that is in no block yet, so its `state` is in the details. */
function* transactionAnswer(service: NodeService, id: Hash): Steps<Answer> {
  const found = yield* service.transaction(id)
  if (found !== null) return answerJson(200, renderTransaction(found))
  const waits = service.waits(id)
  const why = waits ? `transaction ${id} waits for a block` : `no decided block on this node has transaction ${id}`
  throw new BatonError('NOT_FOUND', why, {
    remedy: waits ? 'ask again' : 'it may still be in flight: ask again, or send the same bytes again',
    details: { state: waits ? 'waiting' : 'unknown' },
  })
}

function* searchAnswer(service: NodeService, { search, before, limit }: SearchPage): Steps<Answer> {
  const searching = service.search(search, before, limit)
  if (searching === null) {
    throw new BatonError('NOT_FOUND', 'this node keeps no index of transactions', {
      remedy: 'ask another node, or remove `transactions = false` under [index] in its configuration',
    })
  }
  const { transactions, next, indexed } = yield* searching
  return answerJson(200, { transactions, next: next && renderPlace(next), indexed })
}

function* blockAnswer(service: NodeService, height: Height): Steps<Answer> {
  const found = yield* service.block(height)
  if (found === null) throw new BatonError('NOT_FOUND', `this node has no block at height ${height}`)
  yield
  return answerJson(200, renderBlock(found))
}

/** Each block becomes text in a step of its own, because a page can have megabytes. */
function* blocksAnswer(service: NodeService, { from, to }: BlockRange): Steps<Answer> {
  const texts: string[] = []
  let height: number = from
  let transactions = 0
  let bytes = 0
  const isFull = () =>
    texts.length >= LIMITS.blocksPerPage || transactions >= LIMITS.pageTransactions || bytes >= LIMITS.pageBytes
  while (height <= to && !isFull()) {
    const found = yield* service.block(height as Height)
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
function* summariesAnswer(service: NodeService, { from, to }: BlockRange): Steps<Answer> {
  const blocks: BlockSummary[] = []
  for (let height = to; height >= from; height--) {
    const summary = service.summary(height)
    if (summary === null) break
    blocks.push(summary)
    yield
  }
  return answerJson(200, { blocks })
}

function* headerAnswer(service: NodeService, height: Height): Steps<Answer> {
  const found = service.header(height)
  if (found === null) throw new BatonError('NOT_FOUND', `this node cannot prove a block at height ${height}`)
  yield
  return answerJson(200, found)
}

function* queryAnswer(service: NodeService, path: string): Steps<Answer> {
  return answerJson(200, yield* service.query(path))
}
