/**
 * Verifies who a node is, starting at genesis: owner → certificate, or owner → join token → certificate; for a renewed
 * certificate also the signatures of the node and the authority. Works offline and without a clock (ID1–ID3, ID8).
 */

import type { Jws, PublicKey, UnixMs } from '../base/ids.ts'
import { isoDate } from '../base/iso-date.ts'
import { LIMITS } from '../base/limits.ts'
import { type Failure, failure, type Result, success } from '../base/result.ts'
import { whyUnknown } from '../core/membership/standing.ts'
import type { GenesisCluster } from '../formats/genesis/genesis.ts'
import { clusterOf } from '../formats/genesis/schema.ts'
import { type JoinToken, type NodeCertificate, type Renewal, STATEMENT_TYPES } from '../formats/statements/types.ts'
import { knownKeys, type Trust } from './authority-keys.ts'
import { verifyBound, whyForeign } from './binding.ts'
import { endOfOwnerKey } from './owner-keys.ts'
import { peekStatement, typeOf, verifySigned, verifyStatement } from './statements.ts'

export interface CertificateChain {
  /** With the effective expiry: that of the renewal if there is one, and never later than the end of the owner's key. */
  readonly certificate: NodeCertificate
  /** As the owner or the token signed it. Renewals refer to this text. */
  readonly base: Jws
  readonly token: JoinToken | null
  /** The expiry before any renewal. */
  readonly firstExpiresAt: UnixMs
  /** The latest end of a renewal; null when renewals are not allowed. */
  readonly renewUntil: UnixMs | null
  /** When the owner key that signed the chain ends, because it was replaced (ID1); null when it was not. */
  readonly ownerKeyEnds: UnixMs | null
}

/**
 * Verifies a certificate, renewed or not, up to an owner key of the cluster it names. Fails with `TOKEN_INVALID` when the
 * join token is at fault, otherwise with `CERTIFICATE_INVALID`. Does not check the expiry: see `certificateExpired`.
 */
export async function verifyChain(trust: Trust, jws: string): Promise<Result<CertificateChain>> {
  const chain = await verifyWhole(trust, jws)
  return chain.ok ? success(endingWithItsOwnerKey(chain.value)) : chain
}

/** ID1, ID8: the end of a replaced owner key acts like an expiry. It affects joining, sessions and grants, never votes. */
function endingWithItsOwnerKey(chain: CertificateChain): CertificateChain {
  const { certificate, renewUntil, ownerKeyEnds: end } = chain
  if (end === null) return chain
  const expiresAt = Math.min(certificate.expiresAt, end) as UnixMs
  return {
    ...chain,
    certificate: { ...certificate, expiresAt },
    renewUntil: renewUntil === null ? null : (Math.min(renewUntil, end) as UnixMs),
  }
}

async function verifyWhole(trust: Trust, jws: string): Promise<Result<CertificateChain>> {
  if (typeOf(jws) !== STATEMENT_TYPES.renewedCertificate) return verifyBase(trust, jws)
  const countersigned = await verifyStatement('renewedCertificate', jws, knownKeys(trust))
  if (!countersigned.ok) return invalid(`the authority has not countersigned the renewal: ${countersigned.why}`)
  const renewal = peekStatement('renewal', countersigned.payload.renewal)
  if (!renewal.ok) return invalid(renewal.why)
  const base = await verifyBase(trust, renewal.payload.certificate)
  if (!base.ok) return base
  const { certificate } = base.value
  const signed = await verifyStatement('renewal', countersigned.payload.renewal, [certificate.key])
  if (!signed.ok) return invalid(`the node has not signed its renewal: ${signed.why}`)
  for (const said of [countersigned.payload, signed.payload]) {
    if (
      said.network !== certificate.network ||
      said.cluster !== certificate.cluster ||
      said.node !== certificate.node
    ) {
      return invalid(
        `the renewal is for ${said.cluster}/${said.node}, not for ${certificate.cluster}/${certificate.node}`,
      )
    }
  }
  const problem = renewalProblem(base.value, signed.payload)
  if (problem !== null) return invalid(problem)
  return success({ ...base.value, certificate: { ...certificate, expiresAt: signed.payload.expiresAt } })
}

/** `verifyChain` for callers that need only the certificate. */
export async function verifyCertificate(trust: Trust, jws: string): Promise<Result<NodeCertificate>> {
  const chain = await verifyChain(trust, jws)
  return chain.ok ? success(chain.value.certificate) : chain
}

/**
 * ID12: verifies the `base` of a chain for a client that knows only the keys of an owner. A renewal would need the authority's keys, which may have
 * changed, so `expiresAt` is the latest date to which the owner allows one.
 */
export async function verifyByOwner(ownerKeys: readonly PublicKey[], base: string): Promise<Result<NodeCertificate>> {
  const read = peeked('certificate', base)
  if (!read.ok) return read
  const certificate = read.value
  const token =
    certificate.token === undefined ? null : await verifyStatement('joinToken', certificate.token, ownerKeys)
  if (token?.ok === false) return invalid(token.why)
  const problem = token && delegationProblem(token.payload, certificate)
  if (problem !== null) return invalid(problem)
  const verified = await verifyStatement('certificate', base, token === null ? ownerKeys : [token.payload.key])
  if (!verified.ok) return invalid(verified.why)
  const { renewUntil = 0 } = token?.payload ?? certificate
  return success({ ...certificate, expiresAt: Math.max(certificate.expiresAt, renewUntil) as UnixMs })
}

/** Reads a certificate, renewed or not, WITHOUT verifying it: for logs, and to find the keys to verify it with. */
export function peekCertificate(jws: string): Result<NodeCertificate> {
  if (typeOf(jws) !== STATEMENT_TYPES.renewedCertificate) return peeked('certificate', jws)
  const outer = peekStatement('renewedCertificate', jws)
  if (!outer.ok) return invalid(outer.why)
  const renewal = peekStatement('renewal', outer.payload.renewal)
  if (!renewal.ok) return invalid(renewal.why)
  const base = peeked('certificate', renewal.payload.certificate)
  return base.ok ? success({ ...base.value, expiresAt: renewal.payload.expiresAt }) : base
}

/** The certificate as the owner or a join token has signed it, also inside a renewal. Nothing is verified. */
export function baseOf(jws: Jws): Jws {
  const outer = peekStatement('renewedCertificate', jws)
  const renewal = outer.ok ? peekStatement('renewal', outer.payload.renewal) : outer
  return renewal.ok ? renewal.payload.certificate : jws
}

/** ID8: why this renewal exceeds what the owner allows, or null. */
export function renewalProblem({ certificate, renewUntil }: CertificateChain, renewal: Renewal): string | null {
  if (renewUntil === null) return 'the owner does not allow renewals'
  if (renewal.expiresAt > renewUntil)
    return `the renewal ends after ${isoDate(renewUntil)}, the latest date that the owner allows`
  if (renewal.expiresAt <= certificate.expiresAt) return 'the renewal does not end later than the certificate'
  if (renewal.expiresAt - renewal.issuedAt > LIMITS.certificateMs)
    return `the renewal lasts longer than ${LIMITS.certificateMs / 86_400_000} days`
  return null
}

/** ID8: affects joining, sessions and grants, never votes. */
export function certificateExpired(certificate: NodeCertificate, now: UnixMs): boolean {
  return now >= certificate.expiresAt
}

async function verifyBase(trust: Trust, jws: string): Promise<Result<CertificateChain>> {
  const read = peeked('certificate', jws)
  if (!read.ok) return read
  const { network, cluster: name, token, renewUntil } = read.value
  if (network !== trust.network) return invalid(`the certificate is for network ${network}, not ${trust.network}`)
  const cluster = clusterOf(trust, name)
  if (cluster === null) return invalid(whyUnknown(name))
  if (token !== undefined) return verifyDelegated(trust, cluster, jws as Jws, read.value, token)
  const verified = await verifyBound(trust, 'certificate', jws, cluster.ownerKeys)
  if (!verified.ok) return invalid(verified.why)
  const { payload, signer } = verified
  const firstExpiresAt = payload.expiresAt
  return success({
    certificate: payload,
    base: jws as Jws,
    token: null,
    firstExpiresAt,
    renewUntil: renewUntil ?? null,
    ownerKeyEnds: endOfOwnerKey(trust, name, signer),
  })
}

/** ID3: owner → token → node. */
async function verifyDelegated(
  trust: Trust,
  cluster: GenesisCluster,
  jws: Jws,
  certificate: NodeCertificate,
  tokenJws: Jws,
): Promise<Result<CertificateChain>> {
  const token = await verifySigned('joinToken', tokenJws, cluster.ownerKeys)
  if (!token.ok)
    return failure('TOKEN_INVALID', `the owner of ${cluster.cluster} has not signed the join token: ${token.why}`)
  const problem = whyForeign(trust, 'joinToken', tokenJws) ?? delegationProblem(token.payload, certificate)
  if (problem !== null) return failure('TOKEN_INVALID', problem)
  const verified = await verifyStatement('certificate', jws, [token.payload.key])
  if (!verified.ok) return invalid(`the key of the join token has not signed the certificate: ${verified.why}`)
  const { renewUntil } = token.payload
  const firstExpiresAt = certificate.expiresAt
  return success({
    certificate,
    base: jws,
    token: token.payload,
    firstExpiresAt,
    renewUntil: renewUntil ?? null,
    ownerKeyEnds: endOfOwnerKey(trust, cluster.cluster, token.signer),
  })
}

/** Why a token cannot issue this certificate, or null. Only an owner sets `renewUntil`. */
function delegationProblem(token: JoinToken, certificate: NodeCertificate): string | null {
  const { network, cluster, node, site, issuedAt, expiresAt, renewUntil } = certificate
  if (token.network !== network || token.cluster !== cluster) {
    return `the join token is for ${token.network}/${token.cluster}, the certificate for ${network}/${cluster}`
  }
  if (token.site !== undefined && token.site !== site) return `the join token is for site ${token.site}, not ${site}`
  if (token.node !== undefined && token.node !== node) return `the join token is for node ${token.node}, not ${node}`
  if (issuedAt < token.issuedAt || issuedAt >= token.expiresAt) {
    return `the join token was valid from ${isoDate(token.issuedAt)} to ${isoDate(token.expiresAt)}, not at ${isoDate(issuedAt)}`
  }
  if (renewUntil !== undefined) return 'a join token cannot allow renewals'
  if (expiresAt - issuedAt > LIMITS.certificateMs)
    return `the certificate lasts longer than the ${LIMITS.certificateMs / 86_400_000} days that a join token can give`
  return null
}

function peeked(kind: 'certificate', jws: string): Result<NodeCertificate> {
  const read = peekStatement(kind, jws)
  return read.ok ? success(read.payload) : invalid(read.why)
}

function invalid(why: string): Failure {
  return failure('CERTIFICATE_INVALID', why)
}
