/** Decides which links are with other arbiter nodes (MJ1), by the names in genesis and the newest keys that the owner has announced. */

import type { ClusterId, NodeId, PublicKey } from '@baton/shared/base/ids'
import type { Log } from '@baton/shared/base/log'
import { presentKey } from '@baton/shared/trust/arbiter-keys'
import type { Trust } from '@baton/shared/trust/authority-keys'
import type { LinkedPeer } from '@baton/shared/wire/peer-links'

export interface ArbiterLinksPorts {
  readonly cluster: ClusterId
  readonly own: { readonly node: NodeId; readonly key: PublicKey }
  readonly trust: Trust
  /** Called when a link with an arbiter node has opened or closed. */
  readonly changed: (node: NodeId, up: boolean) => void
  readonly log: Log
}

export class ArbiterLinks {
  readonly #ports: ArbiterLinksPorts
  /** Links with nodes of this cluster, and which of these nodes count as arbiter nodes. */
  readonly #open = new Map<NodeId, LinkedPeer>()
  readonly #linked = new Set<NodeId>()

  constructor(ports: ArbiterLinksPorts) {
    this.#ports = ports
  }

  has(node: NodeId): boolean {
    return this.#linked.has(node)
  }

  opened(peer: LinkedPeer): void {
    const { node, cluster } = peer
    if (cluster !== this.#ports.cluster) return
    this.#open.set(node, peer)
    if (!this.#counts(peer)) {
      this.#drop(node)
    } else {
      this.#linked.add(node)
      this.#ports.changed(node, true)
    }
  }

  closed(node: NodeId): void {
    this.#open.delete(node)
    this.#drop(node)
  }

  /**
   * The owner may have given an arbiter node another key. A process with the old key stops counting before any message of one with the new key is
   * handled. So this node sends its state to at most one of the two, and at most one can vote.
   */
  keysChanged(): void {
    for (const peer of this.#open.values()) {
      if (!this.#counts(peer)) this.#drop(peer.node)
      else if (!this.#linked.has(peer.node)) this.opened(peer)
    }
  }

  /** The owner has replaced the key of this process, so it may not work with the other arbiter nodes. */
  get isReplaced(): boolean {
    const { node, key } = this.#ports.own
    return this.presentKey(node) !== key
  }

  /** Undefined when it is not an arbiter node. */
  presentKey(node: NodeId): PublicKey | undefined {
    return presentKey(this.#ports.trust, this.#ports.cluster, node)
  }

  #counts({ node, certificate }: LinkedPeer): boolean {
    return !this.isReplaced && this.presentKey(node) === certificate.key
  }

  #drop(node: NodeId): void {
    if (this.#linked.delete(node)) this.#ports.changed(node, false)
  }
}
