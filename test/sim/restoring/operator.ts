/** An operator whose member does not vote takes the next step that the product advises. */
import type { OperatorAction } from '@baton/shared/core/mastership/registry/messages'
import { advisedFence } from '../../support/world/fencing.ts'
import type { Host } from '../../support/world/host.ts'
import { isFrozen } from '../../support/world/invariants/scene.ts'
import type { Play } from './play.ts'

export function followAdvice(play: Play): void {
  operate(play, advice(play))
}

export function operate(play: Play, action: OperatorAction | null, at = play.deciding): void {
  if (action === null) return
  play.stage.told(action.act, `in ${play.cluster}${action.act === 'fence' ? `: ${action.nodes}` : ''}`)
  at.operate(action)
}

function advice({ registry, stage, world, hosts, cluster, deciding }: Play): OperatorAction | null {
  if (isFrozen(registry)) return advisedFence(world, deciding)
  const off = registry.promised?.filter((node) => !world.host(node).alive) ?? []
  if (off.length > 0) return { act: 'fence', nodes: off }
  const master = world.masterOf(cluster)
  const best = hosts.reduce((a, b) => (b.disk.tip > a.disk.tip ? b : a))
  if (master === null) return { act: 'allow-data-loss', node: best.node }
  // As the command does, this waits until the master has all blocks at hand.
  const isAhead = ({ alive, disk, archive }: Host) => alive && Math.max(disk.tip, archive?.tip ?? 0) > master.disk.tip
  return registry.recovery === null || stage.hosts.some(isAhead) ? null : { act: 'end-recovery' }
}
