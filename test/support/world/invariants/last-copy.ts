/**
 * RT6: a node drops a block only if it knows of a lasting copy. This judge keeps its own record for one process, from the disks and archives of
 * the peers. Only the setting is an exception.
 */
import type { NodeId } from '@baton/shared/base/ids'
import type { Heights } from '@baton/shared/core/chain/retention/copies'

export interface LastCopyTerms {
  /** `lastCopy = "drop"`. */
  readonly mayDropLastCopy: boolean
  readonly rememberMs: number
}

export class LastCopy {
  readonly #terms: LastCopyTerms
  readonly #peers = new Map<NodeId, { readonly lasting: readonly Heights[]; lostAt: number | null }>()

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

  /** The first of these dropped blocks that had to stay, or null. */
  wronglyDropped({ from, to }: Heights, now: number): number | null {
    if (this.#terms.mayDropLastCopy) return null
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
