/**
 * SH1 to SH4: a holder is a node with one share of the validator's key. As a follower it gives partial signatures to
 * the master, and as master it collects them.
 */

import { unreachable } from '../../../../base/assert.ts'
import type { NodeId } from '../../../../base/ids.ts'
import type { ShareMessage } from '../../../../formats/share-messages.ts'
import { Collector } from './collector.ts'
import { Echoes } from './echoes.ts'
import { Giver } from './giver.ts'
import type { SharePorts } from './ports.ts'
import { ShareRecord } from './record.ts'

/** How often the daemon must call `Holder.broadcastOffers`. */
export const HOLDER_OFFER_MS = 1_000
/** How often the daemon must call `Holder.poll`. */
export const HOLDER_POLL_MS = 50

export class Holder {
  readonly collector: Collector
  readonly #ports: SharePorts
  readonly #record: ShareRecord
  readonly #echoes: Echoes
  readonly #giver: Giver

  /** @param chain the chain id of this node's engine; null if it is unknown */
  constructor(ports: SharePorts, chain: string | null) {
    this.#ports = ports
    this.#record = new ShareRecord(ports, chain)
    this.#echoes = new Echoes(ports, this.#record)
    this.#giver = new Giver(ports, this.#record, this.#echoes)
    this.collector = new Collector(ports, this.#record, this.#echoes)
  }

  /** Reacts to a change of master, and to timeouts. */
  poll(): void {
    this.#giver.followMaster()
    this.#echoes.checkReplies()
    this.collector.advance()
  }

  /** Sends an offer to every other holder. */
  broadcastOffers(): void {
    for (const node of this.#others()) this.#giver.offer(node)
  }

  linkOpened(node: NodeId): void {
    if (!this.#others().has(node)) return
    this.#giver.linkOpened(node)
    this.#echoes.linkOpened(node)
  }

  onMessage(from: NodeId, message: ShareMessage): void {
    if (!this.#others().has(from)) return
    this.#giver.followMaster()
    switch (message.k) {
      case 'offer':
        this.#record.onOffer(from, message)
        this.collector.onOffer(from, message)
        return
      case 'ask':
        this.#giver.onAsk(from, message)
        return
      case 'parts':
        this.collector.onParts(from, message)
        return
      case 'refusal':
        this.collector.onRefusal(from, message)
        return
      case 'echo':
        this.#echoes.onEcho(from, message)
        return
      case 'echoed':
        this.#echoes.onEchoed(from, message)
        return
      default:
        unreachable(message)
    }
  }

  #others(): ReadonlySet<NodeId> {
    const { shares, self } = this.#ports
    return new Set(shares().flatMap(({ holders }) => holders.filter((node) => node !== self)))
  }
}
