/** Worlds in which a cluster loses all its disks at once. */
import { isLeading } from '@baton/shared/core/node/state'
import { expect } from 'vitest'
import { describeWorld } from './checks.ts'
import type { Host } from './host.ts'
import type { WorldOptions } from './network.ts'
import { RECOVER_AFTER } from './recovering.ts'
import { clustersOf, submitsUntilAcknowledged } from './settled.ts'
import { World } from './world.ts'

/** Also works with one host per cluster, which has no standby to wait for. */
export function smallWorld(options: Pick<WorldOptions, 'clusters' | 'nodes'> & Partial<WorldOptions>): World {
  const policy = { recoverAfterMs: RECOVER_AFTER, ...options.policy }
  const world = new World({ ...options, policy })
  const full = Math.min(2, options.nodes)
  const settled = () =>
    clustersOf(world).every((cluster) => {
      const role = world.masterOf(cluster)?.state.guard.role
      return role?.kind === 'leading' && role.required.syncSet.length >= full && role.required.pending.length === 0
    })
  expect(world.run(10_000, settled), describeWorld(world)).toBe(true)
  submitsUntilAcknowledged(world, 3)
  world.run(300)
  return world
}

/** All hosts of the cluster restart with empty disks. */
export function loseDisks(world: World, cluster: string): void {
  for (const { node } of world.nodesOf(cluster)) world.kill(node)
  for (const { node } of world.nodesOf(cluster)) world.wipe(node)
  for (const { node } of world.nodesOf(cluster)) world.start(node)
}

/** Waits until a host of the cluster has a recovering grant. */
export function clusterRecovers(world: World, cluster: string, withinMs = 4 * RECOVER_AFTER): Host {
  const recovering = () => {
    const master = world.masterOf(cluster)
    return master !== null && isLeading(master.state) && master.state.recovery !== null
  }
  expect(world.run(withinMs, recovering), describeWorld(world)).toBe(true)
  return world.masterOf(cluster)!
}
