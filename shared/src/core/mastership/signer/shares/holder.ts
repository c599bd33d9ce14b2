/** SH: one node that holds a share of its validator's key. It gives parts to a master, and collects them as master. */

import { unreachable } from '../../../../base/assert.ts'
import type { NodeId } from '../../../../base/ids.ts'
import type { ShareMessage } from '../../../../formats/share-messages.ts'
import { Collector } from './collector.ts'
import { Echoes } from './echoes.ts'
import { Giver } from './giver.ts'
import type { SharePorts } from './ports.ts'
import { ShareRecord } from './record.ts'

/** How often the owner calls `tell`, and `look`. */
export const HOLDER_TELL_MS = 1_000
export const HOLDER_LOOK_MS = 50

export class Holder {
  readonly collector: Collector
  readonly #ports: SharePorts
  readonly #record: ShareRecord
  readonly #echoes: Echoes
  readonly #giver: Giver

  /** @param chain of this node's engine, if it is known */
  constructor(ports: SharePorts, chain: string | null) {
    this.#ports = ports
    this.#record = new ShareRecord(ports, chain)
    this.#echoes = new Echoes(ports, this.#record)
    this.#giver = new Giver(ports, this.#record, this.#echoes)
    this.collector = new Collector(ports, this.#record, this.#echoes)
  }

  look(): void {
    this.#giver.look()
    this.#echoes.look()
    this.collector.look()
  }

  tell(): void {
    this.#record.ceiling()
    for (const node of this.#others()) this.#giver.offer(node)
  }

  linkOpened(node: NodeId): void {
    if (!this.#others().has(node)) return
    this.#giver.linkOpened(node)
    this.#echoes.linkOpened(node)
  }

  take(from: NodeId, message: ShareMessage): void {
    if (!this.#others().has(from)) return
    this.#giver.look()
    switch (message.k) {
      case 'offer':
        this.#record.hearOffer(from, message)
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
