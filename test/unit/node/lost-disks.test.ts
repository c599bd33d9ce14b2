/** RG6: a cluster that has lost all its disks gets a master again. */
import { isLeading } from '@baton/shared/core/node/state'
import { describe, expect, test } from 'vitest'
import { times } from '../../checks/long.ts'
import { describeWorld, violations } from '../../support/world/checks.ts'
import type { Host } from '../../support/world/host.ts'
import { clusterRecovers, loseDisks, smallWorld } from '../../support/world/lost-disks.ts'
import {
  actsUnder,
  allIsWell,
  eventsOf,
  killCluster,
  operate,
  RECOVER_AFTER,
  recoveryEnds,
  startCluster,
} from '../../support/world/recovering.ts'
import { epochOf, submitsUntilAcknowledged } from '../../support/world/settled.ts'
import { World } from '../../support/world/world.ts'

/** RC2: it votes from H + 2 on, and not earlier. */
function votesAboveItsHorizon(world: World, host: Host): void {
  const [horizon] = eventsOf(host, 'recovery-horizon')
  submitsUntilAcknowledged(world, 5)
  const acts = actsUnder(host, epochOf(world, 'c1'))
  expect(acts.length).toBeGreaterThan(0)
  expect(Math.min(...acts)).toBeGreaterThanOrEqual(horizon!.height + 2)
}

describe('a cluster whose disks are all empty', () => {
  test.each([
    [4, 1, 0],
    [4, 2, 0],
    [4, 3, 0],
    // f = 2, so one cluster may be dead while another recovers.
    [7, 1, 1],
    [7, 2, 1],
  ])(
    '[RG6 RC1 RC2 GU5] gets a master again, which votes from H + 2 on: %i clusters of %i hosts, %i dead',
    (clusters, nodes, dead) => {
      const world = smallWorld({ clusters, nodes })
      if (dead > 0) killCluster(world, 'c2')
      const before = world.host('c3-n1').state.chain.tip.height
      loseDisks(world, 'c1')
      const host = clusterRecovers(world, 'c1')
      expect(host.state.chain.tip.height).toBeGreaterThanOrEqual(before)
      recoveryEnds(world, host)
      votesAboveItsHorizon(world, host)
      allIsWell(world)
    },
  )

  test.each([
    [3, 1],
    [3, 2],
    [3, 3],
  ])('[RC4 RG6] with f = 0, waits until an operator ends the recovery: %i clusters of %i hosts', (clusters, nodes) => {
    const world = smallWorld({ clusters, nodes })
    loseDisks(world, 'c1')
    const host = clusterRecovers(world, 'c1')
    world.run(3 * RECOVER_AFTER)
    expect(eventsOf(host, 'recovery-stuck').length).toBeGreaterThan(0)
    expect(actsUnder(host, epochOf(world, 'c1'))).toEqual([])
    expect(violations(world)).toEqual([])
    operate(world, 'c1', { act: 'end-recovery' })
    recoveryEnds(world, host)
    submitsUntilAcknowledged(world, 3)
  })

  test('[RC4 RG6] when more than f clusters recover at once, operators end it', () => {
    const world = smallWorld({ clusters: 4, nodes: 2 })
    for (const cluster of ['c1', 'c2']) loseDisks(world, cluster)
    const masters = ['c1', 'c2'].map((cluster) => clusterRecovers(world, cluster))
    world.run(2 * RECOVER_AFTER)
    expect(masters.every(({ state }) => state.recovery !== null)).toBe(true)
    operate(world, 'c1', { act: 'end-recovery' })
    for (const host of masters) recoveryEnds(world, host)
    submitsUntilAcknowledged(world, 3)
  })

  test('[RG6] gets a master at once when an operator allows a node to take over with loss of data', () => {
    const world = smallWorld({ clusters: 4, nodes: 2 })
    for (const cluster of ['c2', 'c3', 'c4']) killCluster(world, cluster)
    loseDisks(world, 'c1')
    // No other cluster is left that could report that its votes are missing.
    world.run(5 * RECOVER_AFTER)
    expect(world.masterOf('c1')).toBeNull()
    operate(world, 'c1', { act: 'allow-data-loss', node: 'c1-n2' as never })
    expect(clusterRecovers(world, 'c1').node).toBe('c1-n2')
    for (const cluster of ['c2', 'c3', 'c4']) startCluster(world, cluster)
    recoveryEnds(world, world.host('c1-n2'))
    allIsWell(world)
  })
})

describe('when the old disks are found later', () => {
  test('[RC3 RG2] an old log that was put back does not end the recovery when others have seen acts that it lacks', () => {
    let refused = 0
    // Whether the others have seen such an act depends on the seed.
    for (let seed = 1; seed <= (refused === 0 ? 24 : times(24, 1)); seed++) {
      const world = smallWorld({ clusters: 3, nodes: 2, seed, jitterMs: 3, commitMs: 2 })
      const copy = world.host('c1-n2').disk.copy()
      const ageMs = 20 + ((seed * 7) % 41) * 3
      for (let at = 0; at < ageMs; at += 4) world.after(at, () => world.submit('c2-n1', `key-${at}`))
      world.run(ageMs)
      for (const { node } of world.nodesOf('c1')) world.kill(node)
      world.wipe('c1-n1')
      world.host('c1-n2').putBack(copy)
      world.start('c1-n1')
      const host = clusterRecovers(world, 'c1')
      world.start('c1-n2')
      for (let n = 0; n < 20; n++) world.after(n * 25, () => world.submit('c3-n1', `later-${n}`))
      world.run(1_000)
      expect(eventsOf(host, 'legacy-taken')).toHaveLength(1)
      // Acts that never arrived do not bind the cluster: two acts contradict each other only when one node has both.
      const told = [...world.hosts.values()].flatMap((one) => one.events.map(({ event }) => event))
      expect(
        told.filter((event) => event.kind === 'equivocation'),
        `seed ${seed}`,
      ).toEqual([])
      if (host.state.recovery !== null) refused += 1
    }
    expect(refused).toBeGreaterThan(0)
  })

  test.each([1, 2])(
    '[RG6 RG2 EL6] and replace the new ones, the cluster contradicts nothing and continues: %i hosts',
    (nodes) => {
      const world = smallWorld({ clusters: 4, nodes })
      const hosts = world.nodesOf('c1')
      const old = hosts.map((host) => [host, host.disk.copy()] as const)
      loseDisks(world, 'c1')
      recoveryEnds(world, clusterRecovers(world, 'c1'))
      submitsUntilAcknowledged(world, 5)
      for (const { node } of hosts) world.kill(node)
      for (const [host, disk] of old) host.putBack(disk)
      world.watch.forgets(hosts[0]!.cluster)
      for (const { node } of hosts) world.start(node)
      expect(
        world.run(10 * RECOVER_AFTER, () => epochOf(world, 'c1') > 2 && world.masterOf('c1')?.state.recovery === null),
        describeWorld(world),
      ).toBe(true)
      allIsWell(world)
    },
  )
})

describe('when no other cluster can help', () => {
  test('[RG6 RC4] a network of one cluster starts again after two acts of its operator', () => {
    const world = smallWorld({ clusters: 1, nodes: 2 })
    loseDisks(world, 'c1')
    world.run(5 * RECOVER_AFTER)
    expect(world.masterOf('c1')).toBeNull()
    operate(world, 'c1', { act: 'allow-data-loss', node: 'c1-n1' as never })
    const host = clusterRecovers(world, 'c1')
    operate(world, 'c1', { act: 'end-recovery' })
    recoveryEnds(world, host)
    submitsUntilAcknowledged(world, 3)
  })

  test('[RG6 RG8] a registry that was restored after the disks were lost makes a recovering grant', () => {
    const world = smallWorld({ clusters: 4, nodes: 2 })
    loseDisks(world, 'c1')
    operate(world, 'c1', { act: 'freeze' })
    recoveryEnds(world, clusterRecovers(world, 'c1', 6 * RECOVER_AFTER))
    expect(world.masterOf('c1')!.state.guard.token.generation).toBe(1)
    allIsWell(world)
  })
})

describe('a cluster whose nodes must all re-sync', () => {
  test.each([1, 2, 3])('[RG6 EL6] gets a master again, whatever is left of their logs: %i hosts', (nodes) => {
    const world = smallWorld({ clusters: 4, nodes })
    const hosts = world.nodesOf('c1')
    for (const { node } of hosts) world.kill(node)
    submitsUntilAcknowledged(world, 3)
    for (const host of hosts) {
      host.disk.resync = { needed: true, why: 'its log lacks an act that others have seen' }
      world.start(host.node)
    }
    const host = clusterRecovers(world, 'c1')
    expect(host.state.log.resync).toBeNull()
    recoveryEnds(world, host)
    // The rest of those logs does not end the recovery early.
    votesAboveItsHorizon(world, host)
    allIsWell(world)
  })

  test.each([2, 3])(
    '[RG6 EL6] also when all disks were put back to a state before a failover that only other clusters know of: %i hosts',
    (nodes) => {
      const world = smallWorld({ clusters: 4, nodes })
      const hosts = world.nodesOf('c1')
      const copies = hosts.map((host) => [host, host.disk.copy()] as const)
      const heir = hosts[1]!
      world.kill('c1-n1')
      expect(world.run(5_000, () => isLeading(heir.state))).toBe(true)
      world.start('c1-n1')
      submitsUntilAcknowledged(world, 5)
      world.run(2_000)
      for (const { node } of hosts) world.kill(node)
      for (const [host, disk] of copies) host.putBack(disk)
      for (const { node } of hosts) world.start(node)
      recoveryEnds(world, clusterRecovers(world, 'c1', 6 * RECOVER_AFTER))
      expect(world.authorities.get(heir.cluster)!.grants.slice(1)).toMatchObject([
        { epoch: 2, node: heir.node, recovering: false },
        { epoch: 3, recovering: true },
      ])
      allIsWell(world)
    },
  )

  test('[RG6 RG5] with required durability, needs its second disk to continue', () => {
    const world = smallWorld({ clusters: 4, nodes: 2, durability: 'required' })
    loseDisks(world, 'c1')
    recoveryEnds(world, clusterRecovers(world, 'c1'))
    allIsWell(world)
  })

  test('[RG6 MJ1] also recovers with arbiter nodes, as long as these remember the registry', () => {
    const world = smallWorld({ clusters: 4, nodes: 3, majorities: 4 })
    const hosts = world.nodesOf('c1')
    for (const { node } of hosts) world.kill(node)
    for (const host of hosts) {
      host.disk.resync = { needed: true, why: 'its log lacks an act that others have seen' }
      world.start(host.node)
    }
    recoveryEnds(world, clusterRecovers(world, 'c1'))
    allIsWell(world)
  })
})

describe('a node with a complete log comes first', () => {
  test.each([
    ['is frozen', 'takes over cleanly', 'freeze', 'thaw', false],
    ['is down', 'recovers with its own log', 'kill', 'start', true],
  ] as const)('[RG6 EL6 RG2] a standby that %s for less than recoverAfter %s', (_, __, leave, comeBack, recovering) => {
    const world = smallWorld({ clusters: 4, nodes: 2 })
    world[leave]('c1-n2')
    world.kill('c1-n1')
    world.wipe('c1-n1')
    world.start('c1-n1')
    world.run(RECOVER_AFTER - 500)
    expect(world.masterOf('c1')).toBeNull()
    world[comeBack]('c1-n2')
    const standby = world.host('c1-n2')
    recoveryEnds(world, standby, 3 * RECOVER_AFTER)
    const { grants } = world.authorities.get(standby.cluster)!
    expect(grants.slice(1)).toMatchObject([{ node: standby.node, recovering }])
    allIsWell(world)
  })

  test('[RG6 RC3] a standby that comes back later transfers its log, which ends a recovery that would need an operator', () => {
    const world = smallWorld({ clusters: 3, nodes: 2 })
    world.kill('c1-n2')
    world.kill('c1-n1')
    world.wipe('c1-n1')
    world.start('c1-n1')
    const host = clusterRecovers(world, 'c1')
    world.run(RECOVER_AFTER)
    expect(host.state.recovery).not.toBeNull()
    world.start('c1-n2')
    recoveryEnds(world, host)
    expect(eventsOf(host, 'legacy-taken')).toMatchObject([{ from: 'c1-n2' }])
    allIsWell(world)
  })

  test('[RG6] a standby that reaches the authority but not the other nodes takes over', () => {
    const world = smallWorld({ clusters: 4, nodes: 2 })
    for (const { node } of world.hosts.values()) if (node !== 'c1-n2') world.cut('c1-n2', node)
    world.kill('c1-n1')
    world.wipe('c1-n1')
    world.start('c1-n1')
    world.run(2 * RECOVER_AFTER)
    const grants = world.authorities.get('c1' as never)!.grants.slice(1)
    expect(grants).toMatchObject([{ node: 'c1-n2', recovering: false }])
  })
})

describe('a founder', () => {
  test.each([1, 2])(
    '[RG6 RG2] whose disk was lost before its first grant arrived gets a master for its cluster again: %i hosts',
    (nodes) => {
      const world = new World({ clusters: 4, nodes, policy: { recoverAfterMs: RECOVER_AFTER } })
      const founder = world.host('c1-n1')
      const { state } = world.authorities.get(founder.cluster)!
      expect(state.registry.status).toBe('unfounded')
      // Its grant is still in transit.
      expect(world.run(1_000, () => world.authorities.get(founder.cluster)!.state.registry.status === 'founded')).toBe(
        true,
      )
      expect(founder.disk.own).toBeNull()
      world.kill(founder.node)
      world.wipe(founder.node)
      world.start(founder.node)
      const host = clusterRecovers(world, 'c1')
      recoveryEnds(world, host)
      allIsWell(world)
    },
  )
})
