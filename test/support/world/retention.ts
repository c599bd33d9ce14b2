/**
 * Each node keeps, archives or drops old blocks by settings of its own, with the code of the core. Linked nodes report to each other which blocks they
 * have. A node whose next block the others have dropped gets the chain of one of them, as if it had taken that state (RT7).
 */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { finish } from '@baton/shared/base/long-work'
import { decidedHeader } from '@baton/shared/core/chain/proofs/decided-header'
import { dateOf } from '@baton/shared/core/chain/retention/block-age'
import { firstUnarchived, type Heights } from '@baton/shared/core/chain/retention/copies'
import { dropStep } from '@baton/shared/core/chain/retention/dropping'
import { firstNeeded, KnownCopies } from '@baton/shared/core/chain/retention/needed-blocks'
import { firstBlock } from '@baton/shared/core/chain/state/first-block'
import { checkStoredBlock } from '@baton/shared/core/chain/state/stored-block'
import { mayHaveToRecover } from '@baton/shared/core/mastership/election/detection'
import { setNow } from '@baton/shared/core/node/voters'
import type { Keeping } from '@baton/shared/formats/peer-messages'
import type { Host } from './host.ts'
import { LastCopy } from './invariants/last-copy.ts'
import type { Random } from './random.ts'
import type { World } from './world.ts'

const EVERY_MS = 250
/** Rounds without a new block, after which a node takes a state. */
const PATIENCE = 4
/** The daemon's five seconds and ten minutes, shortened so that each of them ends within a run. */
const TIMES = { reportMs: 400, rememberMs: 900 }

interface Settings {
  /** `archives`: the node drops blocks after it has archived them. */
  readonly role: 'keeps' | 'archives' | 'drops'
  readonly keepMs: number | null
  /** The size is always too large. */
  readonly isFull: boolean
  /** `lastCopy = "drop"`. */
  readonly mayDropLastCopy: boolean
  /** In each round. */
  readonly shortDiskChance: number
}

/** What a host loses when its process ends. */
interface Process {
  readonly life: number
  readonly known: KnownCopies
  readonly judge: LastCopy
}

interface Keeper extends Settings {
  readonly host: Host
  /** An archive outlasts the disk of its node. */
  archived: Heights | null
  process: Process | null
  tip: number
  waited: number
}

export interface RetentionCounts {
  dropped: number
  /** Steps that ended at a block without a lasting copy. */
  keptLastCopy: number
  taken: number
}

export function playRetention(world: World, random: Random): RetentionCounts {
  const counts = { dropped: 0, keptLastCopy: 0, taken: 0 }
  const shared = random.chance(0.3) ? { ...drawSettings(random), role: 'drops' as const } : null
  const keepers = new Map<Host, Keeper>()
  const round = () => {
    world.after(EVERY_MS, round)
    const present = world.presentHosts().map((host) => {
      if (!keepers.has(host))
        keepers.set(host, {
          ...(shared ?? drawSettings(random)),
          host,
          archived: null,
          process: null,
          tip: 0,
          waited: 0,
        })
      return keepers.get(host)!
    })
    for (const keeper of present) {
      if (runs(keeper.host) && keeper.role === 'archives' && random.chance(0.3)) archive(keeper)
      if (runs(keeper.host) && keeper.role !== 'keeps') dropIfAllowed(world, keeper, random, counts)
      if (takesState(world, keeper)) counts.taken++
    }
    // The reports come last, so that they are one round old when a node acts on them.
    for (const keeper of present) if (runs(keeper.host)) receiveReports(world, keeper, [...keepers.values()])
  }
  round()
  return counts
}

function drawSettings(random: Random): Settings {
  return {
    role: random.pick(['keeps', 'archives', 'drops', 'drops', 'drops', 'drops', 'drops', 'drops'] as const),
    keepMs: random.pick([null, 1, 500, 3_000]),
    isFull: random.chance(0.3),
    mayDropLastCopy: random.chance(0.3),
    shortDiskChance: random.pick([0, 0, 0.1]),
  }
}

function runs(host: Host): boolean {
  return isAwakeAndHonest(host) && !host.miscounts && !host.hasMiscounted
}

function isAwakeAndHonest({ alive, frozen, traitor }: Host): boolean {
  return alive && !frozen && !traitor
}

function processOf(keeper: Keeper): Process {
  const { host, role, mayDropLastCopy } = keeper
  if (keeper.process?.life === host.life) return keeper.process
  const needsCopy = role !== 'keeps' && !mayDropLastCopy
  keeper.process = {
    life: host.life,
    known: new KnownCopies({ ...TIMES, needsCopy, own: () => reportOf(keeper) }, host.clock.now()),
    judge: new LastCopy({ ...TIMES, mayDropLastCopy }),
  }
  return keeper.process
}

function reportOf({ host: { store }, role, archived }: Keeper): Keeping {
  const [drops, lasts] = [role !== 'keeps', role !== 'drops']
  return { t: 'keeping', first: firstBlock(store), height: store.tip(), drops, lasts, archived }
}

function receiveReports(world: World, keeper: Keeper, all: readonly Keeper[]): void {
  if (keeper.role === 'keeps') return
  const { known, judge } = processOf(keeper)
  const now = keeper.host.clock.now()
  for (const peer of all) {
    const { node, cluster, store } = peer.host
    if (peer !== keeper && runs(peer.host) && world.flows(keeper.host, peer.host)) {
      known.record(node, cluster, reportOf(peer))
      const stored = peer.role === 'drops' ? [] : [{ from: firstBlock(store), to: store.tip() }]
      judge.linked(node, peer.archived === null ? stored : [...stored, peer.archived])
    } else {
      known.linkClosed(node, now)
      judge.unlinked(node, now)
    }
  }
}

/** After a gap, the archive begins again with the first block of the node. */
function archive(keeper: Keeper): void {
  const { host, archived } = keeper
  const [first, to] = [firstBlock(host.store), host.durableTip as Height]
  const continues = archived !== null && archived.from <= first && first <= archived.to + 1
  if (to >= (continues ? archived.to : first)) keeper.archived = { from: continues ? archived.from : first, to }
}

/** One round of the daemon's `Dropper`. */
function dropIfAllowed(world: World, keeper: Keeper, random: Random, counts: RetentionCounts): void {
  const { host, role, archived } = keeper
  const { known, judge } = processOf(keeper)
  const [now, before, isDiskShort] = [host.clock.now(), firstBlock(host.store), random.chance(keeper.shortDiskChance)]
  known.forgetLostPeers(now)
  if (!known.hasHeard(now) || host.committing) return
  const firstWithoutCopy = known.firstWithoutCopy()
  const stays = firstNeeded({
    flushed: host.durableTip,
    unarchived: role === 'archives' ? firstUnarchived(before, archived) : Number.POSITIVE_INFINITY,
    // A node of a world takes a state in no time.
    neededByPeers: Number.POSITIVE_INFINITY,
    firstWithoutCopy,
    isDiskShort,
  })
  const blocks = drop(world, keeper, stays, random)
  counts.dropped += blocks
  if (before + blocks === firstWithoutCopy && firstWithoutCopy + LIMITS.blocksKept <= host.store.tip())
    counts.keptLastCopy++
  if (blocks === 0) return
  const dropped = { from: before, to: (firstBlock(host.store) - 1) as Height }
  const what = `${host.node} dropped ${dropped.from} to ${dropped.to}`
  const lost = role === 'archives' ? null : judge.wronglyDropped(dropped, now)
  if (lost !== null)
    world.watch.droppedTooMuch('RT6 the last copy of a block stays', `${what}, and knew no copy of ${lost}`)
  if (role === 'archives' && (archived === null || archived.from > dropped.from || archived.to < dropped.to))
    world.watch.droppedTooMuch(
      'AR1 a block stays until it is archived',
      `${what}, and has archived ${JSON.stringify(archived)}`,
    )
}

function drop(world: World, { host, keepMs, isFull }: Keeper, needed: number, random: Random): number {
  const { store, state, disk } = host
  const before = firstBlock(store)
  const ids = [...disk.transactions.keys()]
  const { writes, blocks } = finish(
    dropStep(sha256, store, {
      keepMs,
      excessBytes: isFull ? random.integer(50_000) : 0,
      needed,
      transactions: random.pick([1, 1_000]),
      chain: state.chain,
      heartbeatBlockMs: setNow(state).policy.heartbeatBlockMs,
    }),
  )
  store.apply(writes)
  if (blocks === 0) return 0
  const [first, tip] = [firstBlock(store), store.tip()]
  const breach = (what: string) =>
    world.watch.droppedTooMuch(
      'RT1 a node keeps what it must',
      `${host.node} dropped ${before} to ${first - 1} of ${tip}: ${what}`,
    )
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

/** Also a node that has miscounted: it has no other way to go on. */
function takesState(world: World, keeper: Keeper): boolean {
  const { host } = keeper
  if (!isAwakeAndHonest(host) || host.committing) return false
  const { tip } = host.disk
  const ahead = world.presentHosts().filter((one) => runs(one) && one.disk.tip > tip)
  const donor = ahead.find((one) => one.disk.blocks.get((tip + 1) as Height) === undefined)
  keeper.waited = donor !== undefined && keeper.tip === tip ? keeper.waited + 1 : 0
  keeper.tip = tip
  if (keeper.waited < PATIENCE || host.diskFault !== 'none' || mayHaveToRecover(host.state.election)) return false
  world.kill(host.node)
  const { resync } = host.disk
  host.copyState(donor!)
  host.disk.resync = resync
  world.start(host.node)
  return true
}
