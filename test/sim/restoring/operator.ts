/** An operator whose member does not vote takes the next step that the product advises. */
import type { Instant } from '@baton/shared/base/ids'
import { missingFirstNodes } from '@baton/shared/core/mastership/registry/grants/founding'
import type { OperatorAction } from '@baton/shared/core/mastership/registry/messages'
import { waitOf } from '../../../node-runtime/src/daemon/status/wait.ts'
import { advisedFence } from '../../support/world/fencing.ts'
import type { Host } from '../../support/world/host.ts'
import { isFrozen } from '../../support/world/invariants/scene.ts'
import { playLaterBlocks } from './later-blocks.ts'
import type { Play } from './play.ts'

export function followAdvice(play: Play): void {
  const { world, hosts, nodesNeeded, deciding, stage, cluster } = play
  const { registry } = deciding.state
  const missing = registry.status === 'unfounded' ? missingFirstNodes(registry) : []
  const isNeeded = ({ node }: Host) => hosts.length < nodesNeeded || (missing.includes(node) && node.endsWith('-n1'))
  const replaced = world.nodesOf(cluster).find((host) => !host.alive && isNeeded(host))
  if (replaced === undefined) {
    operate(play, advice(play))
    return
  }
  // No command helps without a founder, or with too few hosts.
  stage.told('newHost', replaced.node)
  replaced.archive = null
  world.wipe(replaced.node)
  world.watch.consent.discarded(replaced)
  play.hosts = [...hosts, replaced]
  play.point(deciding)
  play.start()
  playLaterBlocks(world, replaced)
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
  // As the command does: a node without its log does not claim beside one that has it.
  const whole = hosts.filter(({ disk }) => !disk.resync.needed)
  const best = (whole.length > 0 ? whole : hosts).reduce((a, b) => (b.disk.tip > a.disk.tip ? b : a))
  const stale = hosts.find((host) => host.alive && waitOf(host.state, host.clock.now() as Instant)?.isStale)
  if (stale !== undefined && world.programs !== null) return { act: 'allow-data-loss', node: stale.node }
  // RG2: a cluster that keeps records recovers only on an operator's word that no other master runs.
  if (master === null && world.programs !== null && registry.fenced === null)
    return {
      act: 'fence',
      nodes: world.nodesOf(cluster).flatMap(({ node, alive }) => (!alive && registry.nodes.has(node) ? node : [])),
    }
  if (master === null) return { act: 'allow-data-loss', node: best.node }
  // As the command does, this waits until the master has all blocks at hand.
  const isAhead = ({ alive, disk, archive }: Host) => alive && Math.max(disk.tip, archive?.tip ?? 0) > master.disk.tip
  return registry.recovery === null || stage.hosts.some(isAhead) ? null : { act: 'end-recovery' }
}
