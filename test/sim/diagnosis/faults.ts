/** The layouts and faults under which the diagnosis is judged. */

import type { UnixMs } from '@baton/shared/base/ids'
import type { Host } from '../../support/world/host.ts'
import type { WorldOptions } from '../../support/world/network.ts'
import type { Random } from '../../support/world/random.ts'
import type { World } from '../../support/world/world.ts'
import { STAYING_FAULTS, type Wreck } from '../staying/faults.ts'

export const CUTS = ['lostHost', 'partedSites', 'partedMasters', 'brokenLinks']
export const FAULTS = [
  ...['deadNode', 'deadNode', 'deadNode', 'deadMember', 'lostSite', 'lostSite'],
  ...['deadControlPlane', 'deadControlPlane', 'restartedNode', 'restartedSite'],
  ...['restoredRegistry', 'laggingNode'],
  ...CUTS,
]

export function drawLayout(seed: number, random: Random): WorldOptions {
  const nodes = random.pick([2, 3, 3])
  return {
    seed,
    clusters: random.pick([1, 1, 2, 3, 4, 4]),
    nodes,
    syncReplicas: random.pick([1, nodes - 1]),
    priorityOf: () => random.pick([0, 0, 1, 2]),
    heartbeatBlockMs: 2_000,
    // Heartbeats are most of the cost of a seed.
    policy: { heartbeatMs: 125 },
    codec: false,
  }
}

/** Causes the fault, and says what it has hit. */
export function strike(kind: string, wreck: Wreck, random: Random, controlPlaneSite: string): string {
  const { world, hosts } = wreck
  if (kind in STAYING_FAULTS) return STAYING_FAULTS[kind]!(wreck, random, random.pick(['closed', 'silent'] as const))
  const one = random.pick(hosts)
  if (kind === 'laggingNode') return lag(wreck, one, random)
  if (kind === 'deadControlPlane' || (kind === 'lostSite' && one.site === controlPlaneSite)) world.cutEdge()
  if (kind === 'deadControlPlane') return ''
  const hit = hosts.filter((host) => host.alive && (kind === 'restartedNode' ? host === one : host.site === one.site))
  for (const host of hit) {
    world.kill(host.node)
    if (kind !== 'lostSite') world.after(random.between(0, 1_000), () => start(wreck, host, random))
  }
  return hit.map(({ node }) => node).join(' ')
}

/** An operator pauses the switches of a cluster for a day, or evicts a node. Other problems then borrow the remedy of that. */
export function intervene(world: World, random: Random): string {
  const { cluster, node } = random.pick([...world.hosts.values()])
  const authority = world.authorities.get(cluster)!
  const pauses = random.chance(0.5)
  const until = (authority.clock.wall() + 86_400_000) as UnixMs
  authority.operate(pauses ? { act: 'pause', until } : { act: 'evict', id: 'eviction', node })
  return pauses ? `pause ${cluster}` : `evict ${node}`
}

/** A new process may have its session before its peers dial it again. */
export function start(wreck: Wreck, host: Host, random: Random): void {
  const { world } = wreck
  if (host.alive) return
  world.start(host.node)
  for (const { node } of wreck.hosts.filter((peer) => wreck.areLinked(host.node, peer.node))) {
    world.cut(host.node, node)
    world.after(random.between(0, 1_000), () => wreck.isBroken(host.node, node) || world.mend(host.node, node))
  }
}

/** The node is off while many blocks are decided, and returns with a disk that is slow for some seconds. */
function lag(wreck: Wreck, host: Host, random: Random): string {
  const { world } = wreck
  world.kill(host.node)
  for (let ms = 1_000; ms < 4_000; ms += 40) {
    world.after(ms, () => {
      const taker = wreck.hosts.find(({ alive }) => alive)
      if (taker !== undefined) world.submit(taker.node, `key-${world.now}-${host.node}`)
    })
  }
  world.after(4_000, () => {
    host.slowness.diskMs = 150
    start(wreck, host, random)
  })
  world.after(7_000, () => {
    host.slowness.diskMs = 0
  })
  return host.node
}
