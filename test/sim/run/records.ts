/** The seeds in which each cluster keeps the write-ahead log of a program (WL1), and what must hold for that log after the repair. */

import { type ClusterId, sameToken } from '@baton/shared/base/ids'
import { describeWorld } from '../../support/world/checks.ts'
import { advisedFence, fenceDeadHosts } from '../../support/world/fencing.ts'
import type { Host } from '../../support/world/host.ts'
import { isFrozen } from '../../support/world/invariants/scene.ts'
import type { Programs } from '../../support/world/programs.ts'
import { Random } from '../../support/world/random.ts'
import type { World } from '../../support/world/world.ts'
import type { Plot } from '../restoring/spec.ts'
import { logsSuffice, type Stuck } from './liveness.ts'
import type { RunSpec } from './spec.ts'

const STREAM = { share: 811, writing: 813 } as const
const READ_WITHIN_MS = 60_000
const LOOK_MS = 100
/** WL3: an entry is gone after a copy of its series, and a second one that shows the first as held. Each is due after `logHeightsKept` heights. */
const KEPT_TIMES = 4
/** WL5: with checkpoints it is gone sooner than idle blocks would remove it. */
const CHECKPOINTED_WITHIN_MS = 10_000

export function keepsRecords(seed: number): boolean {
  return new Random(seed * 1_024 + STREAM.share).chance(0.2)
}

/** The programs replace the engines that sign. Short logs make copies and compaction common. */
export function withRecords({ signsEveryMs: _, plot, ...spec }: RunSpec): RunSpec {
  const random = new Random(spec.seed * 1_024 + STREAM.writing)
  const records = {
    everyMs: random.pick(plot === undefined ? [15, 60, 400] : [100, 400]) * spec.clusters,
    checkpoints: random.pick([0, 0.02, 0.2]),
    bytesKept: random.pick([1_000, 10_000, 16_000_000]),
  }
  // With fewer entries in a message, a copy is slower than the growth of the log.
  const bounds = { logHeightsKept: random.pick([8, 16]), appendEntries: random.pick([8, 256]) }
  return { ...spec, ...(plot && { plot: withoutFallback(plot) }), ...bounds, records }
}

/** WL4: such a cluster has no fallback. */
function withoutFallback({ moves, disaster }: Plot): Plot {
  const replaced = <History>(history: History) => (history === 'fallback' ? 'recovery' : history)
  return {
    moves: moves.map((move) => ({ ...move, after: replaced(move.after) })),
    ...(disaster && { disaster: { ...disaster, histories: disaster.histories.map(replaced) } }),
  }
}

/**
 * A new program reads the log of each cluster that runs, and then old entries leave every disk.
 * @param isWhole false if some nodes stay away, or the chain waits for an operator
 */
export function judgeRecords(world: World, programs: Programs, spec: RunSpec, isWhole: boolean): Stuck | null {
  const stuck = (cause: string) => ({ cause, sentences: [cause], world: describeWorld(world) })
  const runs = (withinMs: number, done: () => boolean) => {
    for (let ms = 0; ms < withinMs && !world.watch.hasVerdict; ms += LOOK_MS) {
      if (done()) return true
      world.run(LOOK_MS)
    }
    return world.watch.hasVerdict
  }
  const hosts = () => world.presentHosts().filter(({ alive, traitor }) => alive && !traitor)
  const since = world.now
  programs.isCalm = true
  programs.writing = { everyMs: 200, checkpoints: 0 }
  // A member may be admitted while the others read.
  const asked = new Set<Host>()
  const askNew = () => {
    for (const host of hosts().filter((one) => !asked.has(one))) {
      asked.add(host)
      programs.startOn(host)
    }
  }
  askNew()
  const isRead = ({ cluster }: Host) => (programs.readAt.get(cluster) ?? 0) >= since
  const operate = () => {
    for (const cluster of new Set(hosts().map(({ cluster }) => cluster))) helpRecovery(world, cluster, since)
    world.after(spec.recoverAfterMs, operate)
  }
  world.after(2 * spec.recoverAfterMs, operate)
  const allHaveRead = () => {
    askNew()
    return hosts().every(isRead)
  }
  if (!runs(READ_WITHIN_MS, allHaveRead)) return stuck('does not answer a read')
  if (!isWhole || !world.watch.isOneChain) return null

  const ends = new Map(hosts().map((host) => [host, host.state.guard.last.index]))
  const isCompacted = () => hosts().every((host) => host.state.guard.base.index >= (ends.get(host) ?? 0))
  if (spec.records!.checkpoints > 0 && spec.records!.bytesKept <= 1_000) {
    programs.writing = { everyMs: 50, checkpoints: 0.2 }
    return runs(CHECKPOINTED_WITHIN_MS, isCompacted) ? null : stuck('does not compact its log after checkpoints')
  }
  const tip = () => Math.min(...hosts().map(({ disk }) => disk.tip))
  const last = tip() + KEPT_TIMES * (spec.logHeightsKept + 4)
  const growsOrEnds = () => {
    world.submit(hosts()[0]!.node, 'height')
    return isCompacted() || tip() > last
  }
  runs(READ_WITHIN_MS, growsOrEnds)
  return tip() > last && !isCompacted() ? stuck('does not compact its log without checkpoints') : null
}

/** RC4: the operator ends a recovery that no log can end, when its master has raised the alert. That may give up blocks as well. */
function helpRecovery(world: World, cluster: ClusterId, since: number): void {
  const [authority, master] = [world.authorities.get(cluster)!, world.masterOf(cluster)]
  const { registry } = authority.state
  // After a fork within the limit, the script of a disaster has ended before its operator has restored every registry.
  const advised = advisedFence(world, authority)
  if (isFrozen(registry) && advised !== null) authority.operate(advised)
  if (master === null) fenceDeadHosts(world, authority)
  if (master === null || registry.status !== 'founded' || registry.recovery === null) return
  const isStuck = master.events.some(
    ({ at, event }) =>
      at >= since && event.kind === 'recovery-stuck' && sameToken(event.token, master.state.guard.token),
  )
  if (!isStuck || logsSuffice(world, master)) return
  world.watch.givesUpBlocks()
  authority.operate({ act: 'end-recovery' })
}
