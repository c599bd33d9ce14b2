/** The routes that read the chain and the state. */
import { setImmediate as nextIteration } from 'node:timers/promises'
import { BatonError } from '@baton/shared/base/errors'
import type { Hash, Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { LongWork } from '@baton/shared/base/long-work'
import type { VoteRun } from '@baton/shared/formats/peer-messages'
import { RESPONSE_ALREADY_SENT } from '@hono/node-server/utils/response'
import type { Hono, HonoRequest } from 'hono'
import type { z } from 'zod'
import { type Answer, answerJson, answerText, reply, stringify } from './answer.ts'
import type { ApiPorts } from './api-ports.ts'
import { withLateVotes } from './availability.ts'
import { STREAM_HEADERS } from './block-stream/subscriber.ts'
import { Subscribers } from './block-stream/subscribers.ts'
import type { BlockSummary, ChainService, FoundTransaction, Search } from './node-service.ts'
import type { NodeRequest } from './operator-routes.ts'
import { readParameters } from './parameters.ts'
import { renderBlock, renderPlace, renderTransaction } from './render.ts'
import { ROUTES, type Route, type RouteName } from './route-table.ts'
import { sourceOf } from './time-slices.ts'

const SEARCHES = ['sender', 'account', 'key', 'writers', 'event'] as const

/** The parameters of a route, as its schemas return them. */
type Given<Name extends RouteName> = Part<Name, 'path'> & Part<Name, 'query'> & Part<Name, 'header'>
type Part<Name extends RouteName, Place extends string> =
  (typeof ROUTES)[Name] extends Record<Place, infer Schema> ? z.output<Schema> : unknown

/** Both heights are included. */
interface BlockRange {
  readonly from: Height
  readonly to: Height
}

/** Runs steps in a time slice of the client, when everything that the node had executed before can be read. */
type Read = <Result>(steps: (tip: Height) => LongWork<Result>) => Promise<Result>

/** The node, or a page of its archive, which ends with `last`. */
type BlockHolder = Pick<ChainService, 'block'> & { readonly last?: Height }

interface Reading extends Pick<ApiPorts, 'mainThread'> {
  readonly chain: ChainService
  readonly source: string
  readonly read: Read
}

export function ledgerRoutes(app: Hono<NodeRequest>, ports: ApiPorts): void {
  const { mainThread, chain, slices, open } = ports
  let nextTip: Promise<Height> | null = null
  /** The requests of one iteration of the event loop share a question. One that is on its way may be too early for them. */
  function readableTip(): Promise<Height> {
    nextTip ??= nextIteration().then(() => {
      nextTip = null
      return mainThread.readableTip()
    })
    return nextTip
  }

  function get<Name extends RouteName & `GET ${string}`>(
    name: Name,
    answer: (reading: Reading, given: Given<Name>) => Promise<Answer>,
  ): void {
    app.get(name.slice('GET '.length), async ({ req: request, env }) => {
      const source = sourceOf(env.incoming)
      const read: Read = async (steps) => slices.run(source, withRoom(open, source, steps(await readableTip())))
      const given = parametersOf(name, request)
      return reply(await answer({ mainThread, chain: await chain(), source, read }, given))
    })
  }

  const subscribers = new Subscribers(ports)
  app.get('/v1/blocks/stream', async ({ req: request, env: { incoming, outgoing } }) => {
    const { from, 'Last-Event-ID': last, ...given } = parametersOf('GET /v1/blocks/stream', request)
    const [filter = null, other] = searchesIn(given)
    if (other !== undefined) throw new BatonError('BAD_REQUEST', `give at most one of ${SEARCHES.join(', ')}`)
    if (incoming.method === 'HEAD') return new Response(null, { headers: STREAM_HEADERS })
    await subscribers.serve(incoming, outgoing, last === undefined ? from : ((last + 1) as Height), filter)
    return RESPONSE_ALREADY_SENT
  })
  get('GET /v1/transactions', searchAnswer)
  get('GET /v1/transactions/:id', (reading, given) =>
    transactionAnswer(reading, given).catch((error: unknown) => archivedAnswer(reading, given.id, error)),
  )
  get('GET /v1/blocks', rangeAnswer)
  get('GET /v1/blocks/summaries', summariesAnswer)
  get('GET /v1/blocks/latest', (reading) => blockAnswer(reading, null))
  get('GET /v1/blocks/:height', (reading, { height }) => blockAnswer(reading, height))
  get('GET /v1/blocks/:height/header', (reading, { height }) => awaitedHeader(reading, height))
  get('GET /v1/members', ({ chain, read }) => read((tip) => answerOf(() => chain.members(tip))))
  get('GET /v1/members/proofs', ({ chain, read }, { after }) => read(() => answerOf(() => chain.changeProofs(after))))
  app.get('/v1/query', async ({ req: request, env }) => {
    const { path, proofVersion } = parametersOf('GET /v1/query', request)
    const source = sourceOf(env.incoming)
    open.checkRoom(source)
    return reply(await mainThread.query(source, path, proofVersion ?? 'unnamed'))
  })
}

/** @throws BatonError BAD_REQUEST */
function parametersOf<Name extends RouteName>(name: Name, request: HonoRequest): Given<Name> {
  const { path, query, header }: Route = ROUTES[name]
  const single = (schema: z.ZodObject, valueFor: (name: string) => string | undefined) => {
    const values = Object.keys(schema.shape).map((each) => [each, [valueFor(each) || undefined]])
    return readParameters(schema, Object.fromEntries(values))
  }
  return {
    ...(path && single(path, (each) => request.param(each))),
    ...(query && readParameters(query, request.queries() as Record<string, string[]>)),
    ...(header && single(header, (each) => request.header(each))),
  } as Given<Name>
}

/** @throws BatonError BAD_REQUEST; NOT_FOUND above the tip */
function rangeOf(from: Height, to: Height | undefined, tip: Height): BlockRange {
  upTo(Math.max(from, to ?? tip) as Height, tip)
  if (to !== undefined && from > to) throw new BatonError('BAD_REQUEST', `from=${from} is above to=${to}`)
  return { from, to: to ?? tip }
}

/** @throws BatonError NOT_FOUND above the tip */
function upTo(height: Height, tip: Height): Height {
  if (height <= tip) return height
  throw new BatonError('NOT_FOUND', `this node has no block at height ${height}: its last one is ${tip}`, {
    details: { tip },
  })
}

function* withRoom<Result>(open: ApiPorts['open'], source: string, steps: LongWork<Result>): LongWork<Result> {
  open.checkRoom(source)
  return yield* steps
}

/** A transaction that is in no block yet is NOT_FOUND, with its `state` in the details. */
async function transactionAnswer({ mainThread, chain, source, read }: Reading, { id }: { id: Hash }): Promise<Answer> {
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
  const lack = waits ? null : chain.notHere(id)
  if (lack !== null) throw lack
  const why = waits ? `transaction ${id} waits for a block` : `no decided block on this node has transaction ${id}`
  throw new BatonError('NOT_FOUND', why, {
    remedy: waits ? 'ask again' : 'it may still be in flight: ask again, or send the same bytes again',
    details: { state: waits ? 'waiting' : 'unknown' },
  })
}

/** AR9. @throws `error`, unless the node lacks a block and its archive has the transaction */
async function archivedAnswer({ chain, read }: Reading, id: Hash, error: unknown): Promise<Answer> {
  const found = isLack(error) && (await chain.archive?.transaction(id))
  if (!found) throw error
  return read(() => answerOf(() => renderTransaction(found)))
}

function searchesIn(given: { readonly [Name in (typeof SEARCHES)[number]]?: string | undefined }): readonly Search[] {
  return SEARCHES.flatMap((name) => (given[name] === undefined ? [] : ({ [name]: given[name] } as Search)))
}

async function searchAnswer({ chain, read }: Reading, given: Given<'GET /v1/transactions'>): Promise<Answer> {
  const named = searchesIn(given)
  const [search] = named
  if (search === undefined || named.length > 1) {
    throw new BatonError('BAD_REQUEST', `give one of ${SEARCHES.join(', ')}: ${named.length} are given`, {
      remedy: '/v1/transactions?key=receivable/ for records whose keys begin so, ?sender=ACCOUNT or ?account=ACCOUNT',
    })
  }
  const finding = chain.search(search, given.before ?? null, given.limit, given.effects === 'true')
  if (finding === null) {
    throw new BatonError('NOT_HERE', 'this node keeps no index of transactions', {
      remedy: 'ask another node, or remove `transactions = false` under [index] in its configuration',
    })
  }
  return read(function* () {
    const { places, first, indexed, ...found } = yield* finding
    const transactions = yield* chain.transactionsAt(places)
    const next = transactions.length < places.length ? transactions.at(-1)! : found.next
    const proofs = given.proofs === 'true' ? yield* withProofs(chain, transactions) : {}
    return answerJson(200, { transactions, ...proofs, next: next && renderPlace(next), first, indexed })
  })
}

function* withProofs(chain: ChainService, found: readonly FoundTransaction[]): LongWork<object> {
  const transactions: object[] = []
  const evidence: Record<number, unknown> = {}
  for (const one of found) {
    const proven = yield* chain.transaction(one.id)
    if (proven === null) throw new BatonError('NOT_HERE', `this node cannot prove transaction ${one.id}`)
    transactions.push({ ...one, signed: proven.bytes, receiptBytes: proven.receiptBytes, proof: proven.proof })
    evidence[one.height] = proven.evidence
    yield
  }
  return { transactions, evidence }
}

/** @param asked null: the tip */
async function blockAnswer({ mainThread, chain, source, read }: Reading, asked: Height | null): Promise<Answer> {
  const height = asked ?? (await mainThread.readableTip())
  const [run = null] = await mainThread.votesAt(source, [height])
  function* answer(holder: BlockHolder): LongWork<Answer> {
    const found = yield* holder.block(height)
    if (found === null) throw new BatonError('NOT_FOUND', `this node has no block at height ${height}`)
    yield
    return answerJson(200, renderBlock({ ...found, votes: withLateVotes(found.votes, run) }))
  }
  return fromHolderOf(chain, height, (holder) => read(() => answer(holder)))
}

/** AR9: the node itself comes first, because it can drop the block at any time. */
async function fromHolderOf(
  chain: ChainService,
  height: Height,
  answer: (holder: BlockHolder) => Promise<Answer>,
): Promise<Answer> {
  try {
    return await answer(chain)
  } catch (error) {
    const page = isLack(error) && (await chain.archive?.pageFrom(height))
    if (!page) throw error
    return answer(page)
  }
}

function isLack(error: unknown): boolean {
  return error instanceof BatonError && error.code === 'NOT_HERE'
}

async function rangeAnswer(reading: Reading, { from, to }: Given<'GET /v1/blocks'>): Promise<Answer> {
  const { mainThread, chain, source, read } = reading
  const heights = Array.from({ length: LIMITS.blocksPerPage }, (_, index) => (from + index) as Height)
  const runs = await mainThread.votesAt(source, heights)
  return fromHolderOf(chain, from, (holder) => read((tip) => blocksAnswer(holder, rangeOf(from, to, tip), runs)))
}

/** Each block becomes text in a step of its own, because a page can have megabytes. @param runs of each height, beginning with `from` */
function* blocksAnswer(
  chain: BlockHolder,
  { from, to }: BlockRange,
  runs: readonly (VoteRun | null)[],
): LongWork<Answer> {
  const texts: string[] = []
  let height: number = from
  let transactions = 0
  let bytes = 0
  const isFull = () =>
    texts.length >= LIMITS.blocksPerPage || transactions >= LIMITS.pageTransactions || bytes >= LIMITS.pageBytes
  while (height <= Math.min(to, chain.last ?? to) && !isFull()) {
    const found = yield* chain.block(height as Height)
    if (found === null) throw new BatonError('NOT_FOUND', `this node has no block at height ${height}`)
    transactions += found.block.transactions.length
    bytes += found.executed.reduce((sum, { receiptBytes }) => sum + receiptBytes.length, found.block.bytes.length)
    texts.push(stringify(renderBlock({ ...found, votes: withLateVotes(found.votes, runs[height - from] ?? null) })))
    height++
    yield
  }
  return answerText(`{"blocks":[${texts.join(',')}],"next":${height <= to ? height : null}}`)
}

async function summariesAnswer(reading: Reading, { to, limit }: Given<'GET /v1/blocks/summaries'>): Promise<Answer> {
  const { mainThread, chain, source, read } = reading
  const found = await read((tip) => summariesOf(chain, upTo(to ?? tip, tip), limit))
  const heights = found.map(({ height }) => height)
  const runs = await mainThread.votesAt(source, heights)
  const blocks = found.map((block, index) => ({ ...block, votes: withLateVotes(block.votes, runs[index] ?? null) }))
  return answerJson(200, { blocks })
}

/** Newest first. Ends early where the history of this node begins. */
function* summariesOf(chain: ChainService, to: Height, limit: number): LongWork<readonly BlockSummary[]> {
  const blocks: BlockSummary[] = []
  for (let height = to; height > Math.max(0, to - limit); height--) {
    const summary = height === to ? chain.summary(height) : unlessLacking(() => chain.summary(height))
    if (summary === null) break
    blocks.push(summary)
    yield
  }
  return blocks
}

function unlessLacking<Value>(read: () => Value): Value | null {
  try {
    return read()
  } catch (error) {
    if (isLack(error)) return null
    throw error
  }
}

function* answerOf(find: () => unknown): LongWork<Answer> {
  const found = find()
  yield
  return answerJson(200, found)
}

/** LE33: whoever asks for the header of the next block waits for a proof. */
async function awaitedHeader({ mainThread, chain, source, read }: Reading, height: Height): Promise<Answer> {
  const answer = await read(function* (tip) {
    return height === tip + 1 ? null : yield* headerAnswer(chain, height)
  })
  if (answer !== null) return answer
  await mainThread.awaitBlock(source, height)
  return read(() => headerAnswer(chain, height))
}

function* headerAnswer(chain: ChainService, height: Height): LongWork<Answer> {
  const found = chain.header(height)
  if (found === null) throw new BatonError('NOT_FOUND', `this node cannot prove a block at height ${height}`)
  yield
  return answerJson(200, found)
}
