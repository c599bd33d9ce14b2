/** RC5: the chain continues from the last block of its masters. So a recovery must not end while its master still lacks blocks of a running node. */

import { BatonError } from '@baton/shared/base/errors'
import { oneLine } from '../../platform/text/inert.ts'
import { highestSource, type Tip } from './known-sources.ts'
import { lookUntil } from './look-until.ts'

/** A master that gets no further block for this long is stuck, or copies a large state. */
const PROGRESS_WITHIN_MS = 120_000
const UNKNOWN = -1

/**
 * Returns at once if no height is known. The blocks that the first answer shows are enough, because the chain may move.
 * @param askTips null: this master no longer recovers
 * @throws BatonError NOT_ELECTABLE
 */
export async function awaitBlocks(
  { cluster, master }: { readonly cluster: string; readonly master: string },
  askTips: () => Promise<readonly Tip[] | null>,
  progressWithinMs = PROGRESS_WITHIN_MS,
): Promise<void> {
  const heightIn = (tips: readonly Tip[] | null) =>
    tips === null ? Infinity : (tips.find(({ node }) => node === master)?.height ?? UNKNOWN)
  const first = await askTips()
  const source = highestSource(first ?? [], cluster)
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
      const [stays, fix] =
        height === UNKNOWN
          ? ['does not tell this machine its height', `run the command where the API of ${master} answers`]
          : [
              `stays at block ${height}`,
              `fix what baton status or the log of ${master} shows, or wait if it copies a state. Then repeat the command`,
            ]
      throw new BatonError('NOT_ELECTABLE', `${has}, and ${master} ${stays}: ${cluster} does not vote yet`, {
        why: 'the chain could continue without blocks that a running node has',
        remedy: `${fix}. To give up the blocks that ${master} lacks: baton recovery end ${cluster}`,
      })
    }
    height = next
  }
}
