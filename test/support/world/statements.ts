/** Statements and signatures of the world are keyed hashes. Only the world holds the keys, so nothing can be forged by accident. */

import { toBase64Url, toUtf8 } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { ClusterId, Credential, Jws, NodeId, PublicKey } from '@baton/shared/base/ids'
import { failure, success } from '@baton/shared/base/result'
import type { GrantAtBallot } from '@baton/shared/core/mastership/arbiter/types'
import type { RegisteredNode } from '@baton/shared/core/mastership/registry/types'
import type { Answers, StatementCheck } from '@baton/shared/core/node/inbox/checks'
import type { VerifiedGrant } from '@baton/shared/core/node/io'
import type { Offer, RegistryRecord, SignedOffer } from '@baton/shared/formats/registry-memory'
import type { KnownSyncSet } from '@baton/shared/formats/statements/recorded-sync-set'
import type { Grant, Mastership, RecordedSyncSet, Reshape, Resignation } from '@baton/shared/formats/statements/types'
import { signersProblem } from '@baton/shared/trust/majority-grant'
import type { Host } from './host.ts'

const keys = new Map<NodeId, PublicKey>()

export function keyOf(node: NodeId): PublicKey {
  const known = keys.get(node)
  if (known !== undefined) return known
  const key = toBase64Url(Buffer.from(sha256(toUtf8(`key of ${node}`)), 'hex')) as PublicKey
  keys.set(node, key)
  return key
}

function jws(kind: string, payload: unknown, signer: string): Jws {
  const head = toBase64Url(toUtf8(kind))
  const body = toBase64Url(toUtf8(JSON.stringify(payload)))
  return `${head}.${body}.${toBase64Url(Buffer.from(sha256(toUtf8(`${signer}~${head}.${body}`)), 'hex'))}` as Jws
}

const certificates = new Map<string, Jws>()

export function certificateOf(cluster: ClusterId, node: NodeId): Jws {
  const name = `${cluster} ${node}`
  const known = certificates.get(name)
  if (known !== undefined) return known
  const certificate = jws('certificate', { cluster, node }, `owner of ${cluster}`)
  certificates.set(name, certificate)
  return certificate
}

export function credentialOf(grant: Grant): Credential {
  return { grant: jws('grant', grant, 'authority'), certificate: certificateOf(grant.cluster, grant.node) }
}

const opened = new Map<Jws, { readonly certificate: Jws; readonly grant: VerifiedGrant | null }>()

/** Null when the world has not made this credential. */
export function openCredential(credential: Credential): VerifiedGrant | null {
  const known = opened.get(credential.grant)
  if (known?.certificate === credential.certificate) return known.grant
  const grant = open(credential)
  opened.set(credential.grant, { certificate: credential.certificate, grant })
  return grant
}

/** The signature of an arbiter node (MJ1). */
export function signVote(node: NodeId, { grant, ballot }: GrantAtBallot): string {
  return sha256(toUtf8(`${node} signs ${JSON.stringify([grant, ballot])}`))
}

/** Stands for genesis: says which nodes are the arbiter of their cluster. */
function charterOf(cluster: ClusterId, nodes: readonly NodeId[]): string {
  return sha256(toUtf8(`genesis names for ${cluster}: ${nodes.join(' ')}`))
}

interface Proof extends GrantAtBallot {
  readonly signatures: readonly (readonly [NodeId, string])[]
  /** Named as in genesis. The name is in the text of the grant, and so in the event hashes of the corpus. */
  readonly members: readonly NodeId[]
  readonly charter: string
}

/** Combines the signatures of arbiter nodes under one ballot into one text that anyone can verify. */
export function proveGrant(
  cluster: ClusterId,
  nodes: readonly NodeId[],
  signed: GrantAtBallot,
  signatures: ReadonlyMap<NodeId, string>,
): Jws {
  const charter = charterOf(cluster, nodes)
  return jws('majority', { ...signed, signatures: [...signatures], members: nodes, charter } satisfies Proof, 'nobody')
}

function isProven({ grant, ballot, signatures, members: nodes, charter }: Proof): boolean {
  const signers = signatures.map(([node]) => node)
  return (
    charterOf(grant.cluster, nodes) === charter &&
    signersProblem(nodes, signers) === null &&
    signatures.every(([node, signature]) => signVote(node, { grant, ballot }) === signature)
  )
}

function open(credential: Credential): VerifiedGrant | null {
  const said = payloadIn<Grant | Proof>(credential.grant)
  if ('charter' in said) {
    const { cluster, node } = said.grant
    if (!isProven(said) || credential.certificate !== certificateOf(cluster, node)) return null
    return verifiedGrant(said.grant, credential)
  }
  const grant = said
  const same = credentialOf(grant)
  if (same.grant !== credential.grant || same.certificate !== credential.certificate) return null
  return verifiedGrant(grant, credential)
}

function verifiedGrant(grant: Grant, credential: Credential): VerifiedGrant {
  const { cluster, generation, epoch, node, recovering } = grant
  const mastership: Mastership = { cluster, generation, epoch, node, key: keyOf(node), recovering, credential }
  return { mastership, grant }
}

export function signReshape(reshape: Reshape): Jws {
  return jws('reshape', reshape, reshape.node)
}

export function signOffer(offer: Offer): SignedOffer {
  return { offer, statement: jws('offer', offer, 'authority') }
}

export function signRecord(record: RegistryRecord): Jws {
  return jws('record', record, 'authority')
}

/** Undefined when the authority has not signed this statement. */
export function openRecord(statement: Jws | undefined): RegistryRecord | undefined {
  const record = statement && payloadIn<RegistryRecord>(statement)
  return record && signRecord(record) === statement ? record : undefined
}

const words = new Map<Jws, KnownSyncSet>()

/** Signed by the authority. It is opened right away, since every node will open it. */
export function signSyncSet(recorded: RecordedSyncSet): Jws {
  const statement = jws('syncSet', recorded, 'authority')
  if (!words.has(statement)) words.set(statement, { recorded, statement, reshape: reshapeIn(recorded) })
  return statement
}

/** Undefined when the world has not signed this statement. */
export function openSyncSet(statement: Jws): KnownSyncSet | undefined {
  return words.get(statement)
}

function reshapeIn({ reshape: statement }: RecordedSyncSet): KnownSyncSet['reshape'] {
  if (statement === null) return null
  const reshape = payloadIn<Reshape>(statement)
  if (signReshape(reshape) !== statement) throw new Error('a reshape without a valid signature was recorded')
  return { reshape, statement }
}

export function signResignation(resignation: Resignation): Jws {
  return `r.${toBase64Url(toUtf8(JSON.stringify(resignation)))}.s` as Jws
}

/** The authority signs sync sets, and nodes sign the other statements. */
export function openStatement({ type, statement, keys }: StatementCheck): Answers['statement'] {
  const wrong = failure('STATEMENT_INVALID', `the ${type} has a wrong signature`)
  if (type === 'syncSet') return words.has(statement) ? success(words.get(statement)!.recorded) : wrong
  const payload = payloadIn<Reshape & Resignation>(statement)
  const signed = type === 'reshape' ? signReshape(payload) : signResignation(payload)
  return signed === statement && keys.includes(keyOf(payload.node)) ? success(payload) : wrong
}

export function payloadIn<Payload>(statement: Jws): Payload {
  return JSON.parse(Buffer.from(statement.split('.')[1] ?? '', 'base64url').toString()) as Payload
}

export function openResignation(jws: Jws): Resignation | null {
  try {
    return payloadIn<Resignation>(jws)
  } catch {
    return null
  }
}

/** The registration of a node: what its owner has certified and what the node says itself. */
export function registrationOf(host: Pick<Host, 'node' | 'cluster' | 'site' | 'priority'>): RegisteredNode {
  return {
    node: host.node,
    site: host.site,
    certificate: certificateOf(host.cluster, host.node),
    peerAddress: host.node,
    apiAddress: host.node,
    priority: host.priority,
    noFailover: false,
    key: keyOf(host.node),
    expiresAt: Number.MAX_SAFE_INTEGER as never,
  }
}
