/**
 * FO1: the one public file of a member. People can read it, and its owner key signs the hash of the content. So line ends and indentation do not
 * matter, and an HSM gets a short message however many nodes there are.
 */

import { isDeepStrictEqual } from 'node:util'
import { encodeCanonical } from '@baton/shared/base/codec/cbor'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import * as id from '@baton/shared/base/id-schemas'
import type { Hash, PublicKey } from '@baton/shared/base/ids'
import { explainIssues } from '@baton/shared/base/json-text'
import { LIMITS } from '@baton/shared/base/limits'
import { clusterPolicySchema } from '@baton/shared/formats/genesis/cluster'
import { timingProblem } from '@baton/shared/formats/genesis/timings'
import { type SignBytes, signStatementWith, verifyStatement } from '@baton/shared/trust/statements'
import * as z from 'zod'
import { parseAddress } from '../../platform/sockets/address.ts'
import { jsonIn } from '../../platform/text/json-in.ts'
import { readPublicFile } from '../../setup/identity/public-file.ts'
import { type SigningKey, signWith } from '../../setup/identity/signing-key.ts'
import { isHost } from './host-option.ts'
import { type ClusterTerms, policyOf } from './new-genesis.ts'
import { firstCertificate } from './node-folder.ts'
import { type NodePlan, planProblem } from './plan.ts'

const FORMAT = 'baton-member/1'
/** Several times what the largest cluster needs. */
export const MEMBER_FILE_BYTES = 256 * 1024

const nodeSchema = z.strictObject({
  node: id.nodeId,
  site: id.siteId,
  /** For other nodes. Clients use the next port. */
  address: id.address.refine(isPeerAddress, 'host:port, with a port up to 65534'),
  priority: z.int().min(0).max(1_000),
  key: id.publicKey,
})

const declaredSchema = z.strictObject({
  format: z.literal(FORMAT),
  network: id.networkId,
  cluster: id.clusterId,
  createdAt: z.iso.datetime({ precision: 3 }),
  ownerKey: id.publicKey,
  arbiter: z.enum(['edge', 'majority']),
  policy: clusterPolicySchema,
  /** The first is the founder. */
  nodes: z.array(nodeSchema).max(LIMITS.nodesPerCluster),
})

const memberSchema = declaredSchema.extend({
  /** Of the nodes, in their order. */
  certificates: z.array(id.jws).max(LIMITS.nodesPerCluster),
  signature: id.jws,
})

export type Declared = z.infer<typeof declaredSchema>
/** Its signatures are verified. */
export type MemberFile = z.infer<typeof memberSchema>

export interface MemberPlan extends ClusterTerms {
  readonly network: string
  readonly cluster: string
  readonly arbiter: Declared['arbiter']
  readonly nodes: readonly (NodePlan & { readonly address: string; readonly key: PublicKey })[]
}

/** Checks the plan before the first signature. @throws BatonError BAD_REQUEST, SIGNER_FAILED */
export async function signMemberFile(plan: MemberPlan, owner: SigningKey, now: number): Promise<MemberFile> {
  const declared = declare(plan, owner.publicKey, now)
  const { network, cluster } = declared
  const sign: SignBytes = (message) => signWith(owner, message)
  const certificates = await Promise.all(
    declared.nodes.map((node) =>
      signStatementWith('certificate', firstCertificate({ network, cluster, ...node }, now), sign),
    ),
  )
  const content = { ...declared, certificates }
  const signature = await signStatementWith('memberFile', { network, cluster, hash: memberHash(content) }, sign)
  return { ...content, signature }
}

function declare(plan: MemberPlan, ownerKey: PublicKey, now: number): Declared {
  const { network, cluster, arbiter, nodes } = plan
  const refused = (why: string) => new BatonError('BAD_REQUEST', why, { remedy: 'see `baton member create --help`' })
  const misnamed = planProblem(network, [plan])
  if (misnamed !== null) throw refused(misnamed)
  const [createdAt, policy] = [new Date(now).toISOString(), policyOf(nodes.length, plan)]
  const read = declaredSchema.safeParse({
    format: FORMAT,
    network,
    cluster,
    createdAt,
    ownerKey,
    arbiter,
    policy,
    nodes,
  })
  if (!read.success) throw refused(explainIssues(read.error))
  const problem = membersProblem([read.data])
  if (problem !== null) throw refused(problem)
  return read.data
}

/** Of all but the signature. */
export function memberHash(member: Omit<MemberFile, 'signature'>): Hash {
  const { signature: _, ...content } = member as MemberFile
  return sha256(encodeCanonical(content))
}

/** @throws BatonError CONFIG_UNREADABLE, STATEMENT_INVALID, BAD_REQUEST for a private key */
export async function readMemberFile(file: string): Promise<MemberFile> {
  const text = readPublicFile(file, MEMBER_FILE_BYTES)
  const value = jsonIn(text)
  if (value === null) throw unusable(file, 'is not a member file, or it is cut off')
  return verifiedMember(file, value)
}

/** @param name of the file, for errors @throws BatonError STATEMENT_INVALID */
export async function verifiedMember(name: string, value: unknown): Promise<MemberFile> {
  const format = (value as { readonly format?: unknown } | null)?.format
  if (typeof format !== 'string' || !/^baton-member\/\d{1,4}$/.test(format))
    throw unusable(name, 'is not a member file')
  if (format !== FORMAT)
    throw unusable(name, `has the format ${format}`, 'use the version of Baton that has written it')
  const read = memberSchema.safeParse(value)
  if (!read.success) throw unusable(name, `was changed or is damaged: ${printable(explainIssues(read.error))}`)
  const member = read.data
  const { network, cluster, ownerKey, signature } = member
  const signed = await verifyStatement('memberFile', signature, [ownerKey])
  if (!signed.ok || !isDeepStrictEqual(signed.payload, { network, cluster, hash: memberHash(member) })) {
    throw unusable(name, `was changed after the owner of ${cluster} signed it, or is not signed by its owner key`)
  }
  const problem = membersProblem([member]) ?? (await certificatesProblem(member))
  if (problem !== null) throw unusable(name, `cannot be used: ${problem}`)
  return member
}

async function certificatesProblem({ network, cluster, ownerKey, nodes, certificates }: MemberFile) {
  for (const [at, { node, site, key }] of nodes.entries()) {
    const read = await verifyStatement('certificate', certificates[at] ?? '', [ownerKey])
    const fits = read.ok && isDeepStrictEqual(read.payload, { ...read.payload, network, cluster, node, site, key })
    if (!fits) return `it has no certificate for ${node}`
  }
  return null
}

/** Why these members cannot be in one network; null if they can. */
export function membersProblem(members: readonly Declared[], authorityKeys: readonly PublicKey[] = []): string | null {
  const nodes = members.flatMap(({ cluster, nodes }) =>
    nodes.map((each) => ({ ...each, of: `${cluster}/${each.node}` })),
  )
  const keys = [
    ...authorityKeys.map((key) => [key, 'the control plane'] as const),
    ...members.map(({ cluster, ownerKey }) => [ownerKey, `the owner of ${cluster}`] as const),
    ...nodes.map(({ key, of }) => [key, of] as const),
  ]
  return (
    shared(
      'name',
      nodes.map(({ node, of }) => [node, of]),
    ) ??
    planProblem(members[0]!.network, members) ??
    shared('key', keys) ??
    shared(
      'address',
      nodes.flatMap(({ address, of }) => portsOf(address).map((port) => [port, of] as const)),
    ) ??
    members.map(policyProblem).find((problem) => problem !== null) ??
    null
  )
}

function policyProblem({ cluster, policy, nodes }: Declared): string | null {
  const standbys = nodes.length - 1
  const problem =
    policy.durability === 'required' && policy.syncReplicas > standbys
      ? `durability is required, and syncReplicas is ${policy.syncReplicas}, but only ${standbys} nodes can be standbys`
      : timingProblem(policy)
  return problem === null ? null : `the policy of ${cluster}: ${problem}`
}

function shared(what: string, held: readonly (readonly [value: string, holder: string])[]): string | null {
  const holders = new Map<string, string>()
  for (const [value, holder] of held) {
    const first = holders.get(value)
    if (first !== undefined) return `${first} and ${holder} have the same ${what}, ${value}`
    holders.set(value, holder)
  }
  return null
}

/** Both ports of a node, each in one spelling. */
function portsOf(address: string): readonly string[] {
  const host = new URL(`http://${address}`).hostname.replace(/\.$/, '')
  const { port } = parseAddress(address)!
  return [`${host}:${port}`, `${host}:${port + 1}`]
}

function isPeerAddress(text: string): boolean {
  const address = parseAddress(text)
  return address !== null && address.port < 65_535 && isHost(address.host) && URL.canParse(`http://${text}`)
}

/** The name of an unknown field is another party's text, and must not control the terminal. */
export function printable(text: string): string {
  return text.replace(/[^ -~]/g, '?')
}

function unusable(
  name: string,
  why: string,
  remedy = 'ask the member for its file, as `baton member create` wrote it',
) {
  return new BatonError('STATEMENT_INVALID', `${name} ${why}`, { remedy })
}
