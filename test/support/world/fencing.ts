/** What an operator does for a registry that stays frozen: no more than its advice says. */
import { awaiting } from '@baton/shared/core/mastership/registry/eligibility/restore-best'
import { missingFirstNodes } from '@baton/shared/core/mastership/registry/grants/founding'
import type { OperatorAction } from '@baton/shared/core/mastership/registry/messages'
import { whyStill } from '@baton/shared/core/mastership/registry/operators/self-restore'
import type { WorldAuthority } from './authority.ts'
import type { World } from './world.ts'

/** `baton fence` for the named hosts if all are off, or the first step of `baton recovery continue`. Null: there is nothing to do but wait. */
export function advisedFence(world: World, { state, clock, cluster }: WorldAuthority): OperatorAction | null {
  const { registry, hearing } = state
  if (registry.status === 'absent') return null
  const advice =
    whyStill({ registry, hearing }, clock.now()) ??
    (registry.status === 'unfounded' ? awaiting(missingFirstNodes(registry)) : null)
  if (advice?.includes('baton recovery continue')) return { act: 'fence', nodes: [] }
  const named = advice?.split('baton fence ')[1]?.split(' ') ?? []
  const hosts = world.nodesOf(cluster).filter(({ node }) => named.includes(node))
  if (hosts.length === 0 || hosts.some(({ alive }) => alive)) return null
  return { act: 'fence', nodes: hosts.map(({ node }) => node) }
}

/** `baton fence` for the hosts of the cluster that are off. If all run, this is the first step of `baton recovery continue`. */
export function fenceDeadHosts(world: World, authority: WorldAuthority): void {
  const nodes = world.nodesOf(authority.cluster).flatMap(({ node, alive }) => (alive ? [] : node))
  const { registry } = authority.state
  if (registry.status === 'founded' && registry.frozen === null && registry.restore === null)
    authority.operate({ act: 'fence', nodes: nodes.filter((node) => registry.nodes.has(node)) })
}
