/** Reads, encodes and hashes changes of the members. The schemas decide which blocks can be decoded, so a released field never changes. */

import * as z from 'zod'
import { decodeCanonical, encodeCanonical } from '../../base/codec/cbor.ts'
import { type FieldReader, MalformedField } from '../../base/codec/field-reader.ts'
import { hashToBytes } from '../../base/codec/hash-bytes.ts'
import { sameBytes } from '../../base/codec/same-bytes.ts'
import * as id from '../../base/id-schemas.ts'
import type { Hash, Height } from '../../base/ids.ts'
import { explainIssues } from '../../base/json-text.ts'
import { LIMITS } from '../../base/limits.ts'
import type { HashFunction } from '../../base/step.ts'
import { auditProblem, genesisAuditSchema } from '../genesis/audit.ts'
import { clusterProblem, genesisClusterSchema, milliseconds } from '../genesis/cluster.ts'
import type { Change, ExecutedChange, Motion } from './change.ts'

const cluster = id.clusterId

function checkedBy<Value>(problemOf: (value: Value) => string | null) {
  return z.superRefine<Value>((value, context) => {
    const problem = problemOf(value)
    if (problem !== null) context.addIssue(problem)
  })
}

const networkPolicySchema = z
  .strictObject({
    heartbeatBlockMs: milliseconds,
    preferredSite: id.siteId.optional(),
    audit: genesisAuditSchema.optional(),
    ownerKeyWaitMs: z.int().min(1_000).max(LIMITS.ownerKeyWaitMs),
  })
  .check(checkedBy(({ audit }) => auditProblem({ audit })))

const MOTIONS = [
  z.strictObject({
    kind: z.literal('admit'),
    member: genesisClusterSchema.check(checkedBy(clusterProblem)),
    nodes: z.array(id.nodeId).max(LIMITS.nodesPerCluster).optional(),
  }),
  z.strictObject({
    kind: z.literal('promote'),
    cluster,
    nodeKeys: z.array(id.publicKey).min(1).max(LIMITS.nodesPerCluster),
  }),
  z.strictObject({ kind: z.literal('remove'), cluster, reason: z.enum(['leaves', 'ejected']) }),
  z.strictObject({ kind: z.literal('policy'), policy: networkPolicySchema }),
  z.strictObject({
    kind: z.literal('claim-owner'),
    cluster,
    key: id.publicKey,
    windowMs: id.count.max(LIMITS.ownerWindowMs),
  }),
] as const
const SEQUEL = z.strictObject({ kind: z.literal(['activate', 'keep-owner', 'replace-owner']), cluster })
const PLACE = { genesis: id.hash, number: z.int().positive(), previous: id.hash, expiresAt: id.unixMs.optional() }

/** A change that owners sign. */
export const motionSchema: z.ZodType<Change<Motion>> = z.strictObject({
  ...PLACE,
  what: z.discriminatedUnion('kind', MOTIONS),
})

export const executedChangeSchema: z.ZodType<ExecutedChange> = z.strictObject({
  change: z.strictObject({ ...PLACE, what: z.discriminatedUnion('kind', [...MOTIONS, SEQUEL]) }),
  height: z
    .int()
    .positive()
    .transform((height) => height as Height),
  time: id.count,
  signers: z.array(cluster).max(LIMITS.clusters),
})

/** Canonical CBOR of the JSON value, so a field that is undefined is left out. */
export function encodeChange(change: Change | ExecutedChange): Uint8Array {
  return encodeCanonical(JSON.parse(JSON.stringify(change)))
}

/** Reads a field that `encodeChange` has made. Throws `MalformedField`. */
export function readChange<Read extends Change | ExecutedChange>(fields: FieldReader, schema: z.ZodType<Read>): Read {
  const bytes = fields.bytes(LIMITS.transactionBytes)
  const decoded = decodeCanonical(bytes, LIMITS.changeValues)
  if (!decoded.ok) throw new MalformedField(decoded.why)
  const parsed = schema.safeParse(decoded.value)
  if (!parsed.success) throw new MalformedField(`the change: ${explainIssues(parsed.error)}`)
  // LE2: a schema may pass over a key such as `__proto__`.
  if (!sameBytes(encodeChange(parsed.data), bytes)) throw new MalformedField('the change has an unknown field')
  return parsed.data
}

/** What the next change names, and what owners compare before they sign. */
export function changeHash(hash: HashFunction, change: Change): Hash {
  return hash(encodeCanonical(['baton-change/1', encodeChange(change)]))
}

/** What an owner signs with Ed25519. It is short, because some HSMs sign no long messages. */
export function changeSignBytes(hash: HashFunction, change: Change<Motion>): Uint8Array {
  return encodeCanonical(['baton-sign-change/1', hashToBytes(changeHash(hash, change))])
}
