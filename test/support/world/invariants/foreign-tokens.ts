/**
 * NW1: what a cluster knows about other clusters' tokens survives its own switches. Later masters know every token that
 * the cluster has acted under.
 */

import { type ClusterId, compareTokens, formatToken, type LogIndex, type Token } from '@baton/shared/base/ids'
import type { NodeState } from '@baton/shared/core/node/state'
import type { HeldClaim, Host } from '../host.ts'
import { isVoid, type Scene } from './scene.ts'

interface Learned {
  readonly index: LogIndex
  readonly cluster: ClusterId
  readonly token: Token
}

export class ForeignTokens {
  readonly #scene: Scene
  /** What a master has learned, and where its log ended at that time. Once that position is held, the cluster knows it. */
  readonly #learned = new Map<Host, Learned[]>()
  /** cluster → the known token of each other cluster, and the own token under which it became known. */
  readonly #known = new Map<ClusterId, Map<ClusterId, { readonly token: Token; readonly by: Token }>>()

  constructor(scene: Scene) {
    this.#scene = scene
  }

  stepped(host: Host, before: NodeState, state: NodeState): void {
    const { role, last, token: by } = state.guard
    if (role.kind !== 'leading') {
      this.#learned.delete(host)
      return
    }
    if (state.peers.masterships === before.peers.masterships) return
    for (const [cluster, { generation, epoch }] of state.peers.masterships) {
      if (cluster === host.cluster || state.peers.masterships.get(cluster) === before.peers.masterships.get(cluster))
        continue
      const learned = { index: last.index, cluster, token: { generation, epoch } }
      // Nothing was written for it, and everything written is held.
      if (before.guard.last.index === last.index && role.held >= last.index) {
        this.#knows(host.cluster, learned, by)
        continue
      }
      const all = this.#learned.get(host)
      if (all === undefined) this.#learned.set(host, [learned])
      else all.push(learned)
    }
  }

  /** What the previous process had learned but not held is lost. */
  began(host: Host): void {
    this.#learned.delete(host)
  }

  /** Everything that this master has written up to `index` is held. The token is that of the claim, because the node may have a newer one by now. */
  held(host: Host, { index, token: by }: HeldClaim): void {
    const learned = this.#learned.get(host)
    if (learned === undefined) return
    for (const each of learned) {
      if (each.index <= index) this.#knows(host.cluster, each, by)
    }
    const left = learned.filter((each) => each.index > index)
    if (left.length === 0) this.#learned.delete(host)
    else this.#learned.set(host, left)
  }

  /** An act signed under `own` leaves now. The node may already follow a higher token. */
  signed(host: Host, own: Token): void {
    for (const [cluster, { token, by }] of this.#known.get(host.cluster) ?? []) {
      // An older master that does not know of its successor may know less. A recovering one does not have the log.
      if (compareTokens(own, by) < 0 || isVoid(this.#scene, host.cluster, by)) continue
      const knows = host.state.peers.masterships.get(cluster)
      if (knows !== undefined && compareTokens(knows, token) >= 0) continue
      const what = `${host.node} acts without knowing token ${formatToken(token)} of ${cluster}, which its cluster knew`
      this.#scene.breach('NW1 foreign tokens survive a switch', what)
    }
  }

  #knows(own: ClusterId, { cluster, token }: Learned, by: Token): void {
    const known = this.#known.get(own) ?? new Map<ClusterId, { token: Token; by: Token }>()
    const before = known.get(cluster)
    if (before === undefined || compareTokens(token, before.token) > 0) known.set(cluster, { token, by })
    this.#known.set(own, known)
  }

  /** After a recovering grant the log may be lost. */
  lost(cluster: ClusterId): void {
    this.#known.delete(cluster)
  }
}
