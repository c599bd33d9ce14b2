/** MB43: when the links with a former member end. */

import type { ClusterId } from '../../base/ids.ts'
import { CHANGE_DELAY, type MemberList, newestSet } from '../../formats/members/member-list.ts'
import { formerMember, whyFormer } from './standing.ts'

export interface DeparturesPorts {
  /** The cluster of this node. */
  readonly cluster: ClusterId
  /** A live view of the longest known list. */
  readonly trust: { readonly members: MemberList }
  readonly tip: () => number
  readonly now: () => number
}

/** In this time, slower nodes get what they lack. */
const FAREWELL_MS = 5_000

export class Departures {
  readonly #ports: DeparturesPorts
  readonly #linkedUntil = new Map<ClusterId, number>()
  /** Members that have refused this node as one of a former member. */
  readonly #dismissers = new Set<ClusterId>()

  constructor(ports: DeparturesPorts) {
    this.#ports = ports
    for (const { cluster } of this.#former()) this.#linkedUntil.set(cluster, Number.NEGATIVE_INFINITY)
  }

  /** Call it when the list has changed, and with the height of each executed block. */
  notice(executed?: number): void {
    for (const { cluster, since } of this.#former()) {
      const begins = !this.#linkedUntil.has(cluster) || executed === since - 1 || executed === since
      if (begins) this.#linkedUntil.set(cluster, this.#ports.now() + FAREWELL_MS)
    }
  }

  /** That member needs nothing more from this one. */
  dismissedBy(cluster: ClusterId): void {
    if (formerMember(this.#ports.trust, this.#ports.cluster) !== null) this.#dismissers.add(cluster)
  }

  /** Why this cluster has no part in the network any more, or null. */
  whyGone(cluster: ClusterId): string | null {
    const { trust, tip, now } = this.#ports
    const former = formerMember(trust, cluster)
    if (former === null || tip() === former.since - CHANGE_DELAY) return null
    return now() < (this.#linkedUntil.get(cluster) ?? Number.POSITIVE_INFINITY) ? null : whyFormer(trust, cluster)
  }

  /** Why this node has no links with this cluster, or null. The nodes of a former member keep their links with each other. */
  whyNoLinks(cluster: ClusterId): string | null {
    const own = this.#ports.cluster
    // Until the next height is decided, the last block may be at one end of this link only.
    const why = (one: ClusterId) => (this.#endsAtTip(one) && !this.#dismissers.has(cluster) ? null : this.whyGone(one))
    return cluster === own ? null : (why(cluster) ?? why(own))
  }

  #endsAtTip(cluster: ClusterId): boolean {
    const former = formerMember(this.#ports.trust, cluster)
    return former !== null && former.since === this.#ports.tip() + 1
  }

  #former() {
    return newestSet(this.#ports.trust.members).everyone.filter(({ standing }) => standing === 'former')
  }
}
