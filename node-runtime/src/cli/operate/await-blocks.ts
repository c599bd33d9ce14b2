/** RC5: the chain continues from the last block of its masters. So a recovery must not end while its master still lacks blocks of a running node. */

import { BatonError } from '@baton/shared/base/errors'
import { oneLine } from '../../platform/text/inert.ts'
import { highestSource, type Tip } from './known-sources.ts'
import { lookUntil } from './look-until.ts'

/** A master that gets no further block for this long is stuck, or copies a large state. */
const PROGRESS_WITHIN_MS = 120_000

/** Returns at once if no height is known. @throws BatonError NOT_ELECTABLE */
export async function awaitBlocks(
  { cluster, master }: { readonly cluster: string; readonly master: string },
  askTips: () => Promise<readonly Tip[]>,
  progressWithinMs = PROGRESS_WITHIN_MS,
): Promise<void> {
  const heightIn = (tips: readonly Tip[]) => tips.find(({ node }) => node === master)?.height ?? 0
  const first = await askTips()
  const source = highestSource(first, cluster)
  let height = heightIn(first)
  if (source === null || height >= source.height) return
  const has = oneLine(`${source.node} has the blocks up to ${source.height}`)
  process.stderr.write(`${has}. Waiting until ${master} has them too.\n`)
  while (height < source.height) {
    const next = await lookUntil(progressWithinMs, async () => {
      const now = heightIn(await askTips())
      return now > height ? now : null
    })
    if (next === null) {
      throw new BatonError('NOT_ELECTABLE', `${has}, and ${master} stays at block ${height}: nothing is given up yet`, {
        why: 'the chain would continue without blocks that a running node has',
        remedy: `fix what baton status or the log of ${master} shows, or wait if it copies a state. Then repeat the command. To give up these blocks too: baton recovery end ${cluster}`,
      })
    }
    height = next
  }
}
