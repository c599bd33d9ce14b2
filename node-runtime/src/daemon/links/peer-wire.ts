/** Sends messages to peers as frames, each in the protocol version of its link (PV2) and in its lane (FL1). */

import type { NodeId } from '@baton/shared/base/ids'
import type { GuardState } from '@baton/shared/core/mastership/guard/state'
import type { NodeInput } from '@baton/shared/core/node/io'
import type { NamedBlocks } from '@baton/shared/core/node/peers/named-blocks'
import { Outgoing } from '@baton/shared/core/node/peers/outgoing'
import { trafficOf } from '@baton/shared/core/node/peers/traffic'
import type { PeerMessage } from '@baton/shared/formats/peer-messages'
import { encodePeerAs } from '@baton/shared/wire/peer-codec'
import type { PeerLinks } from '@baton/shared/wire/peer-links'
import type { Metrics } from '../../platform/metrics/metrics.ts'

export class PeerWire {
  readonly #links: () => Pick<PeerLinks, 'send' | 'protocolOf'>
  readonly #metrics: Pick<Metrics, 'add'>
  readonly #guard: () => GuardState
  readonly #enqueue: (input: NodeInput) => void
  readonly #outgoing: Outgoing
  /** The last message and its frames by version: a message to several peers is encoded once. */
  #encoded: { readonly message: PeerMessage; readonly frames: Map<number, Uint8Array | null> } | null = null

  constructor(
    links: () => Pick<PeerLinks, 'send' | 'protocolOf'>,
    metrics: Pick<Metrics, 'add'>,
    guard: () => GuardState,
    enqueue: (input: NodeInput) => void,
    named?: Pick<NamedBlocks, 'outgoing'>,
  ) {
    this.#links = links
    this.#metrics = metrics
    this.#guard = guard
    this.#enqueue = enqueue
    this.#outgoing = new Outgoing({
      guard,
      sendNow: (to, message) => this.#sendNow(to, named?.outgoing(to, message) ?? message),
      after(ms, run) {
        const timer = setTimeout(run, ms).unref()
        return () => clearTimeout(timer)
      },
    })
  }

  /** False when there is no open link, or when its version does not have this message. */
  send(to: NodeId, message: PeerMessage): boolean {
    return this.#links().protocolOf(to) !== null && this.#outgoing.send(to, message)
  }

  linkClosed(to: NodeId): void {
    this.#outgoing.linkClosed(to)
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
