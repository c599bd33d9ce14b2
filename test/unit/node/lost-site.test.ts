/** What a client waits when the site with half of the masters falls silent. All times are virtual. */
import { isLeading } from '@baton/shared/core/node/state'
import { expect, test } from 'vitest'
import { violations } from '../../support/world/checks.ts'
import { clustersOf, settledWorld, syncSetOf } from '../../support/world/settled.ts'
import { World } from '../../support/world/world.ts'

const PROPOSE_MS = 300
const SUSPECT_MS = 500
/** Less than any timeout of consensus. */
const BLOCK_MS = 100

test.each([0, 1, 2, 3])(
  '[NW3 L47 L61] after a lost site, no timeout of consensus runs on once a quorum can vote: after %i blocks',
  (blocks) => {
    const { world, write } = loseSiteAfter(blocks)
    // The other masters suspect their standbys only after their nil prevotes have waited.
    expect(write(PROPOSE_MS + SUSPECT_MS + BLOCK_MS)).toBe(true)
    expect(violations(world)).toEqual([])
  },
)

test.each([0, 1, 2, 3])(
  '[SP1] a master that had nothing to write does not wait again for a standby without heartbeats: after %i blocks',
  (blocks) => {
    const { world, write } = loseSiteAfter(blocks)
    expect(world.run(2_000, () => ['c1-n2', 'c2-n2'].every((node) => isLeading(world.host(node).state)))).toBe(true)
    expect(write(BLOCK_MS)).toBe(true)
    expect(violations(world)).toEqual([])
  },
)

function loseSiteAfter(blocks: number) {
  const world = new World({ clusters: 4, nodes: 2, codec: false, wire: { mbit: 1_000, delayMs: 15 } })
  const write = (withinMs: number) => {
    const signed = world.submit('c3-n1', 'key')
    // The world has no gossip, which offers a new master what waits.
    for (let ms = 10; ms < withinMs; ms += 10) world.after(ms, () => world.resubmit(signed))
    return world.run(withinMs, () => world.answered.has(signed.id))
  }
  world.run(10_000, () => clustersOf(world).every((cluster) => syncSetOf(world, cluster).length === 2))
  // RG3: an arbiter that has just started replaces no master.
  world.run(2_500)
  for (let block = 0; block < blocks; block++) expect(write(1_000)).toBe(true)
  world.run(200)
  for (const { node, site } of world.hosts.values()) if (site === 'x') world.freeze(node)
  return { world, write }
}

test('[SP1] a standby that acknowledges in time is not silent, however late its heartbeats are', () => {
  const world = settledWorld({ clusters: 1, nodes: 2 })
  const master = world.host('c1-n1')
  const feed = master.feed.bind(master)
  master.feed = (input, ...rest) =>
    input.kind === 'peer' && input.message.t === 'heartbeat' ? undefined : feed(input, ...rest)
  for (let write = 0; write < 5; write++) {
    world.submit('c1-n1', 'key')
    world.run(200)
  }
  expect(master.events.filter(({ event }) => event.kind === 'guard-suspect')).toEqual([])
})
