/**
 * Any members lose any disks and registries at once. `invariants/consent.ts` judges what follows. Unless a block is lost within its limit, the chain must also
 * run again, with no more help than the product advises.
 */
import type { Version } from '@baton/shared/base/ids'
import type { EdgeAuthority } from '../../support/world/authority.ts'
import type { Host } from '../../support/world/host.ts'
import type { Disaster, Loss } from './disaster-spec.ts'
import { playLaterBlocks } from './later-blocks.ts'
import { HISTORIES } from './mishaps.ts'
import { followAdvice } from './operator.ts'
import type { Play } from './play.ts'

/** The operator waits so long before each step, so that every automatic step comes first. */
const PATIENCE_MS = 8_000
/** Members that still vote after so long have passed their first blocks. */
const RUNS_MS = 3_000
const STEPS_MAX = 8

export function playDisaster(plays: readonly Play[], disaster: Disaster): void {
  const { histories, losses } = disaster
  const first = plays[0]!
  const { world, stage, random } = first
  const struck = plays.slice(0, losses.length)
  const startAll = () => {
    for (const play of plays) play.start()
    first.demand('the network is whole', () => plays.every((play) => play.isWhole()))
  }
  startAll()
  first.demandVote('the chain runs')
  for (const play of plays) for (const host of play.hosts) host.address = play.deciding
  const copies = new Map<Host, Host['disk']>()
  const backups = struck.map(({ registry }) => registry)
  const copyDisks = (share: number) => {
    for (const host of stage.hosts) if (random.chance(share)) copies.set(host, host.disk.copy())
  }
  copyDisks(1)
  for (const history of histories) {
    startAll()
    stage.told(history, `in ${struck.map(({ cluster }) => cluster)}`)
    for (const play of struck) HISTORIES[history](play)
    copyDisks(random.pick([0, 0, 0.5]))
    for (let n = random.pick([0, 1, 3]); n > 0 && history !== 'recovering'; n--) first.demandVote('the chain runs')
  }
  // Votes are under way at the loss.
  world.submit(first.master.node, 'under way')
  first.run(random.between(0, 40))

  world.watch.givesUpBlocks()
  if (disaster.isPowerCut) for (const play of plays) play.kill()
  for (const [at, play] of plays.entries()) {
    const loss = losses[at] ?? { registry: 'kept', disks: ['kept', 'kept', 'kept'] }
    const from = play.deciding
    loseDisks(play, loss, copies)
    const to = loseRegistry(play, loss, backups[at]!, disaster)
    world.watch.consent.struck(to, to !== from)
  }
  if (disaster.isDirectoryLost) world.directory.wipe()
  restart(plays, disaster)

  // Within the limit, a node that returns late may have another chain than its cluster.
  const hasForked = () => world.watch.consent.forgotten.blocks > 0
  first.run(disaster.startMs + disaster.linksMs, hasForked)
  for (let steps = 0; steps < STEPS_MAX && !hasForked(); steps++) {
    const since = world.now
    const votes = ({ cluster }: Play) => world.watch.votedAt.get(cluster)! > since + RUNS_MS
    first.run(PATIENCE_MS, () => hasForked() || plays.every(votes))
    if (plays.every(votes)) return
    for (const play of plays) if (!votes(play)) followAdvice(play)
  }
  first.demand('every member votes again', hasForked, 0)
}

function loseDisks(play: Play, { disks, archive, registry }: Loss, copies: ReadonlyMap<Host, Host['disk']>): void {
  const { world, master, standby, stage } = play
  const hosts = [...new Set([master, standby, ...play.hosts])]
  const holder = archive === undefined ? undefined : hosts[archive % hosts.length]!
  if (holder !== undefined) holder.archive = Object.assign(master.disk.copy(), { entries: [] })
  const fates = hosts.map((host, at) => `${host.node} ${disks[at]}${host === holder ? ' with an archive' : ''}`)
  stage.told('disaster', `${fates.join(', ')}; registry ${registry}; at height ${master.disk.tip}`)
  // The limit of stale disks: no disk with every answered record is left, and nothing shows that. Empty disks with an empty registry look like a first start.
  const complete = play.registry.recovery?.lastClean.syncSet ?? play.registry.syncSet
  const left = hosts.map((_, at) => disks[at])
  const isHidden = left.includes('old') || (registry !== 'kept' && registry !== 'backup' && !left.includes('kept'))
  if (isHidden && !hosts.some(({ node }, at) => complete.includes(node) && disks[at] === 'kept'))
    world.watch.records.mayLose(play.cluster)
  for (const [at, host] of hosts.entries()) {
    if (disks[at] !== 'kept') play.kill([host])
    if (disks[at] === 'empty') world.wipe(host.node)
    if (disks[at] === 'old') host.putBack(copies.get(host)!)
    if (disks[at] === 'lost') play.hosts = play.hosts.filter((other) => other !== host)
  }
}

/** Returns the registry that all nodes reach in the end. */
function loseRegistry(play: Play, loss: Loss, copy: Play['registry'], disaster: Disaster): EdgeAuthority {
  const { world, random, deciding } = play
  if (loss.registry === 'kept') return deciding
  const to = deciding.another(
    loss.registry === 'backup' ? { ...copy, frozen: 'it is a backup', version: (copy.version + 1) as Version } : null,
  )
  if (!disaster.isDirectoryLost) to.published = deciding.published
  const move = () => {
    play.stopAllBut(to)
    play.point(to)
    world.authorities.set(play.cluster, to)
  }
  if (loss.registry !== 'spare') move()
  else {
    for (const host of play.hosts) if (random.chance(0.5)) play.point(to, [host])
    world.after(random.between(0, disaster.startMs), move)
  }
  return to
}

/** The nodes start in any order, and the links of a node may open later than its session. */
function restart(plays: readonly Play[], { startMs, linksMs }: Disaster): void {
  const { world, random, stage } = plays[0]!
  const hosts = plays.flatMap((play) => play.hosts)
  const delay = (mostMs: number) => random.pick([0, random.between(0, mostMs)])
  const linkedAt = new Map<Host, number>()
  for (const host of hosts) {
    const afterMs = delay(startMs)
    const linksAfterMs = host.alive ? 0 : afterMs + delay(linksMs)
    linkedAt.set(host, linksAfterMs)
    if (!host.alive) stage.told('start', `${host.node} after ${afterMs | 0} ms, links after ${linksAfterMs | 0} ms`)
    world.after(host.alive ? 0 : afterMs, () => {
      world.start(host.node)
      playLaterBlocks(world, host)
    })
  }
  for (const [at, a] of hosts.entries()) {
    for (const b of hosts.slice(at + 1)) {
      const ms = Math.max(linkedAt.get(a)!, linkedAt.get(b)!)
      if (ms === 0) continue
      world.cut(a.node, b.node)
      world.after(ms, () => world.mend(a.node, b.node))
    }
  }
}
