/** RC4: after an operator has ended a recovery, the master first adopts the acts of its cluster that other members hold. */

import { tipHeight } from '@baton/shared/core/node/state'
import { decodeContent } from '@baton/shared/formats/log/content-codec'
import { expect, test } from 'vitest'
import type { Host } from '../../support/world/host.ts'
import { clusterRecovers, loseDisks, smallWorld } from '../../support/world/lost-disks.ts'
import { eventsOf, killCluster, operate, startCluster } from '../../support/world/recovering.ts'
import { submitsUntilAcknowledged } from '../../support/world/settled.ts'

function votesAt({ disk }: Host, height: number) {
  return disk.entries.flatMap(({ kind, body }) => {
    const content = decodeContent(kind, body)
    return content.ok && content.value.kind === 'vote' && content.value.height === height ? content.value : []
  })
}

/** c1 has prevoted at the open height, which only c2 has seen, and loses its disk. Returns that prevote, and the votes of c1 afterwards. */
function continuedAt(height: number) {
  const world = smallWorld({ clusters: 3, nodes: 1, heartbeatBlockMs: 600_000 })
  const host = world.host('c1-n1')
  for (let tip = tipHeight(host.state); tip < height - 1; tip++) submitsUntilAcknowledged(world, 1)
  world.run(500)
  killCluster(world, 'c3')
  world.submit('c2-n1', 'open')
  world.run(2_000)
  const [lost] = votesAt(host, height)
  loseDisks(world, 'c1')
  startCluster(world, 'c3')
  clusterRecovers(world, 'c1')
  operate(world, 'c1', { act: 'end-recovery' })
  expect(world.run(20_000, () => tipHeight(host.state) >= height)).toBe(true)
  expect([...world.hosts.values()].flatMap((one) => eventsOf(one, 'equivocation'))).toEqual([])
  return { lost, votes: votesAt(host, height) }
}

test.each([
  ['nil, while the proposer was away', 2, null],
  ['a block that its proposer sends again', 4, expect.any(String)],
])('[RC4] the master repeats its lost prevote for %s', (_, height, block) => {
  const { lost, votes } = continuedAt(height)
  expect(lost).toMatchObject({ round: 0, type: 'prevote', block })
  expect(votes[0]).toEqual(lost)
})

test('[RC4, GU7] without the block of its lost prevote, the master signs nothing more in that round', () => {
  // c1 has proposed this block itself.
  const { lost, votes } = continuedAt(3)
  expect(lost).toMatchObject({ round: 0, block: expect.any(String) })
  expect(votes[0]).toMatchObject({ round: 1, type: 'prevote', block: null })
  expect(votes.filter(({ round }) => round === 0)).toEqual([])
})
