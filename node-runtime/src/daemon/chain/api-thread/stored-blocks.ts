/** The one way in which the API thread reads a block: it says which blocks it lacks (HI4), and returns none that is damaged (HI3). */

import type { Height } from '@baton/shared/base/ids'
import type { LongWork } from '@baton/shared/base/long-work'
import type { HashFunction } from '@baton/shared/base/step'
import { type DecidedHeader, evidenceOf } from '@baton/shared/core/chain/proofs/decided-header'
import { firstBlock, notHere } from '@baton/shared/core/chain/state/first-block'
import {
  type CheckedBlock,
  type CheckedHeader,
  checkStoredBlock,
  checkStoredHeader,
} from '@baton/shared/core/chain/state/stored-block'
import type { ChainReader } from '@baton/shared/core/chain/store'

export interface StoredBlocksPorts {
  readonly hash: HashFunction
  readonly reader: ChainReader
  /** Throws as `checkStoredBlock` does. */
  readonly checkSignatures: (checked: CheckedHeader) => void
  /** Gets every error of a check, before it is thrown. */
  readonly failed: (error: unknown) => void
}

export class StoredBlocks {
  readonly #ports: StoredBlocksPorts

  constructor(ports: StoredBlocksPorts) {
    this.#ports = ports
  }

  /** Null above the tip. @throws BatonError NOT_HERE, STORAGE_DAMAGED */
  *whole(height: Height): LongWork<CheckedBlock | null> {
    const { hash, reader } = this.#ports
    if (!this.#isDue(height, 0)) return null
    try {
      return this.#signed(yield* checkStoredBlock(hash, reader, height))
    } catch (error) {
      throw this.#told(error)
    }
  }

  /** As `whole`. */
  header(height: Height): CheckedHeader | null {
    const { hash, reader } = this.#ports
    // The last block before a state that was taken came with that state, but without its receipts.
    if (!this.#isDue(height, 1)) return null
    try {
      return this.#signed(checkStoredHeader(hash, reader, height))
    } catch (error) {
      throw this.#told(error)
    }
  }

  /** As `header`. Also null when the stored history of tokens begins after this block. */
  evidence(height: Height): DecidedHeader | null {
    const checked = this.header(height)
    return checked && evidenceOf(this.#ports.reader, checked)
  }

  /** Whether the store must have the block. @param below how many blocks before the first one count */
  #isDue(height: Height, below: number): boolean {
    const { reader } = this.#ports
    if (height < 1 || height > reader.tip()) return false
    const first = firstBlock(reader)
    if (height < first - below) throw notHere(first, `show block ${height}`)
    return true
  }

  #signed<Checked extends CheckedHeader>(checked: Checked): Checked {
    this.#ports.checkSignatures(checked)
    return checked
  }

  #told(error: unknown): unknown {
    this.#ports.failed(error)
    return error
  }
}
