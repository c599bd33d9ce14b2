/** API18: every route of a node, with what it takes. Requests are checked against this table, and the OpenAPI document is made from it. */
import { jws } from '@baton/shared/base/id-schemas'
import type { Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import * as z from 'zod'
import { account, changeNumber, height, limit, place, proofVersion, queryPath, transactionId } from './parameters.ts'

export interface Route {
  /** The name of the method in a generated client. */
  readonly id: string
  readonly summary: string
  readonly path?: z.ZodObject
  readonly query?: z.ZodObject
  readonly header?: z.ZodObject
  /** `cbor` says what the body is as `application/cbor`. */
  readonly body?: { readonly json: z.ZodObject; readonly cbor?: string }
}

const signed = z.string().describe('The signed transaction in unpadded base64url.')
const from = height()
  .default(1 as Height)
  .describe('The first height.')
const to = height().optional().describe('The last height. Default: the tip.')
const searches = {
  sender: account.optional().describe('Signed by this account or public key.'),
  account: account.optional().describe('Moves something from or to this account or public key, or names it.'),
  key: z.string().optional().describe('Touches a record whose key begins with this text.'),
  writers: z.string().optional().describe('Has given other writers to the record with exactly this key.'),
  event: z.string().optional().describe('Has emitted an event whose topic begins with this text.'),
}
const cluster = z.object({ network: z.string(), cluster: z.string() })

export const noticeBody = z.object({ statement: jws.describe('The signed notice.') })

/** A route with a fixed path comes before one with a parameter in that place. */
export const ROUTES = {
  'POST /v1/transactions': {
    id: 'submit',
    summary: 'Submit a transaction, and wait for its receipt',
    body: { json: z.object({ signed }), cbor: 'The signed transaction.' },
  },
  'POST /v1/transactions/batch': {
    id: 'submitBatch',
    summary: 'Submit transactions, and wait for the result of each',
    body: {
      json: z.object({ signed: z.array(signed).min(1).max(LIMITS.batchTransactions) }),
      cbor: 'A CBOR array of byte strings, each a signed transaction.',
    },
  },
  'GET /v1/transactions': {
    id: 'findTransactions',
    summary: 'Find transactions by exactly one of sender, account, key, writers and event, the newest first',
    query: z.strictObject({
      ...searches,
      effects: z
        .enum(['true', 'false'], 'must be true or false')
        .optional()
        .describe('Also what matches only by its effects, such as the approval that executed a sale.'),
      proofs: z
        .enum(['true', 'false'], 'must be true or false')
        .optional()
        .describe('Adds the proof of each transaction, and the `evidence` of each of their blocks once.'),
      before: place.optional().describe('`next` of the page before, or a height.'),
      limit: limit(LIMITS.transactionsPerPage).default(LIMITS.transactionsPerPage),
    }),
  },
  'GET /v1/transactions/:id': {
    id: 'getTransaction',
    summary: 'A decided transaction with its receipt and proof',
    path: z.object({ id: transactionId }),
  },
  'GET /v1/blocks': {
    id: 'getBlocks',
    summary: 'A page of blocks, the oldest first',
    query: z.strictObject({ from, to }),
  },
  'GET /v1/blocks/stream': {
    id: 'subscribe',
    summary:
      'All blocks from a height on, also future ones, as server-sent events. At most one filter selects their transactions',
    query: z.strictObject({ from, ...searches }),
    header: z.object({
      'Last-Event-ID': height(0).optional().describe('The last height that the client has. It replaces `from`.'),
    }),
  },
  'GET /v1/blocks/summaries': {
    id: 'getBlockSummaries',
    summary: 'The last blocks without their transactions, the newest first',
    query: z.strictObject({ to, limit: limit(LIMITS.blocksPerPage).default(20) }),
  },
  'GET /v1/blocks/latest': { id: 'getLatestBlock', summary: 'The last block of this node' },
  'GET /v1/blocks/:height': {
    id: 'getBlock',
    summary: 'A block with its transactions, receipts and proof',
    path: z.object({ height: height(1, ', or latest') }),
  },
  'GET /v1/blocks/:height/header': {
    id: 'getHeader',
    summary: 'The header of a block, with what proves it from genesis',
    path: z.object({ height: height() }),
  },
  'GET /v1/query': {
    id: 'query',
    summary: 'A value of the present state, with its proof',
    query: z.object({
      path: queryPath.describe(
        'KIND/KEY, such as `record/invoice-1`. A list is `records/PREFIX` or `holdings/ACCOUNT`, and a later page `records;limit=20;after=KEY/PREFIX`, with KEY percent-encoded.',
      ),
      proofVersion: proofVersion.optional().describe('The newest version of state proofs that the reader verifies: 2.'),
    }),
  },
  'GET /v1/members': { id: 'getMembers', summary: 'The members, their changes, and the changes that lack signatures' },
  'GET /v1/members/proofs': {
    id: 'getChangeProofs',
    summary: 'What proves the changes of the members from genesis, the oldest first',
    query: z.strictObject({ after: changeNumber.default(0).describe('The last change that the reader has.') }),
  },
  'GET /v1/masters': { id: 'getMasters', summary: 'The masters and nodes that this node knows' },
  'GET /v1/status': { id: 'getStatus', summary: 'The state of this node' },
  'GET /v1/overview': { id: 'getOverview', summary: 'The network as this node sees it, for the console' },
  'GET /v1/availability/hour': { id: 'getLastHour', summary: 'Votes, outages and latency of the last hour' },
  'GET /v1/availability/day': { id: 'getLastDay', summary: 'Votes, outages and latency of the last day' },
  'GET /v1/genesis': { id: 'getGenesis', summary: 'The genesis document' },
  'GET /v1/notices': { id: 'getNotices', summary: 'All notices of owners that this node has' },
  'POST /v1/notices': {
    id: 'sendNotice',
    summary: 'Hand over a notice of an owner, which this node stores and passes on',
    body: { json: noticeBody },
  },
  'GET /openapi.json': { id: 'getOpenApi', summary: 'The OpenAPI document of these routes' },
  'GET /console/': { id: 'getConsole', summary: 'The web console' },
  'GET /health': { id: 'getHealth', summary: 'Whether this node is healthy' },
  'GET /live': { id: 'isLive', summary: 'Whether the process works' },
  'GET /ready': {
    id: 'isReady',
    summary: 'Whether this node serves clients now',
    query: z.object({
      scope: z
        .enum(['network', 'cluster'], 'must be network or cluster')
        .default('network')
        .describe('With cluster, a stall that other members cause does not count.'),
    }),
  },
  'GET /can-stop': {
    id: 'canStop',
    summary: 'Whether the cluster can lose this node now',
    query: z.strictObject({
      refusal: z.enum(['200', '503'], 'must be 200 or 503').default('503').describe('The status of a no.'),
    }),
  },
  'POST /v1/stop-turn': {
    id: 'takeStopTurn',
    summary:
      'The same question; after a yes, the other nodes of the cluster get a no until this node is back, or for a minute',
  },
  'GET /master': { id: 'isMaster', summary: 'Whether this node is master' },
  'GET /standby': { id: 'isStandby', summary: 'Whether this node is a standby' },
  'GET /metrics': { id: 'getMetrics', summary: 'Metrics for Prometheus' },
  'GET /v1/networks/:network/clusters/:cluster': {
    id: 'getRegistry',
    summary: 'The registry of the cluster of an arbiter node',
    path: cluster,
  },
  'GET /v1/networks/:network/clusters/:cluster/explain': {
    id: 'explain',
    summary: 'Whether the cluster of an arbiter node could fail over now',
    path: cluster,
  },
  /** `OPERATIONS` has the body of each. */
  'POST /v1/networks/:network/clusters/:cluster/acts/:act': { id: 'operate', summary: 'An operation', path: cluster },
} as const satisfies Readonly<Record<`${'GET' | 'POST'} /${string}`, Route>>

export type RouteName = keyof typeof ROUTES
