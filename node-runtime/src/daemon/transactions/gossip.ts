/** Sends clients' transactions to the other masters. The first one leaves at once. Those that follow within a moment share a frame. */
import type { SignedTransaction } from '@baton/shared/core/ledger/types'
import type { NodeId } from '@baton/shared/ids'
import { LIMITS } from '@baton/shared/limits'
import type { PeerMessage } from '@baton/shared/protocol/peer'

const GATHER_MS = 3

export class Gossip {
  readonly #masters: () => readonly NodeId[]
  readonly #send: (to: readonly NodeId[], message: PeerMessage) => void
  #gathered: Uint8Array[] = []
  #bytes = 0
  #timer: NodeJS.Timeout | null = null

  constructor(masters: () => readonly NodeId[], send: (to: readonly NodeId[], message: PeerMessage) => void) {
    this.#masters = masters
    this.#send = send
  }

  spread(signed: SignedTransaction): void {
    this.#gathered.push(signed.bytes)
    this.#bytes += signed.bytes.length
    const isFull = this.#gathered.length >= LIMITS.blockTransactions || this.#bytes >= LIMITS.appendBytes / 4
    if (isFull || this.#timer === null) this.#flush()
  }

  /** A new master has missed what was spread before, and proposes nothing while it has no transaction. So it gets the oldest ones that wait. */
  offer(master: NodeId, waiting: Iterable<SignedTransaction>): void {
    if (!this.#masters().includes(master)) return
    const transactions: Uint8Array[] = []
    let size = 0
    for (const { bytes } of waiting) {
      transactions.push(bytes)
      size += bytes.length
      if (size >= LIMITS.offeredBytes) break
    }
    if (size > 0) this.#send([master], { t: 'transactions', transactions })
  }

  stop(): void {
    if (this.#timer !== null) clearTimeout(this.#timer)
    this.#timer = null
  }

  #flush(): void {
    this.stop()
    const transactions = this.#gathered
    this.#gathered = []
    this.#bytes = 0
    if (transactions.length === 0) return
    this.#send(this.#masters(), { t: 'transactions', transactions })
    this.#timer = setTimeout(() => this.#flush(), GATHER_MS)
  }
}
