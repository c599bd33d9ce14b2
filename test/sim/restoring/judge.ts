/** RG13: once all nodes reach one control plane, it must know their bars and pause, and a failover must work. An operator helps only where the manual says so. */
import { sameToken, type Version } from '@baton/shared/base/ids'
import type { Created } from '@baton/shared/core/mastership/registry/types'
import { namedToken } from '@baton/shared/core/node/peers/later-copies'
import type { EdgeAuthority } from '../../support/world/authority.ts'
import { describeRegistry, describeWorld } from '../../support/world/checks.ts'
import { advisedFence } from '../../support/world/fencing.ts'
import type { Host } from '../../support/world/host.ts'
import { isFrozen } from '../../support/world/invariants/scene.ts'
import { Random } from '../../support/world/random.ts'
import type { Stage } from '../faults/stage.ts'
import type { Stuck } from '../run/liveness.ts'
import { playDisaster } from './disasters.ts'
import { HISTORIES, MISHAPS } from './mishaps.ts'
import { operate } from './operator.ts'
import { Ended, Play } from './play.ts'
import { SCENES } from './scenes.ts'
import type { Move, Plot } from './spec.ts'

export function restoreAndJudge(stage: Stage, seed: number, plot: Plot, broke: () => boolean): Stuck | null {
  const random = new Random(seed * 16 + 14)
  const plays = stage.world.clusters.map(({ cluster }) => new Play(stage, random, broke, cluster))
  const play = plays[0]!
  try {
    if (plot.disaster !== undefined) {
      playDisaster(plays, plot.disaster)
      return null
    }
    play.demand('the cluster starts', () => play.isWhole())
    for (const host of play.hosts) host.address = play.deciding
    play.run(300)
    if (plot.scene !== undefined) SCENES[plot.scene].play(play)
    for (const move of plot.moves)
      if (play.hosts.length === stage.world.nodesOf(play.cluster).length) makeMove(play, move)
    if (plot.scene === undefined && play.hosts.length > play.nodesNeeded) HISTORIES.failover(play)
    else if (plot.scene === undefined) play.demandVote('the last nodes vote')
    return null
  } catch (error) {
    if (!(error instanceof Ended)) throw error
    const planes = [...play.deciding.living].map(({ state }) => describeRegistry('that runs', state.registry))
    const world = [describeWorld(stage.world), ...planes].join('\n')
    return error.message === '' ? null : { cause: error.message, sentences: [`not met: ${error.message}`], world }
  }
}

function makeMove(play: Play, move: Move): void {
  const { stage, deciding: from, registry: copy } = play
  stage.told(move.after, `under ${copy.master} of ${copy.syncSet}`)
  HISTORIES[move.after](play)
  const known = play.registry
  play.needsOperator = false
  const to = targetOf(play, move, copy)
  stage.told(move.mishap, `on the way to ${move.to}`)
  const last = MISHAPS[move.mishap](play, to, from) ?? to
  play.point(last)
  play.start()
  const isRestored = () => play.deciding === last && !isFrozen(last.state.registry)
  play.run(500)
  if (play.needsOperator && !play.run(1_000, isRestored)) {
    play.stopAllBut(last)
    play.run(6_000, () => advisedFence(play.world, last) !== null)
    operate(play, advisedFence(play.world, last), last)
  }
  const deadline = play.world.now + 45_000
  play.demand('RG13 the registry is restored', isRestored)
  const { bars, pause, orders, master } = play.registry
  const keeps =
    known.bars.every((node) => bars.includes(node)) &&
    (known.pause === null || pause !== null) &&
    (master !== known.master || orders.length >= known.orders.length)
  play.demand('RG13 bars, orders and a pause stay', () => keeps, 0)
  const isWhole = () => {
    endRecovery(play)
    if (play.registry.pause !== null) last.operate({ act: 'resume' })
    for (const node of play.registry.bars) last.operate({ act: 'clear', node })
    return isRestored() && play.isWhole() && play.registry.bars.length === 0
  }
  do play.demand('RG13 the cluster is whole again', isWhole, deadline - play.world.now)
  while (play.run(300, () => !isWhole()))
  // RG13: until then, a recovery waits for every node that has promised.
  const isNamed = () => play.hosts.every(({ state }) => namedToken(state).generation >= play.registry.generation)
  if (!isNamed()) play.world.submit(play.master.node, 'named')
  play.demand('RG13 a block names the generation', isNamed)
}

/** RC4, WL4: below four members, or with records, only an operator ends a recovery that has no fallback. As the command does, this waits until the master has all blocks. */
function endRecovery({ registry, deciding, world, stage, master, needsOperator }: Play): void {
  if (registry.recovery === null || (world.clusters.length >= 4 && world.programs === null)) return
  const { syncSet, needsAll } = registry.recovery.lastClean
  const isAdvised = () =>
    master.events.some(({ event }) => event.kind === 'recovery-stuck' && sameToken(event.token, registry))
  if (syncSet.length > 0 && !((needsAll || world.programs !== null) && isAdvised())) return
  if (deciding.givenUpBelow === null && !needsOperator) return
  const { recovery, guard, chain } = master.state
  const isAhead = ({ alive, state }: Host) => alive && state.chain.tip.height > chain.tip.height
  if (!master.alive || recovery === null || !sameToken(guard.token, registry) || stage.hosts.some(isAhead)) return
  stage.told('endRecovery', `of ${master.node}`)
  deciding.operate({ act: 'end-recovery' })
}

function targetOf(play: Play, { to }: Move, copy: Created): EdgeAuthority {
  const { deciding, master, registry } = play
  if (to === 'empty') return deciding.another(null)
  if (to === 'earlier') return [...deciding.living].find((one) => one !== deciding) ?? deciding.another(null)
  const isNoticed =
    master.alive && copy.version < registry.version && master.state.election.view?.version === registry.version
  if (to === 'backup' || !isNoticed)
    return deciding.another({
      ...copy,
      version: (copy.version + 1) as Version,
      frozen: 'it is a backup',
    })
  // The manual: a copy that is not frozen must first hear a node that knows more.
  const snapshot = deciding.another(copy)
  play.point(snapshot, [master])
  play.demand('RG13 an old copy freezes', () => isFrozen(snapshot.state.registry), 1_000)
  return snapshot
}
