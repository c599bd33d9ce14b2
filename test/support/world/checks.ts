/** What must hold in a world at any time, and what must hold after all faults are repaired. Each function returns the problems it finds. */

import { restoreWaits } from '@baton/shared/core/mastership/registry/eligibility/restore-best'
import type { Registry } from '@baton/shared/core/mastership/registry/types'
import { isLeading } from '@baton/shared/core/node/state'
import { isChangeNotice } from '@baton/shared/trust/change-notice'
import type { World } from './world.ts'

/** All breaches so far, including those that a recount finds now, and a contradiction that a fallback excuses. */
export function violations(world: World): readonly string[] {
  world.watch.recount()
  const { breaches, excused } = world.watch
  return excused === null ? breaches : [...breaches, `excused: ${excused.invariant}: ${excused.sentence}`]
}

/** Acknowledged transactions that a running node lacks. */
export function lost(world: World): readonly string[] {
  const found: string[] = []
  for (const host of world.presentHosts()) {
    if (!host.alive) continue
    for (const id of world.acknowledged) {
      if (host.store.transaction(id) === null) found.push(`${host.node} lost ${id.slice(0, 8)}`)
    }
  }
  return found
}

/** True when all running nodes have the same last executed block. */
export function agree(world: World): boolean {
  const tips = world
    .presentHosts()
    .filter(({ alive, traitor }) => alive && !traitor)
    .map(({ state }) => state.chain.tip.hash)
  return new Set(tips).size === 1
}

/**
 * Why a repaired world is not back to normal yet. Normal means: every node runs and is electable, and each cluster has
 * one master with its standbys. All have the proofs of all changes of the members.
 */
export function unsettled(world: World): readonly string[] {
  const found: string[] = []
  const { present } = world.watch.voters.newest
  const changes = world.watch.voters.series.length - 1
  for (const { cluster, policy } of world.clusters.filter((one) => present.includes(one.cluster))) {
    const hosts = world.nodesOf(cluster)
    const standbys = Math.min(policy.syncReplicas, hosts.length - 1)
    const leading = hosts.filter(({ alive, state }) => alive && isLeading(state))
    if (leading.length !== 1) found.push(`${cluster} has ${leading.length} masters`)
    const role = leading[0]?.state.guard.role
    if (role?.kind === 'leading' && role.required.syncSet.length <= standbys) {
      found.push(`${cluster} has only ${role.required.syncSet} in its sync set`)
    }
    for (const { node, alive, state, proofs } of hosts) {
      if (!alive) found.push(`${node} is down`)
      else if (state.log.resync !== null) found.push(`${node} must re-sync: ${state.log.resync}`)
      else if (proofs.filter(isChangeNotice).length < changes) found.push(`${node} lacks the proof of a change`)
    }
  }
  if (world.directory.proofs.changes().length < changes) found.push('the directory lacks the proof of a change')
  if (!agree(world)) found.push('tips differ')
  return found
}

/** One line per node, for the message of a failed test. */
export function describeWorld(world: World): string {
  const hosts = [...world.hosts.values()].map(({ node, alive, frozen, state: s }) => {
    const { guard } = s
    const role = guard.role
    const follows = role.kind === 'following' ? ` ${role.master} ${role.attached ? 'attached' : 'loose'}` : ''
    const leads =
      role.kind === 'leading'
        ? ` v${role.required.version} sync ${role.required.syncSet} pending ${role.required.pending} held ${role.held}` +
          ` ${JSON.stringify(role.reshaping)} suspects ${[...role.suspects]}` +
          ` followers ${[...role.followers].map(([n, f]) => `${n}:${f.acked.index}/${f.sent}`)}`
        : ''
    return (
      `${node} ${alive ? (frozen ? 'frozen' : 'up') : 'down'} ${s.election.role.kind} ${role.kind}${follows}` +
      ` token ${guard.token.epoch} log ${guard.base.index}..${guard.last.index} known held ${guard.knownHeld}` +
      ` ${s.consensus.kind} tip ${s.chain.tip.height} decided ${[...s.log.decided.keys()]}${leads}` +
      `${s.log.resync === null ? '' : ` resync ${s.log.resync}`}` +
      `${s.log.catchUp === null ? '' : ` catching up to ${s.log.catchUp.target} from ${s.log.catchUp.peer}`}`
    )
  })
  const registries = [...world.authorities.values()].map(({ cluster, state }) =>
    describeRegistry(cluster, state.registry),
  )
  const rejected = world.rejected.slice(-12).map(({ node, why }) => `rejected by ${node}: ${why}`)
  return [...hosts, ...registries, ...rejected].join('\n')
}

export function describeRegistry(cluster: string, registry: Registry): string {
  if (registry.status === 'absent') return `registry ${cluster}: absent`
  if (registry.status === 'unfounded')
    return `registry ${cluster}: unfounded, ${registry.frozen ?? restoreWaits(registry)}`
  const { generation, epoch, version, master, syncSet, frozen, recovery, pause, bars } = registry
  const waits = restoreWaits(registry)
  return (
    `registry ${cluster}: epoch ${generation}.${epoch} v${version} ${master} of ${syncSet}` +
    `${frozen === null ? '' : `, frozen: ${frozen}`}${waits === null ? '' : `, ${waits}`}` +
    `${recovery === null ? '' : ', recovering'}${pause === null ? '' : ', paused'}${bars.length === 0 ? '' : `, bars ${bars}`}`
  )
}
