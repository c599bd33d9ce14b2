/** RG2: a returning master leads only when its log is not an older copy, whatever disk it has. */
import { isLeading } from '@baton/shared/core/node/state'
import { expect, test } from 'vitest'
import { times } from '../../checks/long.ts'
import { describeWorld, violations } from '../../support/world/checks.ts'
import type { Host } from '../../support/world/host.ts'
import { epochOf, settledWorld, submitsUntilAcknowledged } from '../../support/world/settled.ts'
import { World } from '../../support/world/world.ts'

const SETTING = { clusters: 4, nodes: 2, jitterMs: 3, commitMs: 2 } as const

/** The `event` events of this host, with their times. */
function told(host: Host, event: string) {
  return host.events.filter(({ event: one }) => one.kind === event)
}

function accused(world: World): readonly string[] {
  const events = [...world.hosts.values()].flatMap((host) => host.events)
  return events.flatMap(({ event }) => (event.kind === 'equivocation' ? [event.evidence.cluster as string] : []))
}

/** Under load, restarts the hosts with copies of their disks that are `ageMs` old. */
function putBack(world: World, hosts: readonly Host[], ageMs: number): void {
  const copies = hosts.map((host) => [host, host.disk.copy()] as const)
  for (let at = 0; at < ageMs; at += 4) world.after(at, () => world.submit('c2-n1', `key-${at}`))
  world.run(ageMs)
  for (const { node } of hosts) world.kill(node)
  for (const [host, disk] of copies) host.putBack(disk)
}

test('[RG2] a master whose disk was put back gets the missing entries from its standby, and loses nothing that was held', () => {
  for (let seed = 1; seed <= times(60, 3); seed++) {
    const world = settledWorld({ ...SETTING, seed })
    submitsUntilAcknowledged(world, 3)
    const master = world.masterOf('c1')!
    const standby = world.nodesOf('c1').find((host) => host !== master)!
    // No failover is possible, so the mastership stays with this node.
    const epoch = epochOf(world, 'c1')
    putBack(world, [master], 20 + ((seed * 7) % 41) * 3)
    world.cutEdge()
    const { last } = standby.state.guard
    world.start(master.node)
    expect(
      world.run(3_000, () => isLeading(master.state)),
      describeWorld(world),
    ).toBe(true)
    expect(master.has(last.index, last.hash)).toBe(true)
    expect(standby.alive).toBe(true)
    submitsUntilAcknowledged(world, 3)
    expect(epochOf(world, 'c1')).toBe(epoch)
    expect(violations(world), `seed ${seed}`).toEqual([])
  }
})

test('[RG2 EL6] a cluster whose hosts were all put back contradicts nothing: it learns from the others what it lacks, and stays silent', () => {
  let foundOut = 0
  for (let seed = 1; seed <= times(60, 3); seed++) {
    const world = settledWorld({ ...SETTING, seed })
    submitsUntilAcknowledged(world, 3)
    const hosts = world.nodesOf('c1')
    putBack(world, hosts, 20 + ((seed * 7) % 41) * 3)
    // The entries are on no disk any more.
    world.watch.forgets(hosts[0]!.cluster)
    for (const { node } of hosts) world.start(node)
    for (let n = 0; n < 40; n++) world.after(n * 25, () => world.submit('c2-n1', `later-${n}`))
    world.run(3_000)
    expect(accused(world), `seed ${seed}`).toEqual([])
    expect(violations(world), `seed ${seed}`).toEqual([])
    if (hosts.some((host) => told(host, 'log-outdated').length > 0)) foundOut += 1
  }
  expect(foundOut).toBeGreaterThan(0)
})

test('[RG2] a master that restarts alone, while other clusters are silent, waits for more than two thirds of them', () => {
  const world = new World({ ...SETTING, nodes: 1 })
  expect(world.run(5_000, () => world.genesis.clusters.every(({ cluster }) => world.masterOf(cluster) !== null))).toBe(
    true,
  )
  submitsUntilAcknowledged(world, 1)
  for (const node of ['c1-n1', 'c3-n1', 'c4-n1']) world.kill(node)
  world.start('c1-n1')
  world.run(5_000)
  const master = world.host('c1-n1')
  expect(isLeading(master.state)).toBe(false)
  const waits = told(master, 'return-waits').at(-1)?.event
  expect(waits).toMatchObject({ logs: [], clusters: ['c3', 'c4'] })
  const toldAt = told(master, 'return-waits').map(({ at }) => at)
  expect(toldAt.slice(1).filter((at, before) => at - toldAt[before]! < 2_900)).toEqual([])
  world.start('c3-n1')
  expect(
    world.run(2_000, () => isLeading(master.state)),
    describeWorld(world),
  ).toBe(true)
  submitsUntilAcknowledged(world, 1)
  expect(violations(world)).toEqual([])
})
