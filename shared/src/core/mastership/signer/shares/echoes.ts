/**
 * SH3: a master that lies could have one content signed with one holder, and another content with another holder. So before a holder gives its part,
 * it shows the entry to the other holders, and waits for those that it hears.
 */

import type { Instant, NodeId } from '../../../../base/ids.ts'
import type { ShareMessageOf, Vouched } from '../../../../formats/share-messages.ts'
import type { SharePorts } from './ports.ts'
import { rulesOut, type ShareRecord } from './record.ts'

/** A node that has just started does not know yet whom it hears. */
const LINKS_OPEN_MS = 3_000
/**
 * In units of `patience`. Each holder gets `always` for every answer, and more from a reserve that fills again slowly. So an honest one may stall now and
 * then, and a liar cannot hold up every signature for long.
 */
const WAIT = { always: 0.2, reserve: 2, refillMs: 60_000 } as const

interface Round {
  readonly id: number
  readonly vouched: Vouched
  readonly at: Instant
  readonly open: Set<NodeId>
  done: ((objection: string | null) => void) | null
}

export class Echoes {
  readonly #ports: SharePorts
  readonly #record: ShareRecord
  readonly #startedAt: Instant
  /** When the reserve of each holder is full again. */
  readonly #fullAt = new Map<NodeId, number>()
  #round: Round | null = null

  constructor(ports: SharePorts, record: ShareRecord) {
    this.#ports = ports
    this.#record = record
    this.#startedAt = ports.now()
  }

  /** Replaces the round before, whose `done` is then never called. */
  ask(others: readonly NodeId[], vouched: Vouched, done: (objection: string | null) => void): void {
    const id = (this.#round?.id ?? 0) + 1
    this.#round = { id, vouched, at: this.#ports.now(), open: new Set(others), done }
    for (const node of others) this.#ports.send(node, { k: 'echo', id, vouched })
    this.look()
  }

  linkOpened(node: NodeId): void {
    const round = this.#round
    if (round?.done && round.open.has(node)) this.#ports.send(node, { k: 'echo', id: round.id, vouched: round.vouched })
  }

  onEcho(from: NodeId, { id, vouched }: ShareMessageOf<'echo'>): void {
    this.#record.hear(from, vouched)
    this.#ports.send(from, { k: 'echoed', id, last: this.#record.last(vouched.entry.chain) })
  }

  onEchoed(from: NodeId, { id, last }: ShareMessageOf<'echoed'>): void {
    const round = this.#round
    if (round?.id !== id || !round.open.delete(from)) return
    if (round.done !== null) this.#charge(from, round.at)
    if (last !== null && rulesOut(last.entry, round.vouched.entry) && this.#record.isProven(from, last)) {
      this.#record.hear(from, last)
      this.#end(round, `${from} has agreed to something else at height ${last.entry.height}`)
    }
    this.look()
  }

  /** Call it often while a round is open. */
  look(): void {
    const { hears, blame } = this.#ports
    const round = this.#round
    if (!round?.done) return
    if (this.waitsFor([...round.open], round.at)) return
    for (const node of [...round.open].filter(hears)) {
      this.#charge(node, round.at)
      blame(node, 'it runs, and does not say in time what it has agreed to')
    }
    this.#end(round, null)
  }

  /** Whether one of these holders may still answer what it was asked at that time. */
  waitsFor(nodes: readonly NodeId[], since: Instant): boolean {
    const { hears, now } = this.#ports
    if (now() - this.#startedAt < LINKS_OPEN_MS) return nodes.length > 0
    return nodes.some((node) => hears(node) && this.#overdraft(since) < this.#reserve(node))
  }

  /** The share of the reserve that a wait has taken. */
  #overdraft(since: Instant): number {
    const { now, patienceMs } = this.#ports
    return ((now() - since) / patienceMs() - WAIT.always) / WAIT.reserve
  }

  /** The share that is left. */
  #reserve(node: NodeId): number {
    return 1 - Math.max(0, (this.#fullAt.get(node) ?? 0) - this.#ports.now()) / WAIT.refillMs
  }

  #charge(node: NodeId, since: Instant): void {
    const left = Math.max(0, this.#reserve(node) - Math.max(0, this.#overdraft(since)))
    this.#fullAt.set(node, this.#ports.now() + (1 - left) * WAIT.refillMs)
  }

  #end(round: Round, objection: string | null): void {
    const { done } = round
    round.done = null
    done?.(objection)
  }
}
