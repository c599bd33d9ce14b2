/** BK9, RT10: whether a backup has the last copy of a block. */

import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { messageOf } from '@baton/shared/base/errors'
import { droppedBlocks } from '@baton/shared/core/chain/retention/dropping'
import { atStake, describeSpans, type Span } from '@baton/shared/core/chain/retention/inventory'
import { StoredCopy } from '../../daemon/chain/copies/stored-copy.ts'
import { checkFiles, readManifest } from './manifest.ts'

/** What is known of the blocks before the first one of the node. */
export interface Elsewhere {
  /** From this one on, they have a lasting copy. */
  readonly keptFrom?: number | undefined
  /** `lastCopy = "drop"`. */
  readonly mayDrop?: boolean
}

/** Null: it may be deleted. Never rejects. @param newest is verified @param others the other backups that stay */
export async function whyNeeded(
  path: string,
  newest: string,
  others: readonly string[],
  { keptFrom, mayDrop }: Elsewhere,
): Promise<string | null> {
  try {
    if (readManifest(path) === null) return 'it has no manifest, or a node has run on it'
    using going = new StoredCopy(path)
    using now = new StoredCopy(newest)
    if (going.genesis !== now.genesis) return 'it is of another network'
    const { shared, isOther, isAhead } = await compare(path, going, now)
    // A node that has dropped nothing lacks its earlier blocks for another reason than its retention.
    const from = mayDrop && droppedBlocks(now.view) > 0 ? 1 : keptFrom
    const staying = [shared, from === undefined || isOther || isAhead ? null : { from, to: now.heights.from - 1 }]
    for (const other of others) {
      const stake = atStake(going.heights, staying)
      if (stake.length > 0) staying.push(await coveredBy(other, going, stake).catch(() => null))
    }
    const stake = atStake(going.heights, staying)
    if (stake.length === 0) return null
    const which = isOther ? ', which the chain has left' : ''
    return `it has the last known copy of the blocks ${describeSpans(stake)}${which}`
  } catch (error) {
    return `its blocks are unknown: ${messageOf(error)}`
  }
}

/** For a backup that is not due yet. Never rejects: `whyNeeded` keeps one that cannot be read. */
export async function noteChainOf(path: string, newest: string): Promise<void> {
  try {
    using going = new StoredCopy(path)
    using now = new StoredCopy(newest)
    if (going.genesis === now.genesis) await compare(path, going, now)
  } catch {}
}

/** Once the retention has passed the blocks of a backup, only these marks show that they differed, or that the node was behind them and may have got others. */
async function compare(path: string, going: StoredCopy, now: StoredCopy) {
  const markOf = (what: string) => join(dirname(path), `.${basename(path)}.${what}`)
  const [other, ahead] = [markOf('other-chain'), markOf('ahead')]
  const shared = await going.sharedWith(now.heights, (height) => now.hashAt(height))
  const common = Math.min(going.heights.to, now.heights.to)
  if (common >= Math.max(going.heights.from, now.heights.from) && shared?.to !== common) writeFileSync(other, '')
  else if (going.heights.to > now.heights.to) writeFileSync(ahead, '')
  else if (shared?.to === going.heights.to) rmSync(ahead, { force: true })
  return { shared, isOther: existsSync(other), isAhead: existsSync(ahead) }
}

/** An older backup counts only if it is still as it was written. */
async function coveredBy(path: string, going: StoredCopy, stake: readonly Span[]): Promise<Span | null> {
  const manifest = readManifest(path)
  using other = new StoredCopy(path)
  const shared = await going.sharedWith(other.heights, (height) => other.hashAt(height))
  if (manifest === null || shared === null || stake.every(({ from, to }) => to < shared.from || from > shared.to))
    return null
  await checkFiles(path, manifest)
  return shared
}
