/** HI3: reads all stored blocks again and again, slowly, so that damage is found while other nodes still have the block. */

import { BatonError, messageOf } from '@baton/shared/base/errors'
import type { Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { LongWork } from '@baton/shared/base/long-work'
import { firstBlock } from '@baton/shared/core/chain/state/first-block'
import { damagedHeightIn } from '@baton/shared/core/chain/state/stored-block'
import type { ChainReader } from '@baton/shared/core/chain/store'
import type { Jobs } from '../../../platform/jobs.ts'
import type { StoredBlocks } from './stored-blocks.ts'

export interface BlockScanPorts {
  readonly reader: Pick<ChainReader, 'tip' | 'stateValue'>
  /** Reports the damage that it finds. */
  readonly blocks: Pick<StoredBlocks, 'whole'>
  /** Why a pass has ended early; null after a block was read. */
  readonly note: (why: string | null) => void
  /** Before each pass. */
  readonly restMs?: number
}

export function scanBlocks(ports: BlockScanPorts, jobs: Pick<Jobs, 'add'>): void {
  let steps: LongWork<void> | null = null
  jobs.add({ everyMs: ports.restMs ?? LIMITS.scanRestMs }, () => {
    steps ??= pass(ports)
    const spentMs = slice(steps)
    if (spentMs !== null) return spentMs / LIMITS.scanPart
    steps = null
    return undefined
  })
}

/** Returns the time that it took; null at the end of the steps. */
function slice(steps: LongWork<void>): number | null {
  const began = performance.now()
  while (performance.now() - began < LIMITS.scanSliceMs) if (steps.next().done) return null
  return performance.now() - began
}

/** Begins anywhere, so that a node that restarts more often than a pass takes does not always leave out the same blocks. */
function* pass({ reader, blocks, note }: BlockScanPorts): LongWork<void> {
  try {
    const first = firstBlock(reader)
    const count = reader.tip() - first + 1
    const offset = Math.floor(Math.random() * count)
    for (let done = 0; done < count; done++) {
      yield* check(blocks, (first + ((offset + done) % count)) as Height)
      note(null)
      yield
    }
  } catch (error) {
    note(messageOf(error))
  }
}

function* check(blocks: BlockScanPorts['blocks'], height: Height): LongWork<void> {
  try {
    yield* blocks.whole(height)
  } catch (error) {
    const isDropped = error instanceof BatonError && error.code === 'NOT_HERE'
    if (!isDropped && damagedHeightIn(error) === null) throw error
  }
}
