/** Joining, renewals and owners' notices. These requests are signed, so only the list of nodes needs a token (ID3, ID8, ID11). */

import * as id from '@baton/shared/base/id-schemas'
import { newestLines, pageOfChanges } from '@baton/shared/core/membership/exchange'
import { changeNoticeSchema, isChangeNotice } from '@baton/shared/trust/change-notice'
import { continuationNoticeSchema, isChainNotice, isContinuationNotice } from '@baton/shared/trust/continuation-notice'
import { createRoute, type OpenAPIHono, z } from '@hono/zod-openapi'
import { sourceOf } from '../source.ts'
import { asJson } from './as-json.ts'
import { type AppContext, answered, authorityOf, directoryOf } from './context.ts'
import { memberAccess } from './operator-access.ts'
import { json } from './responses.ts'
import { clusterPath, errorSchema, networkPath } from './schemas.ts'

const refused = json('Refused', errorSchema)
/** The id of the join token that admitted a node. */
const joinToken = z.string().nullable()

const join = createRoute({
  method: 'post',
  path: '/v1/networks/{network}/clusters/{cluster}/joins',
  operationId: 'join',
  summary: 'Join a cluster with a join token. The joining node signs the request (ID3).',
  request: {
    params: clusterPath,
    body: { required: true, ...json('Signed request', z.object({ request: id.jws }).openapi('JoinRequest')) },
  },
  responses: {
    200: json(
      'Joined',
      z.object({ cluster: z.string(), node: z.string(), usesLeft: z.int().nullable() }).openapi('Joined'),
    ),
    default: refused,
  },
})

const renewal = createRoute({
  method: 'post',
  path: '/v1/networks/{network}/clusters/{cluster}/renewals',
  operationId: 'renewCertificate',
  summary: 'Countersign the renewal of a certificate. The node signs the request (ID8).',
  request: {
    params: clusterPath,
    body: { required: true, ...json('Signed renewal', z.object({ renewal: id.jws }).openapi('RenewalRequest')) },
  },
  responses: { 200: json('Renewed', z.object({ certificate: z.string() }).openapi('Renewed')), default: refused },
})

const nodes = createRoute({
  method: 'get',
  path: '/v1/networks/{network}/clusters/{cluster}/nodes',
  operationId: 'getNodes',
  summary: 'The nodes of a cluster with site, key, expiry, addresses and state',
  security: [{ operator: [] }],
  middleware: [memberAccess] as const,
  request: { params: clusterPath },
  responses: {
    200: json(
      'Nodes',
      z
        .object({
          recordedPolicy: z.int().openapi({ description: 'The number of the policy that the arbiter has recorded.' }),
          nodes: z.array(
            z.object({
              cluster: z.string(),
              node: z.string(),
              site: z.string(),
              key: z.string(),
              peerAddress: z.string(),
              apiAddress: z.string(),
              expiresAt: z.int().openapi({ description: 'ms since 1970' }),
              revoked: z.boolean(),
              barred: z.boolean(),
              role: z.enum(['master', 'standby', 'ordinary']),
              session: z.enum(['open', 'closed', 'none']),
              reportAgeMs: z.number().nullable(),
              joinToken: joinToken.openapi({ description: 'Null when the owner has signed the certificate directly.' }),
              noFailover: z.boolean(),
              policyNumber: z.int().optional().openapi({
                description:
                  'The number of the policy that it has. Null: its program takes no change. Absent: it is not heard.',
              }),
            }),
          ),
          neverStarted: z
            .array(
              z.object({
                cluster: z.string(),
                node: z.string(),
                key: z.string(),
                joinToken,
                joinedAt: z.int().nullable().openapi({ description: 'ms since 1970' }),
                revoked: z.boolean(),
              }),
            )
            .openapi({ description: 'Nodes that were admitted and have never opened a session.' }),
        })
        .openapi('Nodes'),
    ),
    default: refused,
  },
})

const notice = createRoute({
  method: 'post',
  path: '/v1/networks/{network}/notices',
  operationId: 'sendNotice',
  summary: 'Submit an owner-signed notice, such as a revocation. No authentication is needed (ID8).',
  request: {
    params: networkPath,
    body: { required: true, ...json('Signed notice', z.object({ statement: id.jws }).openapi('Notice')) },
  },
  responses: {
    200: json('Stored', z.object({ added: z.boolean() }).openapi('NoticeTaken')),
    default: refused,
  },
})

const change = createRoute({
  ...notice,
  path: '/v1/networks/{network}/changes',
  operationId: 'sendChange',
  summary:
    'Submit the proof that the chain has executed the next change of the members, or continues from a block. Nodes do this by themselves (MB42, RC5).',
  request: {
    params: networkPath,
    body: {
      required: true,
      ...json(
        'Proof',
        z.object({ statement: z.union([changeNoticeSchema, continuationNoticeSchema]) }).openapi('ChangeProof'),
      ),
    },
  },
})

const noticesSchema = z.object({
  notices: z.array(z.string()),
  changes: z.array(z.string()).optional().openapi({ description: 'Proofs of changes of the members, by number.' }),
  continuations: z
    .array(z.string())
    .optional()
    .openapi({ description: 'Proofs of continuations of the chain, by height.' }),
  moreChanges: z.boolean().optional().openapi({ description: 'Ask again with a higher `after`.' }),
})

const notices = createRoute({
  method: 'get',
  path: '/v1/networks/{network}/notices',
  operationId: 'getNotices',
  summary: 'All owner-signed notices, and the proven changes of the members after number `after`',
  request: { params: networkPath, query: z.object({ after: z.coerce.number().int().nonnegative().default(0) }) },
  responses: {
    200: json('Notices', noticesSchema.openapi('Notices')),
    default: refused,
  },
})

export function identityRoutes(app: OpenAPIHono<AppContext>): void {
  app.openapi(join, async (context) => {
    const { cluster, authority } = authorityOf(context, context.req.valid('param'))
    const answer = await authority.join(cluster, context.req.valid('json').request, sourceOf(context.req.raw))
    return context.json(asJson(answered(answer)), 200)
  })
  app.openapi(renewal, async (context) => {
    const { cluster, authority } = authorityOf(context, context.req.valid('param'))
    const answer = await authority.renew(cluster, context.req.valid('json').renewal, sourceOf(context.req.raw))
    return context.json(asJson(answered(answer)), 200)
  })
  app.openapi(nodes, async (context) => {
    const { cluster, authority } = authorityOf(context, context.req.valid('param'))
    return context.json(asJson(answered(await authority.nodes(cluster))), 200)
  })
  for (const route of [notice, change]) {
    app.openapi(route, async (context) => {
      const directory = directoryOf(context, context.req.valid('param').network)
      const { statement } = context.req.valid('json')
      const { added } = answered(await directory.notice(statement, sourceOf(context.req.raw)))
      return context.json({ added }, 200)
    })
  }
  app.openapi(notices, async (context) => {
    const directory = directoryOf(context, context.req.valid('param').network)
    const all = answered(await directory.notices())
    const wanted = all.filter(isChangeNotice).slice(context.req.valid('query').after)
    const page = pageOfChanges(wanted)
    const changes = page.length === 0 ? {} : { changes: [...page], moreChanges: page.length < wanted.length }
    const continuations = [...newestLines(all.filter(isContinuationNotice))]
    const continued = continuations.length === 0 ? {} : { continuations }
    return context.json({ notices: all.filter((line) => !isChainNotice(line)), ...changes, ...continued }, 200)
  })
}
