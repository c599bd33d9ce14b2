/**
 * Each node drops old blocks by a retention of its own, with the code of the core. A node whose next block the others have dropped gets the chain of
 * one of them, as if it had taken that state (RT7).
 */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { finish } from '@baton/shared/base/long-work'
import { decidedHeader } from '@baton/shared/core/chain/proofs/decided-header'
import { dateOf } from '@baton/shared/core/chain/retention/block-age'
import { dropStep } from '@baton/shared/core/chain/retention/dropping'
import { firstBlock } from '@baton/shared/core/chain/state/first-block'
import { checkStoredBlock } from '@baton/shared/core/chain/state/stored-block'
import { setNow } from '@baton/shared/core/node/voters'
import type { Host } from './host.ts'
import type { Random } from './random.ts'
import type { World } from './world.ts'

const EVERY_MS = 250
/** Looks without a new block, after which a node takes a state. */
const PATIENCE = 4

interface Kept {
  readonly keepMs: number | null
  /** The size is always too large. */
  readonly isFull: boolean
  tip: number
  waited: number
}

export interface RetentionCounts {
  dropped: number
  taken: number
}

export function playRetention(world: World, random: Random): RetentionCounts {
  const counts = { dropped: 0, taken: 0 }
  const draw = () => ({ keepMs: random.pick([null, 1, 500, 3_000]), isFull: random.chance(0.3) })
  const shared = random.chance(0.5) ? draw() : null
  const kept = new Map<Host, Kept>()
  const look = () => {
    world.after(EVERY_MS, look)
    for (const host of world.presentHosts()) {
      if (!kept.has(host)) kept.set(host, { ...(shared ?? draw()), tip: 0, waited: 0 })
      if (!host.alive || host.frozen || host.committing || !isSound(host)) continue
      counts.dropped += drop(world, host, kept.get(host)!, random)
      if (takesState(world, host, kept.get(host)!)) counts.taken++
    }
  }
  look()
  return counts
}

function isSound({ traitor, miscounts, hasMiscounted }: Host): boolean {
  return !traitor && !miscounts && !hasMiscounted
}

function drop(world: World, host: Host, { keepMs, isFull }: Kept, random: Random): number {
  const { store, state, disk } = host
  const before = firstBlock(store)
  const ids = [...disk.transactions.keys()]
  const { writes, blocks } = finish(
    dropStep(sha256, store, {
      keepMs,
      excessBytes: isFull ? random.integer(50_000) : 0,
      needed: Number.POSITIVE_INFINITY,
      transactions: random.pick([1, 1_000]),
      chain: state.chain,
      heartbeatBlockMs: setNow(state).policy.heartbeatBlockMs,
    }),
  )
  store.apply(writes)
  if (blocks === 0) return 0
  const [first, tip] = [firstBlock(store), store.tip()]
  const breach = (what: string) =>
    world.watch.droppedTooMuch(`${host.node} dropped ${before} to ${first - 1} of ${tip}: ${what}`)
  const dates = Array.from({ length: tip - first + 2 }, (_, at) => dateOf(sha256, store, (first - 1 + at) as Height)!)
  const ranMs = dates.slice(1).reduce((sum, date, at) => sum + Math.max(0, date - dates[at]!), 0)
  if (tip - first + 1 < LIMITS.blocksKept) breach('too few are left')
  if (!isFull && ranMs <= (keepMs ?? Number.POSITIVE_INFINITY)) breach(`the last of them was ${ranMs} ms old`)
  // No run is as long as the lifetime of a transaction.
  if (ids.some((id) => store.transaction(id) === null)) breach('it has forgotten a transaction')
  if (decidedHeader(sha256, store, (first - 1) as Height) === null) breach('it cannot prove its first blocks')
  finish(checkStoredBlock(sha256, store, first))
  return blocks
}

function takesState(world: World, host: Host, kept: Kept): boolean {
  const { tip } = host.disk
  const ahead = world.presentHosts().filter((one) => one.alive && !one.frozen && isSound(one) && one.disk.tip > tip)
  const donor = ahead.find((one) => one.disk.blocks.get((tip + 1) as Height) === undefined)
  kept.waited = donor !== undefined && kept.tip === tip ? kept.waited + 1 : 0
  kept.tip = tip
  if (kept.waited < PATIENCE || host.diskFault !== 'none') return false
  world.kill(host.node)
  const { resync } = host.disk
  host.copyState(donor!)
  host.disk.resync = resync
  world.start(host.node)
  return true
}
