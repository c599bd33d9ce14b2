/**
 * What one process knows of the members, and what it does about it. Every decision is that of `core/membership`; this class is the IO around it, as
 * `daemon/membership` is. The proofs are the real ones of the chain, but their signatures are not verified.
 */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { ClusterId, Jws } from '@baton/shared/base/ids'
import type { Result } from '@baton/shared/base/result'
import { storedChangeProofs } from '@baton/shared/core/chain/proofs/change-proof'
import { areEnoughSigners, continuationProofAt, type TokenOf } from '@baton/shared/core/chain/proofs/continuation-proof'
import { Departures } from '@baton/shared/core/membership/departures'
import { ChangeOffers, type HeldLines, linesForDirectory } from '@baton/shared/core/membership/exchange'
import {
  type KnownMembers,
  knownAtFounding,
  type ProvenContinuation,
  stoppingContinuations,
  whyOutvoted,
  withContinuation,
  withList,
  withProof,
} from '@baton/shared/core/membership/known-members'
import { type LinkObjection, linkObjection } from '@baton/shared/core/membership/links'
import type { NodeSend } from '@baton/shared/core/node/io'
import { whyForeign } from '@baton/shared/core/node/log/given-up-chain'
import { isGivenUp, tipHeight } from '@baton/shared/core/node/state'
import { type MemberList, memberIn, newestSet } from '@baton/shared/formats/members/member-list'
import type { NodeCertificate } from '@baton/shared/formats/statements/types'
import { changeNotice, peekChangeNotice, provenChange } from '@baton/shared/trust/change-notice'
import {
  continuationNotice,
  isContinuationNotice,
  peekContinuationNotice,
} from '@baton/shared/trust/continuation-notice'
import type { Host } from './host.ts'
import { keyOf, openCredential } from './statements.ts'

/** The proofs on the disk of a node or of the directory, and the members that follow from them. */
export class StoredProofs implements HeldLines {
  known: KnownMembers

  constructor(founders: MemberList, lines: readonly Jws[] = []) {
    this.known = knownAtFounding(founders)
    this.take(lines)
  }

  changes(): readonly Jws[] {
    return this.known.proofs.map(({ line }) => line)
  }

  continuations(): readonly Jws[] {
    return this.known.continued.map(({ line }) => line)
  }

  /** All proofs, each after those that verify it. */
  lines(): readonly Jws[] {
    return linesForDirectory(this.known, 0)
  }

  /** Revocations and policies reach the nodes by their faults. */
  all(): readonly Jws[] {
    return []
  }

  /** True when the lines prove something new. */
  take(lines: readonly Jws[]): boolean {
    const before = this.known
    for (const line of lines) {
      if (isContinuationNotice(line))
        this.offer({ line, continuation: read(peekContinuationNotice(line, tokenOf)).payload })
      else this.known = withProof(sha256, this.known, provenChange(read(peekChangeNotice(line)), tokenOf))
    }
    return this.known !== before
  }

  /** A continuation whose signatures are valid. */
  offer(proven: ProvenContinuation): void {
    const { continuation } = proven
    const isSigned = areEnoughSigners(this.known.longest, continuation.height, continuation.signers)
    if (isSigned && whyOutvoted(this.known, continuation) === null) this.known = withContinuation(this.known, proven)
  }
}

export class NodeMembers {
  readonly proofs: StoredProofs
  readonly offers: ChangeOffers<object>
  readonly #host: Host
  readonly #departures: Departures
  /** Continuations that `whyForeign` has refused so far. */
  readonly heldBack = new Set<Jws>()

  constructor(host: Host, founders: MemberList) {
    const proofs = new StoredProofs(founders, host.proofs)
    this.proofs = proofs
    this.offers = new ChangeOffers(proofs)
    this.#host = host
    proofs.known = withList(proofs.known, host.state.chain.members)
    this.#departures = new Departures({
      cluster: host.cluster,
      trust: {
        get members() {
          return proofs.known.longest
        },
      },
      tip: () => tipHeight(host.state),
      now: () => host.clock.now(),
    })
  }

  get members(): MemberList {
    return this.proofs.known.longest
  }

  /** Only then can this node verify a certificate of that cluster. */
  knows(cluster: ClusterId): boolean {
    return memberIn(newestSet(this.members), cluster) !== null
  }

  objection({ cluster, node }: Host): LinkObjection | null {
    const { state, revoked } = this.#host
    const known = {
      members: this.members,
      departures: this.#departures,
      masters: state.peers.masterships,
      revocations: { of: () => (revoked.has(node) ? { reason: 'simulated' } : null) },
      clusterNodes: new Map(),
    }
    return linkObjection(known, { cluster, node, key: keyOf(node) } as NodeCertificate)
  }

  /** True when the chain has brought a further change. */
  executed(height: number): boolean {
    const { proofs } = this
    const before = proofs.known
    if (!isGivenUp(this.#host.state)) proofs.known = withList(before, this.#host.state.chain.members)
    this.#departures.notice(height)
    return proofs.known !== before
  }

  /** Those in the node's own chain that it has not taken yet. */
  proofsInChain(): readonly Jws[] {
    const { state, store } = this.#host
    const known = this.proofs.changes().length
    return known >= state.chain.members.changes.length || isGivenUp(state)
      ? []
      : [...storedChangeProofs(store, known)].map(changeNotice)
  }

  /** The continuation that this executed block proves, if any. */
  continuationIn(executed: Extract<NodeSend, { kind: 'executed' }>): readonly Jws[] {
    const { state, store } = this.#host
    const proof = continuationProofAt({ hash: sha256, reader: store, tokenOf }, state.chain.members, executed)
    return proof === null ? [] : [continuationNotice(proof)]
  }

  /** For lines from another process. */
  withoutForeign(lines: readonly Jws[]): readonly Jws[] {
    const { state, store, cluster } = this.#host
    return lines.filter((line) => {
      if (!isContinuationNotice(line)) return true
      this.heldBack.delete(line)
      if (whyForeign(state, store, cluster, read(peekContinuationNotice(line, tokenOf)).payload) === null) return true
      this.heldBack.add(line)
      return false
    })
  }

  /** True when the lines prove something new. */
  take(lines: readonly Jws[]): boolean {
    if (!this.proofs.take(lines)) return false
    this.#host.proofs = this.proofs.lines()
    this.#departures.notice()
    this.tellContinuations()
    return true
  }

  tellContinuations(): void {
    const { known } = this.proofs
    if (known.continued.length > 0) this.#host.feed({ kind: 'continued', continuations: stoppingContinuations(known) })
  }
}

const tokenOf: TokenOf = (credential) => {
  const { cluster, generation, epoch, recovering } = openCredential(credential)!.mastership
  return { cluster, generation, epoch, recovering }
}

function read<Value>(result: Result<Value>): Value {
  if (!result.ok) throw new Error(result.why)
  return result.value
}
