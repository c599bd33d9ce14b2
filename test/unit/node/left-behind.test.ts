import type { ClusterId, Height, NodeId } from '@baton/shared/base/ids'
import { expect, test } from 'vitest'
import { describeWorld, lost, violations } from '../../support/world/checks.ts'
import type { Host } from '../../support/world/host.ts'
import {
  actsUnder,
  allIsWell,
  recovers,
  recoveryEnds,
  untilTurnOfC1,
  worldToRecover,
} from '../../support/world/recovering.ts'
import { epochOf, submitsUntilAcknowledged } from '../../support/world/settled.ts'
import { openCredential } from '../../support/world/statements.ts'
import type { World } from '../../support/world/world.ts'

/** One node is cut off from the whole network. It considers more entries held than the continuing log has. */
test('[GU3] a node that was cut off during a recovery and the next switch follows the continuing log', () => {
  const world = worldToRecover({ nodes: 4 })
  const left = world.host('c1-n2')
  world.kill('c1-n3')
  world.kill('c1-n4')
  submitsUntilAcknowledged(world, 3)
  for (const node of world.hosts.keys()) if (node !== left.node) world.cut(left.node, node)
  world.cutEdge(left.node)
  world.kill('c1-n1')
  const held = left.state.guard.knownHeld
  for (const node of ['c1-n3', 'c1-n4']) world.start(node)
  expect(
    world.run(30_000, () => epochOf(world, 'c1') === 2 && world.masterOf('c1')?.state.recovery === null),
    describeWorld(world),
  ).toBe(true)
  submitsUntilAcknowledged(world, 2)
  world.run(2_000)
  world.kill(world.masterOf('c1')!.node)
  expect(
    world.run(10_000, () => epochOf(world, 'c1') === 3),
    describeWorld(world),
  ).toBe(true)
  expect(left.state.guard.knownHeld).toBe(held)
  for (const node of world.hosts.keys()) if (node !== left.node) world.mend(left.node, node)
  world.mendEdge(left.node)
  expect(
    world.run(5_000, () => left.alive && left.state.guard.role.kind === 'following' && left.state.guard.role.attached),
    describeWorld(world),
  ).toBe(true)
  allIsWell(world)
})

/** The node has promised the recovering token, so the next token seems to follow directly. */
test('[GU3] a node that hears of a recovering grant, and then of the clean one after it, follows the continuing log', () => {
  const world = worldToRecover({ nodes: 4 })
  const left = world.host('c1-n2')
  world.kill('c1-n3')
  world.kill('c1-n4')
  submitsUntilAcknowledged(world, 3)
  isolated(world, left.node)
  world.kill('c1-n1')
  for (const node of ['c1-n3', 'c1-n4']) world.start(node)
  expect(
    world.run(30_000, () => epochOf(world, 'c1') === 2 && world.masterOf('c1')?.state.recovery === null),
    describeWorld(world),
  ).toBe(true)
  world.run(2_000)
  const grant = openCredential(world.masterOf('c1')!.state.peers.masterships.get('c1' as ClusterId)!.credential)!
  world.kill(world.masterOf('c1')!.node)
  expect(
    world.run(10_000, () => epochOf(world, 'c1') === 3),
    describeWorld(world),
  ).toBe(true)
  left.feed({ kind: 'granted', from: null, grants: [grant] })
  world.run(100)
  expect(left.state.log.outgoingTransfer).not.toBeNull()
  for (const node of world.hosts.keys()) if (node !== left.node) world.mend(left.node, node)
  world.mendEdge(left.node)
  expect(
    world.run(5_000, () => left.alive && left.state.guard.role.kind === 'following' && left.state.guard.role.attached),
    describeWorld(world),
  ).toBe(true)
  allIsWell(world)
})

/** An old master that keeps running, cut off from all others. */
function isolated(world: World, node: NodeId): void {
  world.cutEdge(node)
  for (const other of world.hosts.keys()) if (other !== node) world.cut(node, other)
}

test('[RC2] an old master that is one height ahead of all others, and has proposed there, is not contradicted', () => {
  const world = worldToRecover()
  const next = untilTurnOfC1(world)
  submitsUntilAcknowledged(world, 1)
  world.run(200)
  const height = (world.host('c2-n1').state.chain.tip.height + 3) as Height
  expect(next).toBeLessThan(height)
  // After two more blocks, the next height is the one before c1's turn to propose.
  for (let n = 0; n < 2; n++) {
    submitsUntilAcknowledged(world, 1)
    world.run(200)
  }
  expect((height + 1) % 4).toBe(0)
  world.kill('c1-n3')
  const old = world.host('c1-n1')
  const others = ['c2-n1', 'c3-n1', 'c4-n1']
  world.submit('c1-n1', 'ahead')
  expect(
    world.run(1_000, () => others.every((node) => hasPolka(world.host(node), height))),
    describeWorld(world),
  ).toBe(true)
  for (const a of others) for (const b of others) if (a < b) world.clog(a, b)
  expect(
    world.run(100, () => old.state.chain.tip.height === height),
    describeWorld(world),
  ).toBe(true)
  for (const node of others) world.clog('c1-n1', node)
  world.submit('c1-n1', 'unseen')
  expect(
    world.run(100, () => old.state.log.acts.some(({ content }) => content.height === height + 1)),
    describeWorld(world),
  ).toBe(true)
  world.run(5)
  isolated(world, old.node)
  world.kill('c1-n2')
  world.start('c1-n3')
  for (const node of others) expect(world.host(node).state.chain.tip.height).toBe(height - 1)
  const host = recovers(world, 'c1-n3')
  expect(
    world.run(1_000, () => host.state.recovery?.horizon === height),
    describeWorld(world),
  ).toBe(true)
  for (const a of others) for (const b of others) if (a < b) world.mend(a, b)
  recoveryEnds(world, host)
  submitsUntilAcknowledged(world, 3)
  expect(Math.min(...actsUnder(host, 2))).toBeGreaterThanOrEqual(height + 2)
  expect(violations(world)).toEqual([])
  // It reconnects to a network with newer tokens.
  for (const other of world.hosts.keys()) if (other !== old.node) world.mend(old.node, other)
  world.mendEdge(old.node)
  allIsWell(world)
  expect(lost(world)).toEqual([])
})

function hasPolka({ state: { consensus } }: Host, height: Height): boolean {
  return consensus.kind === 'running' && consensus.height === height && consensus.progress.step === 'precommit'
}
