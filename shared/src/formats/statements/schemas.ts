/**
 * Schemas of the statement payloads. Unknown fields are accepted and dropped from the parsed payload, because versions N
 * and N−1 read each other. Nothing is lost: the signed text itself is stored and passed on.
 */

import * as z from 'zod'
import * as id from '../../base/id-schemas.ts'
import { LIMITS } from '../../base/limits.ts'
import { FITNESS } from '../fitness.ts'
import { clusterPolicySchema } from '../genesis/cluster.ts'
import { lastCleanSchema, OPERATION_FIELDS } from '../registry-schemas.ts'
import { REACH_FIELDS } from './reach.ts'
import { OPERATOR_ROLES, type StatementKind, type StatementPayloads } from './types.ts'

const inCluster = { network: id.networkId, cluster: id.clusterId }
const underToken = { ...inCluster, generation: id.generation, epoch: id.grantedEpoch }

export const credential = z.object({ grant: id.jws, certificate: id.jws })

export const grant = z.object({
  ...underToken,
  version: id.version,
  node: id.nodeId,
  syncSet: id.nodeIds,
  recovering: z.boolean(),
  lastClean: lastCleanSchema.optional(),
  coming: id.nodeId.nullable(),
  nonce: id.nonce,
  issuedAt: id.unixMs,
})

/** MJ1: without the mark, so that nodes of two versions sign the same bytes. */
export const grantVote = grant
  .omit({ lastClean: true })
  .extend({ ballot: z.object({ counter: z.int().positive(), node: id.nodeId }) })

export const certificate = z.object({
  ...inCluster,
  node: id.nodeId,
  key: id.publicKey,
  site: id.siteId,
  issuedAt: id.unixMs,
  expiresAt: id.unixMs,
  renewUntil: id.unixMs.optional(),
  token: id.jws.optional(),
})

export const reshape = z.object({
  ...underToken,
  version: id.version,
  node: id.nodeId,
  syncSet: id.nodeIds,
})

export const syncSet = z.object({
  ...underToken,
  version: id.version,
  syncSet: id.nodeIds,
  reshape: id.jws.nullable(),
})

export const offer = z.object({ network: id.networkId, cluster: id.clusterId, generation: id.generation, id: id.nonce })

export const record = z.object({
  ...underToken,
  version: id.version,
  granted: id.token,
  lastClean: lastCleanSchema.nullable(),
  overruled: id.token.nullable(),
  ...OPERATION_FIELDS,
  seen: z.array(id.nonce).max(LIMITS.ordersInRecord),
  nodes: z.array(z.object({ node: id.nodeId, key: id.publicKey })).max(LIMITS.nodesPerCluster),
})

export const eventHead = z.object({ ...inCluster, hash: id.hash })

const claimEvidence = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('refused') }),
  z.object({ kind: z.literal('silence'), forMs: id.count }),
  z.object({ kind: z.literal('resigned'), resignation: id.jws }),
  z.object({ kind: z.literal('own') }),
  z.object({ kind: z.literal('ordered'), order: id.nonce }),
  z.object({ kind: z.literal('planned'), switchover: id.nonce }),
  z.object({ kind: z.literal('lost'), forMs: id.count }),
])

const lastingFitness = z.object({ fitness: z.enum(FITNESS), forMs: id.count })

export const claim = z.object({
  ...underToken,
  version: id.version,
  node: id.nodeId,
  nonce: id.nonce,
  evidence: claimEvidence,
  durableIndex: id.logIndex,
  coming: id.nodeId.nullable(),
  restarted: z.literal(true).optional(),
  recover: z.literal(true).optional(),
  signs: z.literal(true).optional(),
  fences: z.literal(true).optional(),
  mayBeRemoved: z.literal(true).optional(),
  policy: z.object({ sequence: id.count, durability: clusterPolicySchema.shape.durability }).optional(),
  comparison: lastingFitness.extend({ turn: id.count, master: lastingFitness.optional() }).optional(),
  keepsMaster: z.enum(['yes', 'if-late']).optional(),
})

export const resignation = z.object({
  ...underToken,
  node: id.nodeId,
  to: id.nodeId,
  why: id.why.optional(),
  unable: z.literal(true).optional(),
})

export const session = z.object({
  ...inCluster,
  node: id.nodeId,
  challenge: id.nonce,
  peerAddress: id.address,
  apiAddress: id.address,
  protocol: id.protocolRange,
  priority: z.int(),
  noFailover: z.boolean(),
  instance: z.object({ id: id.nonce, place: id.place }).optional(),
  hasGrant: z.boolean().optional(),
  firstNodes: id.nodeIds.optional(),
})

export const resultReport = z.object({
  ...underToken,
  node: id.nodeId,
  results: z
    .array(
      z.object({
        height: id.count,
        block: id.hash.nullable(),
        result: id.hash.nullable(),
      }),
    )
    .max(LIMITS.resultsPerReport),
  missed: z
    .array(
      z.object({
        cluster: id.clusterId,
        generation: id.generation,
        epoch: id.grantedEpoch,
        from: id.count,
        to: id.count,
      }),
    )
    .max(LIMITS.missedRuns)
    .optional(),
  heard: z
    .array(z.object({ cluster: id.clusterId, forMs: id.count.nullable() }))
    .max(LIMITS.clusters)
    .default([]),
})

const saidValue = z.object({
  generation: id.generation,
  epoch: id.grantedEpoch,
  block: id.hash.nullable(),
  validRound: z.int().min(-1).nullable(),
  signature: z.string().regex(/^[\w-]{86}$/, 'an Ed25519 signature in base64url'),
})

export const findings = z.object({
  ...underToken,
  node: id.nodeId,
  credentials: z.array(credential).max(2 * LIMITS.evidencePerStatement),
  evidence: z
    .array(
      z.object({
        cluster: id.clusterId,
        height: id.count,
        round: id.count,
        type: z.enum(['proposal', 'prevote', 'precommit']),
        first: saidValue,
        second: saidValue,
      }),
    )
    .max(LIMITS.evidencePerStatement),
  accusations: z
    .array(
      z.object({
        cluster: id.clusterId,
        generation: id.generation,
        epoch: id.grantedEpoch,
        node: id.nodeId,
        height: id.count,
        round: id.count,
      }),
    )
    .max(LIMITS.accusationsPerStatement),
})

export const masterTable = z.object({
  network: id.networkId,
  version: id.count,
  masters: z.array(credential).max(LIMITS.clusters),
  changes: id.count.optional(),
  lastChange: z.object({ number: id.count, hash: id.hash, height: id.count }).optional(),
  continued: id.hash.optional(),
})

export const joinToken = z.object({
  ...inCluster,
  id: id.nonce,
  key: id.publicKey,
  uses: z.int().positive(),
  issuedAt: id.unixMs,
  expiresAt: id.unixMs,
  site: id.siteId.optional(),
  node: id.nodeId.optional(),
  renewUntil: id.unixMs.optional(),
})

export const joinRequest = z.object({ ...inCluster, node: id.nodeId, certificate: id.jws, at: id.unixMs })

export const renewal = z.object({
  ...inCluster,
  node: id.nodeId,
  certificate: id.jws,
  issuedAt: id.unixMs,
  expiresAt: id.unixMs,
})

export const renewedCertificate = z.object({ ...inCluster, node: id.nodeId, renewal: id.jws, issuedAt: id.unixMs })

export const revocation = z.object({
  ...inCluster,
  id: id.nonce,
  subject: z.discriminatedUnion('kind', [
    z.object({ kind: z.literal('node'), node: id.nodeId, key: id.publicKey }),
    z.object({ kind: z.literal('token'), token: id.nonce }),
    z.object({ kind: z.literal('operator'), operator: id.nonce }),
  ]),
  reason: z.string().max(LIMITS.operatorTextCharacters),
  at: id.unixMs,
})

export const order = z.object({
  ...underToken,
  id: id.nonce,
  node: id.nodeId,
  cause: z.enum(['threshold', 'operator']),
  why: id.why,
  issuedAt: id.unixMs,
})

export const operatorToken = z.object({
  ...inCluster,
  name: id.operatorName,
  role: z.enum(OPERATOR_ROLES),
  id: id.nonce,
  issuedAt: id.unixMs,
  expiresAt: id.unixMs,
})

export const accessToken = operatorToken
  .omit({ role: true, issuedAt: true })
  .extend({ audience: z.enum(['api', 'registry']), certificate: id.jws.optional() })

export const authorityKeys = z.object({
  ...inCluster,
  sequence: z.int().positive(),
  keys: z.array(id.publicKey).min(1).max(8),
  retired: z
    .array(
      z.object({
        key: id.publicKey,
        upTo: z
          .array(z.object({ cluster: id.clusterId, generation: id.generation, epoch: id.epoch }))
          .max(LIMITS.clusters),
      }),
    )
    .max(8),
  members: id.count.optional(),
})

export const ownerRotation = z.object({
  ...inCluster,
  sequence: z.int().positive(),
  from: id.publicKey,
  to: id.publicKey,
  issuedAt: id.unixMs,
  until: id.unixMs,
})

export const recordedRotation = z.object({ ...inCluster, rotation: id.jws })

export const memberKey = z.object({
  ...inCluster,
  node: id.nodeId,
  sequence: z.int().positive(),
  from: id.publicKey,
  to: id.publicKey,
  reason: z.string().max(LIMITS.operatorTextCharacters),
  issuedAt: id.unixMs,
})

export const memberFile = z.object({ ...inCluster, hash: id.hash })

export const policy = z.object({
  ...inCluster,
  sequence: z.int().positive(),
  policy: clusterPolicySchema,
  reason: z.string().max(LIMITS.operatorTextCharacters),
  issuedAt: id.unixMs,
  previous: id.hash.optional(),
  frees: id.unixMs.optional(),
})

export const answer = z.object({ statement: id.jws, nonce: id.count, reply: z.string() })

export const address = z.object({ certificate: id.jws, issuedAt: id.unixMs, ...REACH_FIELDS })

export const STATEMENT_SCHEMAS: { readonly [Kind in StatementKind]: z.ZodType<StatementPayloads[Kind]> } = {
  grant,
  reshape,
  syncSet,
  offer,
  record,
  eventHead,
  certificate,
  claim,
  resignation,
  session,
  resultReport,
  findings,
  masterTable,
  joinToken,
  order,
  operatorToken,
  accessToken,
  joinRequest,
  renewal,
  renewedCertificate,
  revocation,
  authorityKeys,
  ownerRotation,
  recordedRotation,
  grantVote,
  memberKey,
  policy,
  answer,
  memberFile,
  address,
}

/** The longest compact JWS of a kind, in characters. */
export function statementLimit(kind: StatementKind): number {
  if (kind === 'answer') return LIMITS.answerCharacters
  if (kind === 'address') return LIMITS.addressStatementCharacters
  if (kind === 'record') return LIMITS.recordCharacters
  if (kind === 'findings') return LIMITS.findingsCharacters
  return kind === 'masterTable' ? LIMITS.masterTableCharacters : LIMITS.statementCharacters
}
