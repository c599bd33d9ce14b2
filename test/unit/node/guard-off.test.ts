/** Negative control: when the guard counts disks that have nothing, the violations happen that the invariants exclude. */
import type { NodeId } from '@baton/shared/base/ids'
import { expect, test } from 'vitest'
import { describeWorld, violations } from '../../support/world/checks.ts'
import type { Host } from '../../support/world/host.ts'
import { untilTurnOfC1 } from '../../support/world/recovering.ts'
import { settledWorld } from '../../support/world/settled.ts'

const STANDBYS = ['c1-n2', 'c1-n3'] as NodeId[]

/**
 * When it is c1's turn to propose, messages of its master no longer reach its own cluster, and the master dies a moment
 * later. Its standby does not know of the proposed block and is now the proposer. It does not learn of the block from
 * other clusters either, although they may have decided it.
 */
function proposesAlone(isOff: boolean): readonly string[] {
  const world = settledWorld({ failsQuietly: true })
  untilTurnOfC1(world)
  const master = world.masterOf('c1')!
  const { epoch } = master.state.guard.token
  for (const standby of STANDBYS) {
    world.clogOneWay(master.node, standby)
    for (const { node, cluster } of world.hosts.values()) if (cluster !== 'c1') world.cut(standby, node)
  }
  world.submit(master.node, 'key')
  for (let ms = 0; ms < 100; ms++) {
    if (isOff) for (const standby of STANDBYS) acknowledgeAll(master, standby)
    world.run(1)
  }
  world.kill(master.node)
  // The standbys find the process dead. They would keep a silent one in the sync set, and sign nothing (SP1).
  for (const standby of STANDBYS) world.mend(master.node, standby)
  const succeeded = () => (world.masterOf('c1')?.state.guard.token.epoch ?? 0) > epoch
  expect(world.run(10_000, succeeded), describeWorld(world)).toBe(true)
  world.submit(world.masterOf('c1')!.node, 'another key')
  world.run(1_000)
  return violations(world)
}

/** Sends false acknowledgements. For this master the guard is thereby switched off. */
function acknowledgeAll(master: Host, from: NodeId): void {
  const { token, last } = master.state.guard
  master.feed({ kind: 'peer', from, message: { t: 'appendAck', token, durable: last } })
}

test('[GU2] with the guard switched off, a cluster proposes and votes twice', () => {
  const broken = proposesAlone(true)
  for (const act of ['proposal', 'prevote']) {
    expect(
      broken.some(
        (each) => /NW3 no two acts for one height, round and type: c1 .*/.test(each) && each.includes(` ${act} as `),
      ),
      broken.join('\n'),
    ).toBe(true)
  }
})

test('[GU2] with the guard on, the same situation violates nothing', () => {
  expect(proposesAlone(false)).toEqual([])
})
