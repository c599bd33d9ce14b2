/** What the last blocks of the chain say about this validator. Every node reads them, so that a switch leaves no gap. */
import type { ChainReport } from '@baton/shared/formats/engine-report'
import { commitAt, evidenceAt, type Misconduct } from './rpc.ts'

/** Blocks that are counted, and that a node reads at most after a pause. */
const BLOCKS_KEPT = 100

export class RecentBlocks {
  readonly #url: string
  readonly #address: string
  readonly #found: (misconduct: Misconduct, isOwn: boolean) => void
  /** Whether each block has the vote of the validator, oldest first. */
  readonly #voted = new Map<number, boolean>()
  #height = 0
  #evidence = 0
  #accusedAt: number | null = null

  constructor(url: string, address: string, found: (misconduct: Misconduct, isOwn: boolean) => void) {
    this.#url = url
    this.#address = address
    this.#found = found
  }

  /** Reads on, among the blocks from `earliest` to `last`. @throws Error when the node does not answer */
  async read(earliest: number, last: number): Promise<void> {
    const first = Math.max(this.#height + 1, earliest, last - BLOCKS_KEPT + 1)
    for (const height of this.#voted.keys()) if (height <= last - BLOCKS_KEPT) this.#voted.delete(height)
    for (let height = first; height <= last; height++) {
      const { signers, hasEvidence } = await commitAt(this.#url, height)
      for (const misconduct of hasEvidence ? await evidenceAt(this.#url, height) : []) {
        const isOwn = misconduct.validators.includes(this.#address)
        this.#evidence += 1
        if (isOwn) this.#accusedAt = height
        this.#found(misconduct, isOwn)
      }
      this.#height = height
      this.#voted.set(height, signers.includes(this.#address))
    }
  }

  /** Undefined for a block that has not been read. */
  hasVote(height: number): boolean | undefined {
    return this.#voted.get(height)
  }

  missedInRow(): number {
    return this.#voted.size - 1 - [...this.#voted.values()].lastIndexOf(true)
  }

  summary(): Pick<ChainReport, 'blocks' | 'missed' | 'evidence' | 'accusedAt'> {
    const missed = [...this.#voted.values()].filter((voted) => !voted).length
    return { blocks: this.#voted.size, missed, evidence: this.#evidence, accusedAt: this.#accusedAt }
  }
}
