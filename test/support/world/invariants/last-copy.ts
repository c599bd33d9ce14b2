/**
 * RT6: a node drops a block only if it knows of a lasting copy. This judge keeps its own record for one process, from the disks and archives of
 * the peers. It allows the exceptions of docs/retention.md and no others: the setting, a short disk, and the end of the grace.
 */
import type { NodeId } from '@baton/shared/base/ids'
import type { Heights } from '@baton/shared/core/chain/retention/copies'

export interface LastCopyTerms {
  /** `lastCopy = "drop"`. */
  readonly mayDropLastCopy: boolean
  readonly rememberMs: number
  readonly graceMs: number
}

export class LastCopy {
  readonly #terms: LastCopyTerms
  readonly #peers = new Map<NodeId, { readonly lasting: readonly Heights[]; lostAt: number | null }>()
  /** Since when the oldest block has had no copy, and whether the disk was short in that time. Null while it has one. */
  #alone: { readonly since: number; wasShort: boolean } | null = null
  #isDiskShort = false

  constructor(terms: LastCopyTerms) {
    this.#terms = terms
  }

  /** @param lasting the blocks that the peer keeps for good, has archived, or will archive */
  linked(peer: NodeId, lasting: readonly Heights[]): void {
    this.#peers.set(peer, { lasting, lostAt: null })
  }

  unlinked(peer: NodeId, now: number): void {
    const known = this.#peers.get(peer)
    if (known !== undefined) known.lostAt ??= now
  }

  /** Call this whenever the node decides whether it may drop. */
  observe(oldest: number, isDiskShort: boolean, now: number): void {
    this.#isDiskShort = isDiskShort
    if (this.#hasCopy(oldest, now)) this.#alone = null
    else this.#alone ??= { since: now, wasShort: false }
    if (this.#alone !== null) this.#alone.wasShort ||= isDiskShort
  }

  /** The first of these dropped blocks that had to stay, or null. */
  wronglyDropped({ from, to }: Heights, now: number): number | null {
    const { mayDropLastCopy, graceMs } = this.#terms
    const isGraceOver = this.#alone !== null && (this.#alone.wasShort || now - this.#alone.since >= graceMs)
    if (mayDropLastCopy || this.#isDiskShort || isGraceOver) return null
    for (let height: number = from; height <= to; height++) if (!this.#hasCopy(height, now)) return height
    return null
  }

  #hasCopy(height: number, now: number): boolean {
    return [...this.#peers.values()].some(
      ({ lasting, lostAt }) =>
        now - (lostAt ?? now) <= this.#terms.rememberMs &&
        lasting.some(({ from, to }) => from <= height && height <= to),
    )
  }
}
