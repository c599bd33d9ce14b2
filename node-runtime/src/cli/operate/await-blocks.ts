/** RT10, RC5: the chain continues from the last block of its masters. So a recovery must not end while a copy has blocks that its master lacks. */

import { BatonError } from '@baton/shared/base/errors'
import {
  describeSpans,
  givenUpAfter,
  isConsented,
  reachable,
  type Span,
} from '@baton/shared/core/chain/retention/inventory'
import { heightsWord } from '../give-up.ts'
import { copyLine, type Inventory } from './known-sources.ts'
import { lookUntil } from './look-until.ts'

/** A master that gets no further block for this long is stuck, or copies a large state. */
const PROGRESS_WITHIN_MS = 120_000
const UNKNOWN = -1

/** For the blocks that the nodes cannot get by themselves. @throws BatonError NOT_ELECTABLE */
export function requireConsent(
  cluster: string,
  { copies }: Pick<Inventory, 'copies'>,
  consent: Span | undefined,
): void {
  const stake = givenUpAfter(reachable(0, copies), copies)
  if (stake === null || isConsented([stake.heights], consent)) return
  const gap = `no copy has block ${stake.heights.from}`
  const places = stake.places.map((copy) => copyLine({ ...copy, why: copy.why ?? gap })).join('; ')
  throw new BatonError(
    'NOT_ELECTABLE',
    `the blocks ${describeSpans([stake.heights])} are at stake, so ${cluster} does not vote yet`,
    {
      why: places,
      remedy: `fix that, restart that node, and repeat the command: docs/storage/copies.md. To give them up, add --give-up ${heightsWord([stake.heights])}`,
    },
  )
}

/**
 * The blocks that the first answer shows are enough, because the chain may move.
 * @param ask null: this master no longer recovers
 * @param progressWithinMs null: a dry run, which only says what it would wait for
 * @throws BatonError NOT_ELECTABLE
 */
export async function awaitBlocks(
  { cluster, master }: { readonly cluster: string; readonly master: string },
  ask: () => Promise<Pick<Inventory, 'tips' | 'copies'> | null>,
  consent?: Span,
  progressWithinMs: number | null = PROGRESS_WITHIN_MS,
): Promise<void> {
  const heightIn = (inventory: Awaited<ReturnType<typeof ask>>) => {
    if (inventory === null) return Infinity
    requireConsent(cluster, { copies: inventory.copies.filter(({ heights }) => heights !== null) }, consent)
    return inventory.tips.find(({ node }) => node === master)?.height ?? UNKNOWN
  }
  const first = await ask()
  if (first === null) return
  requireConsent(cluster, first, consent)
  const to = reachable(0, first.copies)
  const source = first.copies.find(({ heights }) => heights?.to === to)
  let height = heightIn(first)
  const lacked = () => [{ from: Math.max(1, height + 1), to }]
  if (source === undefined || isConsented(lacked(), consent)) return
  const has = copyLine(source)
  const waits = progressWithinMs === null ? 'Without --dry-run, the command waits' : 'Waiting'
  process.stderr.write(`${has}. ${waits} until ${master} has them too.\n`)
  while (progressWithinMs !== null && !isConsented(lacked(), consent)) {
    const next = await lookUntil(progressWithinMs, async () => {
      const now = heightIn(await ask())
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
      const all = givenUpAfter(Math.max(0, height), first.copies)!.heights
      throw new BatonError('NOT_ELECTABLE', `${has}, and ${master} ${stays}: ${cluster} does not vote yet`, {
        why: 'the chain could continue without blocks of which a copy exists',
        remedy: `${fix}. To roll back the blocks that ${master} lacks, add --give-up ${heightsWord([all])}`,
      })
    }
    height = next
  }
}
