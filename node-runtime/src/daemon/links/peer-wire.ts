/** Sends messages to peers as frames, each in the protocol version of its link (PV2) and in its lane (FL1). */

import type { NodeId } from '@baton/shared/base/ids'
import type { GuardState } from '@baton/shared/core/mastership/guard/state'
import type { NodeInput } from '@baton/shared/core/node/io'
import { trafficOf } from '@baton/shared/core/node/peers/traffic'
import type { PeerMessage } from '@baton/shared/formats/peer-messages'
import { encodePeerAs } from '@baton/shared/wire/peer-codec'
import type { PeerLinks } from '@baton/shared/wire/peer-links'
import type { Metrics } from '../../platform/metrics/metrics.ts'
import { GatheredAppends } from './gathered-appends.ts'

export class PeerWire {
  readonly #links: () => Pick<PeerLinks, 'send' | 'protocolOf'>
  readonly #metrics: Pick<Metrics, 'add'>
  readonly #guard: () => GuardState
  readonly #enqueue: (input: NodeInput) => void
  readonly #gathered: GatheredAppends
  /** The newest result for each follower. It leaves with the next message, a heartbeat at the latest, and so wakes nobody. */
  readonly #results = new Map<NodeId, PeerMessage>()
  /** The last message and its frames by version: a message to several peers is encoded once. */
  #encoded: { readonly message: PeerMessage; readonly frames: Map<number, Uint8Array | null> } | null = null

  constructor(
    links: () => Pick<PeerLinks, 'send' | 'protocolOf'>,
    metrics: Pick<Metrics, 'add'>,
    guard: () => GuardState,
    enqueue: (input: NodeInput) => void,
  ) {
    this.#links = links
    this.#metrics = metrics
    this.#guard = guard
    this.#enqueue = enqueue
    this.#gathered = new GatheredAppends(guard, (to, message) => this.#sendNow(to, message))
  }

  /** False when there is no open link, or when its version does not have this message. */
  send(to: NodeId, message: PeerMessage): boolean {
    if (this.#links().protocolOf(to) === null) return false
    if (message.t === 'append' && this.#gathered.keep(to, message)) return true
    if (message.t === 'executed') {
      this.#results.set(to, message)
      return true
    }
    const result = this.#results.get(to)
    this.#results.delete(to)
    this.#gathered.flush(to)
    if (result !== undefined) this.#sendNow(to, result)
    return this.#sendNow(to, message)
  }

  /** What was meant for one link must not leave on the next. */
  linkClosed(to: NodeId): void {
    this.#gathered.drop(to)
    this.#results.delete(to)
  }

  #sendNow(to: NodeId, message: PeerMessage): boolean {
    const links = this.#links()
    const version = links.protocolOf(to)
    const frame = version === null ? null : this.#frame(version, message)
    if (frame === null || !links.send(to, frame, trafficOf(this.#guard(), to, message, this.#enqueue))) return false
    this.#metrics.add('baton_peer_sent_bytes_total', frame.length)
    return true
  }

  #frame(version: number, message: PeerMessage): Uint8Array | null {
    if (this.#encoded?.message !== message) this.#encoded = { message, frames: new Map() }
    const { frames } = this.#encoded
    const known = frames.get(version)
    if (known !== undefined) return known
    const frame = encodePeerAs(version, message)
    frames.set(version, frame)
    return frame
  }
}
