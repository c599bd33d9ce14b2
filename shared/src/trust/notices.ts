/**
 * Notices: owner-signed statements that are valid for all parties and never expire (ID1, ID8). The directory, the
 * authorities and all nodes store them. Each verifies them up to the owner's key, so it does not matter who delivers
 * them.
 */

import { unreachable } from '../base/assert.ts'
import type { ClusterId, NodeId, PublicKey, UnixMs } from '../base/ids.ts'
import { isoDate } from '../base/iso-date.ts'
import { LIMITS } from '../base/limits.ts'
import { type Failure, failure, type Result, success } from '../base/result.ts'
import { whyFormer, whyUnknown } from '../core/membership/standing.ts'
import type { GenesisCluster } from '../formats/genesis/genesis.ts'
import { clusterOf } from '../formats/genesis/schema.ts'
import {
  type ArbiterKey,
  type AuthorityKeys,
  type JoinToken,
  type NodeCertificate,
  type OwnerRotation,
  type PolicyChange,
  type Revocation,
  STATEMENT_TYPES,
} from '../formats/statements/types.ts'
import { arbiterKeyProblem } from './arbiter-keys.ts'
import { knownKeys, type Trust, votersFor, whyOutdated } from './authority-keys.ts'
import { verifyBound, whyForeign } from './binding.ts'
import { expiryInId } from './dated-id.ts'
import { endOfOwnerKey, rotationProblem } from './owner-keys.ts'
import { policyChangeProblem, whyOvertaken } from './policy-changes.ts'
import { peekStatement, typeOf, verifyStatement } from './statements.ts'

export type Notice =
  | { readonly kind: 'revocation'; readonly payload: Revocation }
  | { readonly kind: 'authorityKeys'; readonly payload: AuthorityKeys }
  | { readonly kind: 'memberKey'; readonly payload: ArbiterKey }
  | { readonly kind: 'policy'; readonly payload: PolicyChange }
  /** Countersigned by the authority. */
  | { readonly kind: 'ownerRotation'; readonly payload: OwnerRotation }

/** Reads a notice WITHOUT verifying it: for notices on this process's own disk, which were verified before. */
export function peekNotice(jws: string): Result<Notice> {
  switch (typeOf(jws)) {
    case STATEMENT_TYPES.authorityKeys: {
      const read = peekStatement('authorityKeys', jws)
      return read.ok ? success({ kind: 'authorityKeys', payload: read.payload }) : read
    }
    case STATEMENT_TYPES.memberKey: {
      const read = peekStatement('memberKey', jws)
      return read.ok ? success({ kind: 'memberKey', payload: read.payload }) : read
    }
    case STATEMENT_TYPES.policy: {
      const read = peekStatement('policy', jws)
      return read.ok ? success({ kind: 'policy', payload: read.payload }) : read
    }
    case STATEMENT_TYPES.recordedRotation: {
      const outer = peekStatement('recordedRotation', jws)
      const read = outer.ok ? peekStatement('ownerRotation', outer.payload.rotation) : outer
      return read.ok ? success({ kind: 'ownerRotation', payload: read.payload }) : read
    }
    case STATEMENT_TYPES.ownerRotation:
      return invalid(
        'a rotation of an owner key is valid only once the authority has recorded it: send it to the control plane first',
      )
    default: {
      const read = peekStatement('revocation', jws)
      return read.ok ? success({ kind: 'revocation', payload: read.payload }) : read
    }
  }
}

/**
 * Verifies that an owner key of the named cluster has signed the notice. Fails with `STATEMENT_INVALID`; never throws.
 * @param now refuses notices that cannot be signed any more: see `whyLate`. Use it for notices from an untrusted sender.
 * Null for a sender that checked this when the notice was new: a node that was offline must not miss it.
 */
export async function verifyNotice(trust: Trust, jws: string, now: UnixMs | null = null): Promise<Result<Notice>> {
  if (jws.length > LIMITS.noticeCharacters) return invalid('the notice is too long')
  const read = peekNotice(jws)
  if (!read.ok) return read
  const { payload } = read.value
  if (payload.network !== trust.network) {
    return invalid(`the notice is for network ${payload.network}, not ${trust.network}`)
  }
  const cluster = clusterOf(trust, payload.cluster)
  if (cluster === null) return invalid(whyUnknown(payload.cluster))
  if (read.value.kind === 'ownerRotation') return verifyRotation(trust, jws, read.value)
  const verified = await verifyBound(trust, read.value.kind, jws, cluster.ownerKeys)
  if (!verified.ok) return verified
  const problem = contentProblem(trust, cluster, read.value)
  if (problem !== null) return invalid(problem)
  if (read.value.kind === 'authorityKeys' && !votersFor(trust, read.value.payload).includes(payload.cluster)) {
    return invalid(
      `${payload.cluster} is not known to vote after change ${read.value.payload.members ?? 0} of the members`,
    )
  }
  const late = now === null ? null : whyLate(trust, read.value, verified.signer, now)
  return late === null ? read : invalid(late)
}

/** Why a notice that may once have been valid cannot be a new one, or null (ID1, MB43, MB44). */
function whyLate(trust: Trust, { kind, payload }: Notice, signer: PublicKey, now: UnixMs): string | null {
  const end = endOfOwnerKey(trust, payload.cluster, signer)
  if (end !== null && now >= end) {
    return `the owner key that signed the notice was replaced and was valid only until ${isoDate(end)}`
  }
  if (kind === 'policy' && (payload.frees ?? 0) > now) return 'it frees the places of tokens that have not expired yet'
  return whyFormer(trust, payload.cluster) ?? (kind === 'authorityKeys' ? whyOutdated(trust, payload) : null)
}

/**
 * Why a verified notice that an owner hands in now would undo another one, or be void beside it; null if not. Call it without a pause before the notice
 * is stored: verification yields, so two notices with one number can both pass it.
 */
export function conflictOf(trust: Trust, { kind, payload }: Notice): Failure | null {
  const why =
    kind === 'policy'
      ? whyOvertaken(trust, clusterOf(trust, payload.cluster)!, payload)
      : kind === 'memberKey'
        ? arbiterKeyProblem(trust, payload)
        : kind === 'ownerRotation'
          ? rotationProblem(trust, payload)
          : null
  return why === null ? null : failure('STALE_VERSION', `another change came first, and this one is not made: ${why}`)
}

function contentProblem(trust: Trust, cluster: GenesisCluster, { kind, payload }: Notice): string | null {
  if (kind === 'memberKey') return arbiterKeyProblem(trust, payload)
  return kind === 'policy' ? policyChangeProblem(trust, cluster, payload) : null
}

async function verifyRotation(
  trust: Trust,
  jws: string,
  notice: Extract<Notice, { kind: 'ownerRotation' }>,
): Promise<Result<Notice>> {
  const { payload } = notice
  const recorded = await verifyStatement('recordedRotation', jws, knownKeys(trust))
  if (!recorded.ok) return invalid(`the authority has not recorded the rotation: ${recorded.why}`)
  const { network, cluster, rotation } = recorded.payload
  if (network !== payload.network || cluster !== payload.cluster)
    return invalid('the authority recorded the rotation for another cluster')
  const signed = await verifyStatement('ownerRotation', rotation, [payload.from])
  if (!signed.ok) return invalid(`the old key has not signed the rotation: ${signed.why}`)
  const problem = whyForeign(trust, 'ownerRotation', rotation) ?? rotationProblem(trust, payload)
  return problem === null ? success(notice) : invalid(problem)
}

function invalid(why: string): Failure {
  return failure('STATEMENT_INVALID', why)
}

/** The known revocations. An owner can revoke only what belongs to its cluster. */
export class Revocations {
  readonly #keys = new Map<string, Revocation>()
  readonly #names = new Set<string>()
  readonly #tokens = new Map<string, Revocation>()
  readonly #operators = new Map<string, Revocation>()
  readonly #freed = new Map<ClusterId, number>()

  /** `revocation` must be verified. Repeats and any order are fine. */
  add(revocation: Revocation): void {
    const { subject, cluster } = revocation
    switch (subject.kind) {
      case 'node':
        this.#keys.set(`${cluster} ${subject.key}`, revocation)
        this.#names.add(`${cluster} ${subject.node}`)
        break
      case 'token':
        this.#tokens.set(`${cluster} ${subject.token}`, revocation)
        break
      case 'operator':
        this.#operators.set(`${cluster} ${subject.operator}`, revocation)
        break
      default:
        unreachable(subject)
    }
  }

  /** ID8: tokens whose revocations may be gone count as revoked, so that a clock that goes back revives none. */
  free({ cluster, frees }: PolicyChange): void {
    this.#freed.set(cluster, Math.max(frees ?? 0, this.#freed.get(cluster) ?? 0))
  }

  /** The revocation of this certificate's key or of its join token; null when there is none. */
  of({ cluster, key, token }: Pick<NodeCertificate, 'cluster' | 'key' | 'token'>): Revocation | null {
    const known = this.#keys.get(`${cluster} ${key}`)
    if (known !== undefined || token === undefined) return known ?? null
    const read = peekStatement('joinToken', token)
    return read.ok ? this.ofToken({ cluster, id: read.payload.id }) : null
  }

  /** Whether a key of a node with this name is revoked. The node may have another key by now. */
  names(cluster: ClusterId, node: NodeId): boolean {
    return this.#names.has(`${cluster} ${node}`)
  }

  ofToken({ cluster, id }: Pick<JoinToken, 'cluster' | 'id'>): Revocation | null {
    return this.#tokens.get(`${cluster} ${id}`) ?? null
  }

  /** The revocation of an operator token that an owner of this cluster has issued (ID7). */
  ofOperator({ cluster, id }: { readonly cluster: ClusterId; readonly id: string }): Pick<Revocation, 'reason'> | null {
    const isFreed = expiryInId(id) <= (this.#freed.get(cluster) ?? -1)
    return this.#operators.get(`${cluster} ${id}`) ?? (isFreed ? { reason: 'it has expired' } : null)
  }
}
