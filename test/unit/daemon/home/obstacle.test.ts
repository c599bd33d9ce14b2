import type { Instant, NodeId, SiteId, UnixMs } from '@baton/shared/base/ids'
import { findHeir, findObstacle } from '@baton/shared/core/node/moves/obstacle'
import type { NodeState } from '@baton/shared/core/node/state'
import type { RegistryView } from '@baton/shared/formats/registry-view'
import { expect, test } from 'vitest'
import { settledWorld } from '../../../support/world/settled.ts'

const world = settledWorld()
const { state } = world.host('c1-n1')
const time = { now: world.now, wallClock: 1_000 as UnixMs }

function withView(changes: Partial<RegistryView>): NodeState {
  return { ...state, election: { ...state.election, view: { ...state.election.view!, ...changes } } }
}

function withStandby(changes: object): NodeState {
  const peers = new Map(state.election.peers)
  const standby = peers.get('c1-n2' as NodeId)!
  peers.set('c1-n2' as NodeId, { ...standby, heartbeat: { ...standby.heartbeat!, ...changes } })
  return { ...state, election: { ...state.election, peers } }
}

test('[EL9] there is no obstacle in a healthy cluster, also after the end of a pause', () => {
  expect(findObstacle(state, null, time)).toBeNull()
  expect(findObstacle(withView({ pause: { by: 'ann', why: 'firewall', until: 999 as UnixMs } }), null, time)).toBeNull()
})

test.each<[string, NodeState]>([
  ['ann has paused switches', withView({ pause: { by: 'ann', why: 'firewall', until: 1_001 as UnixMs } })],
  ['a node is quarantined', withView({ bars: ['c1-n3' as NodeId] })],
  ['the cluster is recovering', withView({ recovering: true })],
  ['a switchover is planned', withView({ switchover: { id: 's-1' } as never })],
  ['c1-n2 is stalled', withStandby({ stalled: true })],
  ['the chain has stalled', { ...state, heights: { ...state.heights, heightSince: (world.now - 30_001) as Instant } }],
])('[EL9] a master stays where it is while %s', (why, changed) => {
  expect(findObstacle(changed, null, time)).toBe(why)
})

test('[EL9] an alert of the master keeps it where it is', () => {
  expect(findObstacle(state, 'no-standby', time)).toBe('alert no-standby')
})

test('[EL9] only an electable node of the sync set can take over at home', () => {
  const there = world.host('c1-n2').site
  expect(findHeir(state, there, () => false, time)).toBe('c1-n2')
  expect(findHeir(state, there, (node) => node === 'c1-n2', time)).toBeNull()
  expect(findHeir(state, 'elsewhere' as SiteId, () => false, time)).toBeNull()
  expect(findHeir(withStandby({ electable: false }), there, () => false, time)).toBeNull()
  expect(findHeir(withView({ syncSet: ['c1-n1' as NodeId] }), there, () => false, time)).toBeNull()
})
