/** RG13: once all nodes reach one control plane, it must know their bars and pause, and a failover must work. An operator helps only where the manual says so. */
import type { Version } from '@baton/shared/base/ids'
import type { Created } from '@baton/shared/core/mastership/registry/types'
import type { EdgeAuthority } from '../../support/world/authority.ts'
import { describeRegistry, describeWorld } from '../../support/world/checks.ts'
import { isFrozen } from '../../support/world/invariants/scene.ts'
import { Random } from '../../support/world/random.ts'
import type { Stage } from '../faults/stage.ts'
import type { Stuck } from '../run/liveness.ts'
import { HISTORIES, MISHAPS } from './mishaps.ts'
import { CLUSTER, Ended, Play } from './play.ts'
import { SCENES } from './scenes.ts'
import type { Move, Plot } from './spec.ts'

export function restoreAndJudge(stage: Stage, seed: number, plot: Plot, broke: () => boolean): Stuck | null {
  const play = new Play(stage, new Random(seed * 16 + 14), broke)
  try {
    play.demand('the cluster starts', () => play.isWhole())
    for (const host of play.hosts) host.address = play.deciding
    if (plot.hasOldNode) play.random.pick(play.hosts).memory = 'none'
    play.run(300)
    if (plot.scene !== undefined) SCENES[plot.scene].play(play)
    for (const move of plot.moves) if (play.hosts.length === stage.world.nodesOf(CLUSTER).length) makeMove(play, move)
    if (plot.scene === undefined && play.hosts.length > 1) HISTORIES.failover(play)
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
  const hasOldNode = play.hosts.some(({ memory }) => memory === 'none')
  const isRestored = () => play.deciding === last && !isFrozen(last.state.registry)
  play.run(500)
  if ((play.needsOperator || hasOldNode) && !play.run(1_000, isRestored)) {
    stage.told('acceptIncomplete', `of ${play.hosts.map(({ node }) => node)}`)
    play.stopAllBut(last)
    last.operate({ act: 'accept-incomplete-restore' })
  }
  const deadline = play.world.now + 45_000
  play.demand('RG13 the registry is restored', isRestored)
  const { bars, pause, orders, master } = play.registry
  const keeps =
    known.bars.every((node) => bars.includes(node)) &&
    (known.pause === null || pause !== null) &&
    (master !== known.master || orders.length >= known.orders.length)
  if (!hasOldNode || !play.needsOperator) play.demand('RG13 bars, orders and a pause stay', () => keeps, 0)
  const isWhole = () => {
    if (awaitsOperator(play)) throw new Ended()
    if (play.registry.pause !== null) last.operate({ act: 'resume' })
    for (const node of play.registry.bars) last.operate({ act: 'clear', node })
    return isRestored() && play.isWhole() && play.registry.bars.length === 0
  }
  do play.demand('RG13 the cluster is whole again', isWhole, deadline - play.world.now)
  while (play.run(300, () => !isWhole()))
}

/** RC4: no log ends the recovery after an incomplete restore, nor one whose mark its master had not stored. That takes three other members, or an operator. */
function awaitsOperator({ registry: { recovery }, deciding, world, stage }: Play): boolean {
  if (recovery?.lastClean.syncSet.length !== 0 || world.clusters.length >= 4) return false
  if (deciding.givenUpBelow === null && !world.watch.promises.isMarkLost) return false
  stage.told(deciding.givenUpBelow === null ? 'markLost' : 'incomplete', 'an operator must end the recovery')
  return true
}

function targetOf(play: Play, { to }: Move, copy: Created): EdgeAuthority {
  const { deciding, master, registry } = play
  if (to === 'empty') return deciding.another(null)
  if (to === 'earlier') return [...deciding.living].find((one) => one !== deciding) ?? deciding.another(null)
  const isNoticed =
    master.alive &&
    master.memory === 'true' &&
    copy.version < registry.version &&
    master.state.election.view?.version === registry.version
  if (to === 'backup' || !isNoticed)
    return deciding.another({
      ...copy,
      version: (copy.version + 1) as Version,
      frozen: 'it is a backup',
      restoresItself: true,
    })
  // The manual: a copy that is not frozen must first hear a node that knows more.
  const snapshot = deciding.another(copy)
  play.point(snapshot, [master])
  play.demand('RG13 an old copy freezes', () => isFrozen(snapshot.state.registry), 1_000)
  return snapshot
}
