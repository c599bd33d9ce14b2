/**
 * What one process knows of the members, and what it does about it. Every decision is that of `core/membership`; this class is the IO around it, as
 * `daemon/membership` is. The proofs are the real ones of the chain, but their signatures are not verified.
 */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { ClusterId, Jws } from '@baton/shared/base/ids'
import { storedChangeProofs } from '@baton/shared/core/chain/proofs/change-proof'
import { Departures } from '@baton/shared/core/membership/departures'
import { ChangeOffers, type HeldLines } from '@baton/shared/core/membership/exchange'
import {
  hasProof,
  type KnownMembers,
  knownAtFounding,
  withList,
  withProof,
} from '@baton/shared/core/membership/known-members'
import { type LinkObjection, linkObjection } from '@baton/shared/core/membership/links'
import { tipHeight } from '@baton/shared/core/node/state'
import type { ExecutedChange } from '@baton/shared/formats/members/change'
import { type MemberList, memberIn, newestSet } from '@baton/shared/formats/members/member-list'
import type { NodeCertificate } from '@baton/shared/formats/statements/types'
import { changeNotice, peekChangeNotice } from '@baton/shared/trust/change-notice'
import type { Host } from './host.ts'
import { keyOf } from './statements.ts'

/** The proofs on the disk of a node or of the directory, and the members that follow from them. */
export class StoredProofs implements HeldLines {
  known: KnownMembers
  readonly #proofs: Jws[] = []

  constructor(founders: MemberList, lines: readonly Jws[] = []) {
    this.known = knownAtFounding(founders)
    this.take(lines)
  }

  changes(): readonly Jws[] {
    return this.#proofs
  }

  /** Revocations and policies reach the nodes by their faults. */
  all(): readonly Jws[] {
    return []
  }

  /** True when the lines prove a further change. */
  take(lines: readonly Jws[]): boolean {
    const before = this.known
    for (const line of lines) {
      const executed = readChange(line)
      if (hasProof(this.known, executed)) continue
      const known = withProof(sha256, this.known, executed)
      if (known !== this.known) this.#proofs.push(line)
      this.known = known
    }
    return this.known !== before
  }
}

export class NodeMembers {
  readonly proofs: StoredProofs
  readonly offers: ChangeOffers<object>
  readonly #host: Host
  readonly #departures: Departures

  constructor(host: Host, founders: MemberList) {
    const proofs = new StoredProofs(founders, host.proofs)
    this.proofs = proofs
    this.offers = new ChangeOffers(proofs)
    this.#host = host
    host.proofs = proofs.changes()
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
    proofs.known = withList(before, this.#host.state.chain.members)
    this.#departures.notice(height)
    return proofs.known !== before
  }

  /** Those in the node's own chain that it has not taken yet. */
  proofsInChain(): readonly Jws[] {
    const { state, store } = this.#host
    const known = this.proofs.changes().length
    return known >= state.chain.members.changes.length ? [] : [...storedChangeProofs(store, known)].map(changeNotice)
  }

  /** True when the lines prove a further change. */
  take(lines: readonly Jws[]): boolean {
    const isNew = this.proofs.take(lines)
    if (isNew) this.#departures.notice()
    return isNew
  }
}

function readChange(line: Jws): ExecutedChange {
  const read = peekChangeNotice(line)
  if (!read.ok) throw new Error(read.why)
  return read.value.payload
}
