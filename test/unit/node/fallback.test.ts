/** RC3: a recovery that lacks a log ends only when the chain has stood still for `recoverAfter`. */

import type { LogIndex, NodeId } from '@baton/shared/base/ids'
import { awaitsFallback, heldLog, missingLogs } from '@baton/shared/core/node/recovery/ending'
import { expect, test } from 'vitest'
import type { Host } from '../../support/world/host.ts'
import type { WorldOptions } from '../../support/world/network.ts'
import {
  allIsWell,
  eventsOf,
  killCluster,
  operate,
  RECOVER_AFTER,
  recovers,
  recoveryEnds,
  worldToRecover,
} from '../../support/world/recovering.ts'
import type { World } from '../../support/world/world.ts'

const ALMOST = RECOVER_AFTER - 300

/** Both nodes of c1 stop, and only the master starts again. */
function withoutStandby(options: Partial<WorldOptions>): World {
  const world = worldToRecover({ nodes: 2, codec: false, ...options })
  killCluster(world, 'c1')
  world.start('c1-n1')
  return world
}

/** c4 is dead, so the chain needs the vote of c1. The master of c1 has waited for a while. */
function standingStill(): { readonly world: World; readonly host: Host } {
  const world = withoutStandby({})
  killCluster(world, 'c4')
  const host = recovers(world, 'c1-n1')
  staysRecovering(world, host, ALMOST)
  return { world, host }
}

function staysRecovering(world: World, host: Host, forMs: number): void {
  expect(world.run(forMs, () => host.state.recovery === null)).toBe(false)
}

function fallsBack(world: World, host: Host): void {
  recoveryEnds(world, host, 1_500)
  expect(eventsOf(host, 'recovery-fallback')).toMatchObject([{ missing: ['c1-n2'] }])
  expect(world.watch.fallbacks).toBe(1)
}

test('[RC3 RG2] a network of one cluster goes on without the log of its standby after recoverAfter, and says so', () => {
  const world = withoutStandby({ clusters: 1 })
  const host = recovers(world, 'c1-n1')
  staysRecovering(world, host, ALMOST)
  fallsBack(world, host)
  allIsWell(world)
})

test('[RC3] there is no fallback while the chain goes on: the recovery ends by height', () => {
  const world = withoutStandby({})
  const host = recovers(world, 'c1-n1')
  recoveryEnds(world, host)
  expect([eventsOf(host, 'recovery-horizon').length, world.watch.fallbacks]).toEqual([1, 0])
})

test('[RC3 RC4] a cluster that the chain needs falls back, and does not call itself stuck before', () => {
  const { world, host } = standingStill()
  fallsBack(world, host)
  expect(eventsOf(host, 'recovery-stuck')).toEqual([])
  allIsWell(world)
})

test('[RC3] the time does not run while the master is not linked with a quorum, and then begins again', () => {
  const { world, host } = standingStill()
  world.cut(host.node, 'c3-n1')
  staysRecovering(world, host, 2 * RECOVER_AFTER)
  world.mend(host.node, 'c3-n1')
  staysRecovering(world, host, ALMOST)
  fallsBack(world, host)
})

test('[RC3 EL2] the time begins again after a stall of the master', () => {
  const { world, host } = standingStill()
  host.feed({ kind: 'stalled', ms: 1_000 })
  staysRecovering(world, host, ALMOST)
  fallsBack(world, host)
})

test('[RC3] the time does not run while the master is behind the others', () => {
  const { world, host } = standingStill()
  expect(awaitsFallback(host.state, world.now)).toBe(true)
  const heights = new Map([...host.state.peers.heights].map(([node, height]) => [node, height + 1]))
  expect(awaitsFallback({ ...host.state, peers: { ...host.state.peers, heights } }, world.now)).toBe(false)
})

test('[RC3 GU1] a log that was read counts only when the barrier of this master is held', () => {
  const { state } = standingStill().host
  const { role } = state.guard
  if (role.kind !== 'leading') throw new Error('it does not lead')
  const guard = { ...state.guard, role: { ...role, barrier: (role.held + 1) as LogIndex } }
  expect([heldLog(state)?.from, heldLog({ ...state, guard })]).toEqual(['c1-n1', null])
})

test('[RC3 EL6] a log that seems short is missed until it is read, but ends no recovery by itself', () => {
  const { state } = standingStill().host
  const view = state.election.view!
  const withMark = (whole: string, short: string) => {
    const lastClean = { ...view.lastClean!, syncSet: [whole as NodeId], short: [short as NodeId] }
    const marked = { ...state, election: { ...state.election, view: { ...view, lastClean } } }
    return { missing: missingLogs(marked), believed: heldLog(marked)?.from }
  }
  expect(withMark('c1-n1', 'c1-n2')).toEqual({ missing: ['c1-n2'], believed: 'c1-n1' })
  expect(withMark('c1-n2', 'c1-n1')).toEqual({ missing: ['c1-n2'], believed: undefined })
})

test.each([
  ['signs for an engine beside another member', { signs: true, clusters: 2 }],
  ['recovers by operator', { policy: { recovery: 'operator' } }],
] as const)('[RC3 RG2 SG1] a cluster that %s recovers only when told to, and never falls back', (_, options) => {
  const world = withoutStandby({ clusters: 1, ...options })
  expect(world.run(2 * RECOVER_AFTER, () => world.masterOf('c1') !== null)).toBe(false)
  operate(world, 'c1', { act: 'fence', nodes: ['c1-n2' as never] })
  const host = recovers(world, 'c1-n1')
  staysRecovering(world, host, 3 * RECOVER_AFTER)
  world.start('c1-n2')
  recoveryEnds(world, host, 1_000)
  expect(world.watch.fallbacks).toBe(0)
})
