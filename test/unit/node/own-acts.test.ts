/** RC4, RG13: after an operator has ended a recovery, and after a restore, the master first adopts the acts of its cluster that other members hold. */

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

test('[RG13] a restored master signs no other prevote than the one that only an unsure member shows', () => {
  const world = smallWorld({ clusters: 4, nodes: 1, heartbeatBlockMs: 600_000 })
  const host = world.host('c1-n1')
  // It is the turn of c3. Only c1 and c2 miss its block, and only c2 sees that c1 prevotes nil.
  while (tipHeight(host.state) % 4 !== 1) submitsUntilAcknowledged(world, 1)
  world.run(500)
  const height = tipHeight(host.state) + 1
  // The registry must not learn how long the log becomes.
  world.cutEdgeAndCarriers(host.node)
  const backup = host.disk.copy()
  const others = ['c3-n1', 'c4-n1']
  for (const far of others) for (const near of ['c1-n1', 'c2-n1']) world.cut(near, far)
  world.submit('c2-n1', 'open')
  world.run(2_000)
  const prevoted = () =>
    new Set(votesAt(host, height).flatMap(({ round, type, block }) => (round === 0 && type === 'prevote' ? block : [])))
  expect(prevoted()).toEqual(new Set([null]))

  // c2 is unsure, and answers only after the check of the restart, which would otherwise find the disk stale.
  const feed = host.feed.bind(host)
  const shownBy = new Set<string>()
  host.feed = (input, taken) => {
    if (input.kind !== 'acts') return feed(input, taken)
    const isUnsure = input.from === 'c2-n1'
    if (isUnsure && host.state.heights.ownActs === null) return
    if (input.acts.length > 0) shownBy.add(input.from)
    feed(isUnsure ? { ...input, doubt: 'unsure' } : input, taken)
  }
  killCluster(world, 'c1')
  host.putBack(backup)
  operate(world, 'c1', { act: 'freeze' })
  world.mendEdge(host.node)
  for (const far of others) world.mend(host.node, far)
  startCluster(world, 'c1')
  expect(world.run(20_000, () => prevoted().size > 0)).toBe(true)
  world.run(2_000)
  expect([...shownBy]).toEqual(['c2-n1'])
  expect(prevoted()).toEqual(new Set([null]))
  expect([...world.hosts.values()].flatMap((one) => eventsOf(one, 'equivocation'))).toEqual([])
})
