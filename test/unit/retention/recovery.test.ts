/** A cluster loses its sync set, in a network whose nodes keep only their last blocks. */
import { firstBlock } from '@baton/shared/core/chain/state/first-block'
import { expect, test } from 'vitest'
import { useLimits } from '../../support/limits.ts'
import { Random } from '../../support/world/random.ts'
import { allIsWell, loseSyncSet, recovers, recoveryEnds, worldToRecover } from '../../support/world/recovering.ts'
import { playRetention } from '../../support/world/retention.ts'

/** With these draws, every node of `playRetention` is full, and drops even the last copy of a block. */
class DropsAll extends Random {
  override chance(): boolean {
    return true
  }

  override next(): number {
    return 0.99
  }
}

test('[RT7, RG6] a node whose next block all peers have dropped takes a state as recovering master, and ends the recovery', () => {
  useLimits({ blocksKept: 2 })
  const world = worldToRecover({ clusters: 4 })
  const counts = playRetention(world, new DropsAll(0))
  loseSyncSet(world)
  for (let n = 0; n < 100; n++) world.after(n * 100, () => world.submit('c2-n1', `later-${n}`))

  const host = recovers(world, 'c1-n3')
  const peers = world.presentHosts().filter((one) => one.alive && one !== host)
  expect(Math.min(...peers.map(({ store }) => firstBlock(store)))).toBeGreaterThan(host.store.tip() + 1)
  expect(counts.taken).toBe(0)

  recoveryEnds(world, host)
  expect(counts.taken).toBe(1)
  allIsWell(world)
})
