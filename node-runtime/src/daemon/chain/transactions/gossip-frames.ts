/** FL2: puts gossip into frames, and keeps it for a moment while a link has no room. `gossip.ts` decides who gets what. */

import type { NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { SignedTransaction } from '@baton/shared/core/chain/types'
import type { PeerMessage } from '@baton/shared/formats/peer-messages'
import type { Mempool } from './mempool.ts'

/** A frame ends after the transaction that reaches this many bytes. A link without room is looked at again after this time. */
const FRAME_BYTES = 16 * 1024
const ROOM_MS = 10

export interface FramePorts {
  /** The masters of the other voters. */
  readonly masters: () => readonly NodeId[]
  readonly mempool: Pick<Mempool, 'get' | 'isProposed'>
  readonly send: (to: NodeId, message: PeerMessage) => void
  readonly hasRoom: (to: NodeId) => boolean
}

export interface Gossiped {
  readonly signed: SignedTransaction
  /** The masters that have it, or for whose link it waits. */
  readonly sentTo: Set<NodeId>
}

interface Waiting extends Gossiped {
  readonly since: number
}

export class GossipFrames {
  readonly #ports: FramePorts
  readonly #backlogs = new Map<NodeId, readonly Waiting[]>()
  #timer: NodeJS.Timeout | undefined

  constructor(ports: FramePorts) {
    this.#ports = ports
  }

  /** Leaves out what the master has been sent. */
  send(master: NodeId, transactions: readonly Gossiped[]): void {
    const unsent = transactions.filter(({ sentTo }) => !sentTo.has(master))
    for (const { sentTo } of unsent) sentTo.add(master)
    const backlog = this.#backlogs.get(master)
    const since = performance.now()
    const left = backlog === undefined ? this.#write(master, unsent) : unsent
    this.#keep(master, [...(backlog ?? []), ...left.map(({ signed, sentTo }) => ({ signed, sentTo, since }))])
  }

  forget(master: NodeId): void {
    this.#backlogs.delete(master)
  }

  stop(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
    this.#backlogs.clear()
  }

  /** Returns what has found no room. */
  #write<One extends Gossiped>(master: NodeId, transactions: readonly One[]): readonly One[] {
    const { send, hasRoom } = this.#ports
    let next = 0
    while (next < transactions.length && hasRoom(master)) {
      const frame: Uint8Array[] = []
      for (let size = 0; size < FRAME_BYTES && next < transactions.length; next++) {
        frame.push(transactions[next]!.signed.bytes)
        size += frame.at(-1)!.length
      }
      send(master, { t: 'transactions', transactions: frame })
    }
    return transactions.slice(next)
  }

  #keep(master: NodeId, backlog: Waiting[]): void {
    if (backlog.length === 0) return
    for (const { sentTo } of backlog.splice(LIMITS.blockTransactions)) sentTo.delete(master)
    this.#backlogs.set(master, backlog)
    this.#timer ??= setTimeout(() => this.#sendBacklogs(), ROOM_MS)
  }

  #sendBacklogs(): void {
    const { masters, mempool } = this.#ports
    const backlogs = [...this.#backlogs].filter(([master]) => masters().includes(master))
    const oldest = performance.now() - LIMITS.gossipWaitMs
    this.#timer = undefined
    this.#backlogs.clear()
    for (const [master, backlog] of backlogs) {
      const waiting = backlog.filter(({ signed: { id }, sentTo, since }) => {
        const waits = since > oldest && mempool.get(id) !== undefined && !mempool.isProposed(id)
        if (!waits) sentTo.delete(master)
        return waits
      })
      this.#keep(master, [...this.#write(master, waiting)])
    }
  }
}
