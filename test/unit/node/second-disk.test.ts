import type { ClusterId, Instant } from '@baton/shared/base/ids'
import { holdsOnly } from '@baton/shared/core/node/delivery/told'
import { stopObstacle } from '@baton/shared/core/node/moves/can-stop'
import { onlyLogged } from '@baton/shared/core/node/peers/later-copies'
import { workingHeight } from '@baton/shared/core/node/recovery/epoch-ack'
import { tipHeight } from '@baton/shared/core/node/state'
import { expect, test } from 'vitest'
import { reasonsOf } from '../../../node-runtime/src/daemon/status/health.ts'
import { miscounting } from '../../sim/faults/miscounting.ts'
import { violations } from '../../support/world/checks.ts'
import { settledWorld, submitsUntilAcknowledged, syncSetOf } from '../../support/world/settled.ts'

function withWrongHolder() {
  const world = settledWorld({ clusters: 4, nodes: 2, durability: 'required' })
  world.moves.measure()
  world.miscount('c1-n1', miscounting(world.application))
  for (let second = 0; second < 15; second++) {
    world.submit('c2-n1', `key-${second}`)
    world.run(1_000)
  }
  return world
}

test('[RG5, RG9] a node that is quarantined for wrong results holds the log, is reported as no standby, and does not take over', () => {
  const world = withWrongHolder()
  expect(world.authorities.get('c1' as ClusterId)!.view()).toMatchObject({ master: 'c1-n2', bars: ['c1-n1'] })
  expect(syncSetOf(world, 'c1')).toContain('c1-n1')
  const { state, clock } = world.host('c1-n2')
  const ports = {
    state,
    now: clock.now() as Instant,
    majority: null,
    chainAlert: null,
    revoked: null,
    authorityConnected: true,
  }
  const reasons = reasonsOf({ ...ports, patienceMs: 1_000, links: { isHeard: () => true } } as never)
  expect(reasons.map(({ code }) => code)).toEqual(['no-standby'])
  world.kill('c1-n2')
  world.run(5_000)
  expect(world.masterOf('c1' as ClusterId)).toBeNull()
  expect(violations(world)).toEqual([])
})

test('[GU4] a node with wrong results keeps later blocks on its disk, and only two heights in memory', () => {
  const world = withWrongHolder()
  const holder = world.host('c1-n1')
  const { acts, bodies, decided } = holder.state.log
  const behind = tipHeight(world.host('c1-n2').state) - tipHeight(holder.state)
  expect(behind).toBeGreaterThan(10)
  expect(holder.disk.entries.filter(({ kind }) => kind === 'decided').length).toBeGreaterThanOrEqual(behind)
  const actHeights = new Set(acts.map(({ content }) => content.height))
  for (const kept of [decided, bodies, actHeights]) expect(kept.size).toBeLessThanOrEqual(2)
  expect(workingHeight(holder.state)).toBe(workingHeight(world.host('c1-n2').state))
})

test('[GU4] a node with wrong results loads a bounded part of its log at a start, and knows how far its cluster has voted', () => {
  const world = withWrongHolder()
  for (let block = 0; block < 70; block++) {
    world.submit('c2-n1', `later-${block}`)
    world.run(200)
  }
  const holder = world.host('c1-n1')
  expect(holder.disk.entries.filter(({ kind }) => kind === 'decided').length).toBeGreaterThan(80)
  const voted = workingHeight(holder.state)
  world.kill('c1-n1')
  world.start('c1-n1')
  expect(holder.state.log.decided.size).toBeLessThanOrEqual(65)
  expect(workingHeight(holder.state)).toBe(voted)
})

test('[GU4, RT11] a corrected node of a lone member loads a bounded part of its log, and executes all of it without a peer', () => {
  const world = settledWorld({ clusters: 1, nodes: 2, durability: 'required' })
  const [master, holder] = [world.host('c1-n1'), world.host('c1-n2')]
  world.miscount(holder.node, miscounting(world.application))
  for (let block = 0; block < 3; block++) submitsUntilAcknowledged(world, 1)
  const early = master.disk.copy()
  for (let block = 0; block < 140; block++) submitsUntilAcknowledged(world, 1)
  world.run(300)
  const { height, hash } = master.state.chain.tip
  for (const { node } of [master, holder]) world.kill(node)
  world.repair(holder.node)
  const { resync } = holder.disk
  holder.copyState({ disk: early } as never)
  holder.disk.resync = resync
  world.start(holder.node)
  expect(holder.state.log.decided.size).toBeLessThanOrEqual(65)
  expect(onlyLogged(holder.state)).toBe(height)
  world.run(5_000)
  expect(holder.state.chain.tip).toMatchObject({ height, hash })
  expect(holder.state.log.onDisk).toBeNull()
})

test.each([0, 1])(
  '[EL13, RG5] of two followers with wrong results, one can stop, and the member then still votes; own arbiters: %i',
  (majorities) => {
    const world = settledWorld({ clusters: 2, nodes: 3, durability: 'required', majorities })
    const arbiters = majorities === 0 ? null : (['c1-n1', 'c1-n2', 'c1-n3'] as never)
    world.moves.measure()
    for (const node of ['c1-n2', 'c1-n3']) world.miscount(node, miscounting(world.application))
    for (let writes = 0; writes < 3; writes++) submitsUntilAcknowledged(world, 1)
    world.run(3_000)
    const { state, clock } = world.host('c1-n1')
    const facts = { now: clock.now(), wallClock: clock.wall() as never, arbiters, share: null, turn: null }
    const standby = syncSetOf(world, 'c1').find((node) => node !== 'c1-n1')!
    expect(stopObstacle(state, standby as never, facts)).toBeNull()
    world.kill(standby)
    submitsUntilAcknowledged(world, 1)
  },
)

test('[EL13, RG5] a standby that only holds the log counts for nothing once its link has closed', () => {
  const world = withWrongHolder()
  world.kill('c1-n1')
  world.run(20)
  const { state, clock } = world.host('c1-n2')
  const facts = { now: clock.now(), wallClock: clock.wall() as never, arbiters: null, share: null, turn: null }
  expect(holdsOnly(state, 'c1-n1' as never, facts.now)).toBe(true)
  expect(stopObstacle(state, 'c1-n2' as never, facts)).toBe('the standby c1-n1 is not ready')
})
