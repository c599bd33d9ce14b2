/** RT11: a master that may have lost blocks decides none while a copy in its cluster has later ones. */
import type { Height } from '@baton/shared/base/ids'
import { onlyLogged } from '@baton/shared/core/node/peers/later-copies'
import { isLeading, tipHeight } from '@baton/shared/core/node/state'
import { expect, test } from 'vitest'
import { miscounting } from '../../sim/faults/miscounting.ts'
import type { Host } from '../../support/world/host.ts'
import { smallWorld } from '../../support/world/lost-disks.ts'
import {
  killCluster,
  operate,
  RECOVER_AFTER,
  recovers,
  recoveryEnds,
  startCluster,
} from '../../support/world/recovering.ts'
import { submitsUntilAcknowledged } from '../../support/world/settled.ts'
import { World } from '../../support/world/world.ts'

function findsCopy(host: Host, epoch = 1): void {
  host.feed({ kind: 'inFolders', end: { height: 50 as Height, named: { generation: 0, epoch } as never } })
}

const losesCopy = (host: Host) => host.feed({ kind: 'inFolders', end: null })

function restarted() {
  const world = smallWorld({ clusters: 1, nodes: 2 })
  killCluster(world, 'c1')
  startCluster(world, 'c1')
  return { world, leadsWithin: (ms: number) => world.run(ms, () => isLeading(world.host('c1-n1').state)) }
}

test.each(['c1-n1', 'c1-n2'])(
  '[RT11] a returning master does not lead while a folder of %s has later blocks',
  (node) => {
    const { world, leadsWithin } = restarted()
    findsCopy(world.host(node))
    expect(leadsWithin(2_000)).toBe(false)
    losesCopy(world.host(node))
    expect(leadsWithin(12_000)).toBe(true)
    world.run(1_000)
    submitsUntilAcknowledged(world, 1)
  },
)

test('[RT11, RC5] a copy with a lower token holds up nobody', () => {
  const { world, leadsWithin } = restarted()
  findsCopy(world.host('c1-n1'), 0)
  expect(leadsWithin(1_000)).toBe(true)
})

test('[RT11, RC3] there is no fallback while a folder has later blocks', () => {
  const { world } = restarted()
  world.kill('c1-n2')
  findsCopy(world.host('c1-n1'))
  const host = recovers(world, 'c1-n1')
  expect(world.run(2 * RECOVER_AFTER, () => host.state.recovery === null)).toBe(false)
  losesCopy(host)
  recoveryEnds(world, host)
})

test('[RT11, RG2] an empty registry grants nothing to a founder whose folder has blocks', () => {
  const world = new World({ clusters: 1, nodes: 1 })
  findsCopy(world.host('c1-n1'))
  world.run(5_000)
  const [authority] = world.authorities.values()
  expect(authority!.state.registry).toMatchObject({ status: 'unfounded', frozen: expect.stringContaining('c1-n1') })
})

test('[RT11] a founder decides no first block while a folder has blocks', () => {
  const world = new World({ clusters: 1, nodes: 1 })
  const host = world.host('c1-n1')
  expect(world.run(5_000, () => world.authorities.get(host.cluster)!.grants.length > 0)).toBe(true)
  findsCopy(host)
  expect(world.run(5_000, () => isLeading(host.state))).toBe(true)
  world.submit('c1-n1', 'first')
  expect(world.run(2_000, () => tipHeight(host.state) > 0)).toBe(false)
  losesCopy(host)
  submitsUntilAcknowledged(world, 1)
})

test('[RT11, GU4] a standby with wrong results keeps its log until the new master has its blocks', () => {
  const world = smallWorld({ clusters: 1, nodes: 2, durability: 'required' })
  const [master, standby] = [world.host('c1-n1'), world.host('c1-n2')]
  world.miscount(standby.node, miscounting(world.application))
  for (let block = 0; block < 8; block++) submitsUntilAcknowledged(world, 1)
  world.run(300)
  const { height, hash } = master.state.chain.tip
  expect(onlyLogged(standby.state)).toBe(height)
  world.kill(master.node)
  world.wipe(master.node)
  // The grant comes before the master can ask for a block.
  world.cut(master.node, standby.node)
  world.start(master.node)
  world.run(500)
  operate(world, 'c1', { act: 'allow-data-loss', node: master.node })
  recovers(world, master.node)
  world.mend(master.node, standby.node)
  world.run(10_000, () => tipHeight(master.state) >= height)
  expect(master.state.chain.tip).toMatchObject({ height, hash })
  world.run(500)
  expect(standby.state.guard.role).toMatchObject({ master: master.node, attached: true })
})

test('[RT11] a founder that has got the first blocks of a copy waits for its other ones too', () => {
  const earlier = smallWorld({ clusters: 1, nodes: 2 }).host('c1-n1')
  const world = new World({ clusters: 1, nodes: 2, policy: { recoverAfterMs: RECOVER_AFTER } })
  const [founder, other] = [world.host('c1-n1'), world.host('c1-n2')]
  findsCopy(founder)
  world.run(2_000)
  const { bytes: block, certificate } = earlier.store.block(1 as Height)!
  world.inject(other, founder.node, { t: 'blocks', request: 0, height: 0, blocks: [{ block, certificate }] })
  world.submit('c1-n1', 'second')
  world.run(1_000)
  expect(tipHeight(founder.state)).toBe(1)
  losesCopy(founder)
  submitsUntilAcknowledged(world, 1)
})
