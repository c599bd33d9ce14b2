/** What each route answers. Answers may gain fields, so no object is closed. A test holds real answers against these schemas. */

import { ERROR_CODES, type ErrorCode } from '@baton/shared/base/errors'
import { HASH_PATTERN } from '@baton/shared/base/ids'
import { COPY_KINDS } from '@baton/shared/core/chain/retention/inventory'
import { clusterPolicySchema } from '@baton/shared/formats/genesis/cluster'
import { genesisSchema } from '@baton/shared/formats/genesis/schema'
import { votingSchema } from '@baton/shared/insight/voting-schema'
import { engineReportSchema, registryViewSchema } from '@baton/shared/wire/control-schemas'
import { errorLists } from '@baton/shared/wire/node-errors-schemas'
import { splitSchema } from '@baton/shared/wire/split-schema'
import * as z from 'zod'
import type { RouteName } from '../route-table.ts'

/** The schemas that have a name in the document. */
export const COMPONENTS = z.registry<{ id: string }>()

function named<Schema extends z.ZodType>(id: string, schema: Schema): Schema {
  COMPONENTS.add(schema, { id })
  return schema
}

const text = z.string()
const count = z.int().min(0)
const flag = z.boolean()
const hash = text.regex(HASH_PATTERN)
const bytes = text.describe('Bytes in unpadded base64url.')
const time = count.describe('Milliseconds since 1970.')
const token = { generation: count, epoch: count }
const anyObject = z.looseObject({})

export const errorAnswer = named(
  'Error',
  z.object({
    error: text.describe(`A code, such as ${Object.keys(ERROR_CODES).filter(isOfClients).join(', ')}.`),
    message: text,
    remedy: text.optional(),
    details: anyObject.optional(),
  }),
)

function isOfClients(code: string): boolean {
  return ERROR_CODES[code as ErrorCode].owner === 'client'
}

const action = named(
  'Action',
  z.looseObject({ kind: text }).describe('The other fields depend on `kind`. shared/formats/signing.md lists them.'),
)
const transaction = named(
  'Transaction',
  z.object({
    network: text,
    sender: text.describe('An Ed25519 public key in unpadded base64url.'),
    nonce: text,
    genesis: hash.optional().describe('Format 2.'),
    until: count.optional().describe('Format 2: the last height at which it can be executed.'),
    actions: z.array(action).optional().describe('Format 2.'),
    action: action.optional(),
  }),
)
const receipt = named(
  'Receipt',
  z.object({
    id: hash,
    height: count,
    index: count,
    ok: flag.describe('False: the application has refused the transaction, and none of its actions took effect.'),
    data: z.unknown().optional().describe('Only with `ok`.'),
    code: text.optional().describe('Only without `ok`: the cause, for programs.'),
    why: text.optional().describe('Only without `ok`: the cause, for people.'),
  }),
)
const submitted = named('Submitted', z.object({ id: hash, height: count, index: count, receipt }))

const credential = named('Credential', z.object({ grant: text, certificate: text }).describe('Two compact JWS.'))
const header = named(
  'Header',
  z.object({
    network: text,
    height: count,
    previous: hash,
    time,
    proposer: text,
    transactionsRoot: hash,
    credentials: hash,
    tokens: hash,
    result: hash.describe('The result of the block before.'),
    lastCommit: hash,
  }),
)
const certificate = named(
  'Certificate',
  z.object({
    height: count,
    round: count,
    block: hash,
    votes: z.array(z.object({ cluster: text, ...token, signature: bytes })),
    credentials: z.array(credential),
  }),
)
const late = flag.optional().describe('Without `signed`: whether the vote came later. Missing while that is unknown.')
const vote = named('Vote', z.object({ cluster: text, signed: flag, late, node: text.nullable(), ...token }))
const parts = named('ResultParts', z.object({ previous: hash, state: hash, receipts: hash, height: count }))
const decidedHeader = named(
  'DecidedHeader',
  z.object({ header: bytes, certificate: bytes, credentials: z.array(credential) }),
)
const evidence = named('Evidence', z.object({ block: decidedHeader, next: decidedHeader.nullable() }))
const inclusion = named('InclusionProof', z.object({ index: count, size: count, path: z.array(hash) }))
const block = named(
  'Block',
  z.object({
    height: count,
    hash,
    header,
    result: hash,
    transactions: z.array(bytes),
    credentials: z.array(credential),
    certificate,
    votes: z.array(vote),
    executed: z.array(z.object({ id: hash, transaction, receipt })),
    receipts: z.array(bytes),
    parts,
    evidence: evidence.nullable(),
  }),
)
const agreedModule = z.object({ module: hash, from: count })
const decidedTransaction = z.object({
  state: z.literal('decided'),
  id: hash,
  height: count,
  index: count,
  signed: bytes,
  transaction: transaction.nullable(),
  receipt,
  receiptBytes: bytes,
  proof: z.object({ transaction: inclusion, receipt: inclusion, parts }),
  evidence: evidence.nullable(),
  block: z.object({ hash, header, result: hash, certificate }),
})

const entry = { key: text, value: bytes.nullable(), state: z.object({ leaves: bytes, siblings: z.array(bytes) }) }
const queryAnswer = z.object({
  path: text,
  height: count,
  result: hash,
  value: z.unknown().describe('Null if the path has no value.'),
  proof: z.object({ ...entry, result: parts }).nullable(),
  reads: z.object({ result: parts, entries: z.array(z.object(entry)) }).optional(),
  unproven: text.optional().describe('Why the proofs are left out: they need a `proofVersion`, and none was named.'),
  stale: text.optional().describe('Why this state may be stale. Missing if the node is current.'),
})

const tally = named(
  'MemberTally',
  z.object({ cluster: text, voted: count, missed: count, outageMs: count, switches: count }),
)
const totals = z.object({ knownMs: count, members: z.array(tally) })
const latency = named('Latency', z.object({ median: count, p99: count, longest: count }).describe('In milliseconds.'))
const slot = totals.extend({
  from: time,
  unknownMs: count,
  stalledMs: count,
  blocks: count,
  transactions: count,
  blockLatency: latency.nullable(),
  clientLatency: latency.nullable(),
})
const availability = named('Availability', totals.extend({ node: text, slotMs: count, slots: z.array(slot) }))

const role = z.enum(['master', 'standby', 'ordinary', 'starting', 'stopped'])
const status = z.object({
  network: text,
  cluster: text,
  node: text,
  site: text,
  version: text,
  role,
  ...token,
  master: z.object({ node: text, apiAddress: text.nullable() }).nullable(),
  syncSet: z.array(text),
  height: count,
  blockHash: hash.nullable(),
  resultHash: hash.nullable(),
  blocks: z.object({ first: count, damaged: z.array(count) }),
  laterCopies: z
    .array(
      z.object({
        kind: z.enum(COPY_KINDS),
        path: text.optional(),
        heights: z.object({ from: count, to: count }).nullable(),
        why: text.optional(),
      }),
    )
    .optional(),
  history: z
    .object({
      keepMs: count.nullable(),
      keepBytes: count.nullable(),
      usedBytes: count,
      reusableBytes: count,
      archived: z.object({ from: count, to: count }).nullable(),
      member: z.object({ first: count, withArchives: count, copies: count }),
      network: z.object({ first: count, withArchives: count, copies: count }),
      fetching: flag.optional(),
      restoredFrom: z.array(z.object({ folder: text, to: count, why: text.nullable() })).optional(),
    })
    .optional(),
  pendingAlerts: z.array(text),
  stuck: z.array(z.object({ work: text, forMs: count, why: text })),
  chain: z.object({
    lastBlockMsAgo: z.number().nullable(),
    stands: z.object({ since: time, why: text, missing: z.array(z.object({ cluster: text, why: text })) }).nullable(),
  }),
  genesis: hash.describe('What a transaction of format 2 names.'),
  rules: z.object({ version: count, known: count, named: z.record(text, count), from: z.record(text, count) }),
  outcomes: z
    .array(text)
    .optional()
    .describe('While a chain with a module has stalled: id and digest of each transaction of the last block.'),
  application: z
    .object({
      first: hash.nullable(),
      agreed: z.array(agreedModule),
      votes: z.record(text, agreedModule),
      installed: z.array(hash),
    })
    .optional(),
  policy: z.object({ number: count, ...clusterPolicySchema.shape }),
  members: z.object({ number: count, voters: z.array(text), observers: z.array(text), former: z.array(text) }),
  durableIndex: count,
  heldIndex: count,
  current: flag,
  electable: flag,
  engine: engineReportSchema.optional(),
  voting: votingSchema.optional(),
  stalled: flag,
  resync: text.nullable(),
  quarantine: anyObject.nullable(),
  errors: errorLists.errors.optional().describe('The errors that count against the nodes of this cluster.'),
  failures: errorLists.failures
    .optional()
    .describe('Its nodes that have failed as master, each with the count that caused the switch.'),
  authority: z.object({
    connected: flag,
    heardMsAgo: z.number().nullable(),
    site: text.optional().describe('Where the control plane runs: a site, or `outside`. Absent: unknown.'),
  }),
  arbiter: z.object({ kind: z.enum(['edge', 'majority']), inReach: flag }),
  peers: z.object({
    connected: count,
    configured: count,
    programs: z.record(text, count),
    unreached: z.array(z.object({ node: text, site: text.nullable(), runs: flag.optional(), why: text.optional() })),
  }),
  links: z
    .object({
      dialOnly: flag,
      relays: z.array(z.object({ address: text, own: flag, problem: text.nullable() })),
      relayed: z.array(z.object({ node: text, relay: text, aroundCut: flag })),
    })
    .optional(),
  roundTrips: z.object({
    sites: z.array(z.object({ site: text, ms: z.number() })),
    controlPlaneMs: z.number().nullable(),
  }),
  split: splitSchema.nullable().optional(),
  lastDay: totals,
  mempool: count,
  gaps: z
    .array(z.object({ code: text, why: text, fix: text }))
    .optional()
    .describe(
      'What is still open before going live, and what closes it. Missing if only its own host reaches the node.',
    ),
  verifier: text
    .optional()
    .describe('The library that verifies signatures: `curve25519-dalek`, `libsodium` or `OpenSSL`.'),
  uptimeMs: count,
  continuations: z.array(z.object({ height: count, time: count })).optional(),
  residentBytes: count,
  disk: z
    .object({
      state: z.enum(['ok', 'unknown', 'fills', 'full', 'stopped']),
      sizeBytes: count.nullable(),
      freeBytes: count.nullable(),
      roomBytes: count.nullable(),
      bytesPerDay: count.nullable(),
      daysLeft: z
        .number()
        .nullable()
        .describe('Until the node takes no new transactions. Null: not known, or the disk does not fill.'),
    })
    .optional(),
  memory: z.object({ budgetBytes: count, source: z.enum(['setting', 'container', 'default']) }).optional(),
})
const change = named(
  'Change',
  z.object({
    genesis: hash,
    number: count,
    previous: hash,
    expiresAt: time.optional(),
    what: z.looseObject({ kind: text }),
  }),
)
const names = z.array(text)
const members = z.object({
  height: count,
  set: z.object({
    number: count,
    hash,
    from: count.describe('The first height that this set decides.'),
    voters: names,
    observers: names,
    everyone: z.array(
      z.looseObject({ cluster: text, standing: z.enum(['observer', 'voter', 'former']), since: count }),
    ),
    policy: anyObject,
  }),
  changes: z.array(z.object({ change, height: count, time, signers: names })),
  open: z.array(
    z.object({ hash, change, signers: names, needed: z.object({ among: names, count, also: text.nullable() }) }),
  ),
  keys: z.record(text, text).describe('The member for which each key signs changes.'),
})

const masters = z.object({
  network: text,
  changes: count.optional().describe('How many changes of the members the node has executed.'),
  continuations: z.array(text).optional().describe('What proves that the chain continues from an earlier block.'),
  masters: z.array(
    z.object({ cluster: text, ...token, node: text, recovering: flag, apiAddress: text.nullable(), credential }),
  ),
  nodes: z.array(
    z.object({
      cluster: text,
      node: text,
      apiAddress: text,
      linked: flag.optional(),
      height: count.optional(),
      ended: text.optional(),
    }),
  ),
  unseen: z.array(z.object({ cluster: text, node: text })).optional(),
  notices: z.array(text).optional(),
})
const reasons = z.array(
  z.object({
    code: text,
    why: text,
    nodes: z.array(text).optional(),
    cause: text.optional(),
  }),
)
const health = named(
  'Health',
  z.object({ healthy: flag, reasons, warnings: reasons.optional(), voting: votingSchema.optional() }),
)
const hasRole = named('Role', z.object({ node: text, role, cutOff: flag }))
const canStop = named(
  'CanStop',
  z.object({
    node: text,
    role,
    linked: flag,
    canStop: flag,
    why: text.nullable(),
    alerts: z.array(text).optional(),
    pendingAlerts: z.array(text).optional(),
  }),
)
const registry = named('Registry', z.object(registryViewSchema.shape))

/** Of a refused operation. */
export const refusalAnswer = named(
  'Refusal',
  errorAnswer.extend({ retryAfterMs: z.number().nullish(), state: registry.nullish() }),
)

export interface RouteAnswer {
  /** A schema of JSON, or the media type of another body. */
  readonly body: z.ZodType | string
  readonly description?: string
  /** Status 503 has the same body, and means no. */
  readonly orNot?: true
}

export const ANSWERS: { readonly [Name in RouteName]: RouteAnswer } = {
  'POST /v1/transactions': {
    body: submitted,
    description: 'The transaction is in a decided block. The same bytes sent again get the same receipt.',
  },
  'POST /v1/transactions/batch': {
    body: named('BatchResults', z.object({ results: z.array(z.union([submitted, errorAnswer])) })),
  },
  'GET /v1/transactions': {
    body: named(
      'TransactionPage',
      z.object({
        transactions: z.array(z.looseObject({ id: hash, height: count, index: count, time, transaction, receipt })),
        evidence: z
          .record(text, anyObject.nullable())
          .optional()
          .describe('With `proofs`, by height. Each transaction then also has `signed`, `receiptBytes` and `proof`.'),
        next: text.nullable().describe('`before` of the next page; null at the end.'),
        first: count.describe('The node has searched the blocks from this height to `indexed`.'),
        indexed: count,
      }),
    ),
  },
  'GET /v1/transactions/:id': {
    body: named('DecidedTransaction', decidedTransaction),
    description:
      'While the transaction is in no block, the status is 404, and `details.state` is `waiting` or `unknown`. A node that may lack its block answers 503 `NOT_HERE`.',
  },
  'GET /v1/blocks': {
    body: named('BlockPage', z.object({ blocks: z.array(block), next: count.nullable() })),
  },
  'GET /v1/blocks/stream': {
    body: 'text/event-stream',
    description:
      'An event `block` has the height as its id and a Block as its data. With a filter, it lacks `transactions` and `receipts`, and each of `executed` has `signed`, `receiptBytes` and `proof`, as in DecidedTransaction. An event `end` has an Error. At the tip, a comment comes every second.',
  },
  'GET /v1/blocks/summaries': {
    body: named(
      'BlockSummaries',
      z.object({
        blocks: z.array(
          z.object({ height: count, hash, time, proposer: text, transactions: count, votes: z.array(vote) }),
        ),
      }),
    ),
  },
  'GET /v1/blocks/latest': { body: block },
  'GET /v1/blocks/:height': { body: block },
  'GET /v1/blocks/:height/header': { body: decidedHeader },
  'GET /v1/query': { body: named('QueryAnswer', queryAnswer) },
  'GET /v1/members': { body: named('Members', members) },
  'GET /v1/members/proofs': { body: named('ChangeProofs', z.object({ changes: z.array(text), more: flag })) },
  'GET /v1/masters': { body: named('Masters', masters) },
  'GET /v1/status': { body: named('Status', status) },
  'GET /v1/overview': {
    body: named('Overview', z.looseObject({ network: text, at: time, clusters: z.array(anyObject) })),
  },
  'GET /v1/availability/hour': { body: availability },
  'GET /v1/availability/day': { body: availability },
  'GET /v1/genesis': { body: named('Genesis', z.object(genesisSchema.shape)) },
  'GET /v1/notices': { body: named('Notices', z.object({ notices: z.array(text) })) },
  'POST /v1/notices': { body: named('NoticeTaken', z.object({ added: flag.describe('False: it was known.') })) },
  'GET /openapi.json': { body: named('OpenApi', z.looseObject({ openapi: text })) },
  'GET /console/': { body: 'text/html' },
  'GET /health': { body: health, orNot: true },
  'GET /live': { body: named('Liveness', z.object({ node: text, live: flag })) },
  'GET /ready': { body: named('Readiness', z.object({ node: text, ready: flag, why: text.nullable() })), orNot: true },
  'GET /can-stop': { body: canStop, orNot: true },
  'POST /v1/stop-turn': { body: canStop, orNot: true },
  'GET /master': { body: hasRole, orNot: true },
  'GET /standby': { body: hasRole, orNot: true },
  'GET /metrics': { body: 'text/plain' },
  'GET /v1/networks/:network/clusters/:cluster': {
    body: named('ClusterStatus', z.object({ cluster: text, state: registry.nullable(), heard: z.array(anyObject) })),
  },
  'GET /v1/networks/:network/clusters/:cluster/explain': {
    body: named(
      'Explanation',
      z.looseObject({ cluster: text, couldFailOver: flag, to: text.nullable(), lines: z.array(text) }),
    ),
  },
  'POST /v1/networks/:network/clusters/:cluster/acts/:act': {
    body: named('Done', z.object({ ok: flag, dryRun: flag, state: registry.nullable(), events: z.array(anyObject) })),
  },
}
