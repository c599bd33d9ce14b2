/** ID4: a thief has the authority's key. Tests what a cluster accepts from the thief, and what it does not. */

import type { ClusterId, Epoch, NodeId, Version } from '@baton/shared/base/ids'
import type { FoundedRegistry } from '@baton/shared/core/mastership/registry/types'
import type { NodeInput } from '@baton/shared/core/node/io'
import { isLeading } from '@baton/shared/core/node/state'
import type { Grant } from '@baton/shared/formats/statements/types'
import { expect, test } from 'vitest'
import { describeWorld, lost, violations } from '../../support/world/checks.ts'
import type { Host } from '../../support/world/host.ts'
import { eventsOf } from '../../support/world/recovering.ts'
import { settledWorld, submitsUntilAcknowledged, syncSetOf } from '../../support/world/settled.ts'
import { credentialOf, openCredential } from '../../support/world/statements.ts'
import type { World } from '../../support/world/world.ts'

const C1 = 'c1' as ClusterId
const N = (n: number) => `c1-n${n}` as NodeId

/** A is master, with a standby and an ordinary node. All know the sync set. */
function clusterOfThree(): World {
  const world = settledWorld()
  submitsUntilAcknowledged(world, 2)
  world.run(500)
  expect(syncSetOf(world, C1)).toEqual([N(1), N(2)])
  return world
}

/** A grant signed with the stolen key, with any content. */
function grants(host: Host, said: Partial<Grant>) {
  const { view } = host.state.election
  const { generation, epoch, version } = view!
  const node = host.node
  const base = { network: view!.network, cluster: C1, generation, epoch: epoch + 1, version: version + 1, node }
  const rest = { syncSet: [node], recovering: false, coming: null, nonce: 'any', issuedAt: 0 }
  const grant = openCredential(credentialOf({ ...base, ...rest, ...said } as Grant))
  host.feed({ kind: 'granted', from: null, grants: [grant!] })
}

/** The thief tells this node that it is in the sync set and that all others are dead. So the node claims, and gets its grant. */
function isLuredToClaim(world: World, host: Host): Host {
  const view = host.state.election.view!
  world.cutEdge(host.node)
  host.feed({ kind: 'authority', up: true })
  const version = (view.version + 1) as Version
  host.feed({ kind: 'view', view: { ...view, version, syncSet: [...new Set([view.master, host.node])] } })
  for (const { node } of world.nodesOf(C1)) if (node !== host.node) world.kill(node)
  expect(
    world.run(5_000, () => host.state.election.asked !== null),
    describeWorld(world),
  ).toBe(true)
  isGrantedWhatItAsks(world, host)
  return host
}

function isGrantedWhatItAsks(world: World, host: Host): void {
  const { nonce, token } = host.state.election.asked!
  grants(host, { nonce, ...token })
  world.run(300)
}

const wroteUnder = (host: Host, epoch: number) => host.disk.entries.filter(({ token }) => token.epoch === epoch)
const doubts = (host: Host) => host.events.filter(({ event }) => event.kind === 'grantDoubted')

test('[ID4] an ordinary node accepts no clean grant when its master has signed a sync set without it', () => {
  const world = clusterOfThree()
  const host = isLuredToClaim(world, world.host(N(3)))
  expect(host.state.election.role.kind).toBe('frozen')
  expect(isLeading(host.state)).toBe(false)
  expect(wroteUnder(host, 2)).toEqual([])
  expect(doubts(host)).toHaveLength(1)
  // The token is promised all the same, so nothing is answered under a lower one.
  expect(host.disk.own).toMatchObject({ token: { epoch: 2 }, node: host.node })
})

test('[ID4] it accepts none after a restart either, nor a second grant above the first', () => {
  const world = clusterOfThree()
  const host = isLuredToClaim(world, world.host(N(3)))
  world.kill(host.node)
  world.start(host.node)
  world.run(100)
  host.feed({ kind: 'authority', up: true })
  const own = host.disk.own!
  const { credential } = world.authorities.get(C1)!.view()!
  const view = { ...world.authorities.get(C1)!.view()!, ...own.token, master: own.node, syncSet: [own.node] }
  host.feed({ kind: 'view', view: { ...view, version: (view.version + 9) as Version, reshape: null, credential } })
  expect(
    world.run(5_000, () => host.state.election.asked !== null),
    describeWorld(world),
  ).toBe(true)
  isGrantedWhatItAsks(world, host)
  expect(host.state.election.role.kind).toBe('frozen')
  expect([...wroteUnder(host, 2), ...wroteUnder(host, 3)]).toEqual([])
})

test.each([
  ['runs', false],
  ['has restarted', true],
])('[ID4, RG13] a restore does not make a doubted grant clean, when its node %s', (_, restarts) => {
  const world = clusterOfThree()
  world.cutEdgeAndCarriers(N(3))
  for (const node of [N(1), N(2)]) world.cut(node, N(3))
  submitsUntilAcknowledged(world, 2)
  const host = isLuredToClaim(world, world.host(N(3)))
  if (restarts) world.kill(host.node)
  for (const { node } of world.nodesOf(C1).filter(({ alive }) => !alive)) world.start(node)
  for (const node of [N(1), N(2)]) world.mend(node, N(3))
  world.mendEdge(N(3))
  const { grants: made } = world.authorities.get(C1)!
  const restored = () => made.find(({ generation }) => generation > 0)
  const registry = () => world.authorities.get(C1)!.state.registry as FoundedRegistry
  expect(world.run(10_000, () => registry().generation === 1 && registry().restore === null)).toBe(true)
  expect(registry().recovery).not.toBeNull()
  world.run(10_000)
  // What the alert advises.
  world.kill(host.node)
  expect(
    world.run(120_000, () => restored() !== undefined),
    describeWorld(world),
  ).toBe(true)
  expect(restored()).toMatchObject({ recovering: true })
  expect(
    world.run(120_000, () => syncSetOf(world, C1).length > 1),
    describeWorld(world),
  ).toBe(true)
  submitsUntilAcknowledged(world, 2)
  world.run(500)
  expect(lost(world)).toEqual([])
  expect(violations(world)).toEqual([])
})

test('[ID4] a node that missed its addition, and stopped before it led under its first grant, accepts the second', () => {
  const world = clusterOfThree()
  const host = world.host(N(3))
  const view = host.state.election.view!
  expect(host.disk.reshape?.reshape.syncSet).not.toContain(host.node)
  world.cutEdgeAndCarriers(host.node)
  for (const node of [N(1), N(2)]) world.kill(node)
  // An honest authority grants in this way if the master has added the node in between.
  grants(host, { node: N(1), syncSet: [N(1), host.node] })
  const token = { generation: view.generation, epoch: (view.epoch + 2) as Epoch }
  grants(host, token)
  world.run(100)
  world.kill(host.node)
  world.start(host.node)
  world.run(100)
  host.feed({ kind: 'authority', up: true })
  const version = (view.version + 9) as Version
  host.feed({
    kind: 'view',
    view: { ...view, ...token, version, master: host.node, syncSet: [host.node], reshape: null },
  })
  expect(
    world.run(5_000, () => host.state.election.asked !== null),
    describeWorld(world),
  ).toBe(true)
  isGrantedWhatItAsks(world, host)
  expect(doubts(host)).toEqual([])
  expect(host.state.election.role.kind).toBe('master')
})

test('[ID4] a grant that only informs, and contradicts the signed sync set, does not clear the way for a second', () => {
  const world = clusterOfThree()
  const host = world.host(N(3))
  grants(host, {})
  world.run(100)
  expect(host.disk.own).toMatchObject({ token: { epoch: 2 }, node: host.node })
  expect(host.disk.reshape?.reshape.syncSet).toEqual([N(1), N(2)])
})

test('[ID4] a node that knows of its removal accepts none either', () => {
  const world = clusterOfThree()
  world.cut(N(1), N(2))
  expect(
    world.run(5_000, () => !(world.host(N(2)).state.log.reshape?.reshape.syncSet.includes(N(2)) ?? true)),
    describeWorld(world),
  ).toBe(true)
  const host = isLuredToClaim(world, world.host(N(2)))
  expect(host.state.election.role.kind).toBe('frozen')
  expect(wroteUnder(host, 2)).toEqual([])
})

test('[ID4] remaining risk: a node that never heard of its removal accepts a grant, and the reshape that removed it is the proof', () => {
  const world = clusterOfThree()
  world.cutEdge(N(2))
  world.cut(N(1), N(2))
  world.cut(N(3), N(2))
  expect(
    world.run(5_000, () => !syncSetOf(world, C1).includes(N(2))),
    describeWorld(world),
  ).toBe(true)
  const signed = world.host(N(1)).disk.reshape!.reshape
  const host = isLuredToClaim(world, world.host(N(2)))
  expect(isLeading(host.state)).toBe(true)
  expect(signed.syncSet).not.toContain(host.node)
})

test('[ID4, RG8] two grants with the same token stop every node of the cluster that sees both, and all of them report it', () => {
  const world = clusterOfThree()
  for (const host of world.hosts.values()) {
    const asked = world.host(N(1))
    const { view } = asked.state.election
    const two = [N(2), N(3)].map((node) => {
      const more = { syncSet: [node], recovering: false, coming: null, nonce: `for ${node}`, issuedAt: 0 }
      const grant = { ...view!, ...more, epoch: view!.epoch + 1, version: view!.version + 1, node }
      return openCredential(credentialOf(grant as unknown as Grant))!
    })
    host.feed({ kind: 'granted', from: null, grants: two })
  }
  world.run(5)
  for (const { state } of world.nodesOf(C1)) {
    expect(state.election.role.kind).toBe('frozen')
    expect(isLeading(state)).toBe(false)
  }
  for (const host of world.hosts.values()) expect(eventsOf(host, 'token-conflict').length).toBeGreaterThan(0)
  // Three of four clusters continue. The first one signs nothing under that token.
  submitsUntilAcknowledged(world, 1)
  for (const host of world.nodesOf(C1)) expect(wroteUnder(host, 2)).toEqual([])
})

test('[ID4, RG4] a view that removes a node from the sync set is ignored when its master has not signed that, whatever its `reshape`', () => {
  const world = clusterOfThree()
  const host = world.host(N(1))
  const view = host.state.election.view!
  const version = (view.version + 1) as Version
  host.feed({ kind: 'view', view: { ...view, version, syncSet: [host.node] } })
  host.feed({ kind: 'view', view: { ...view, version, syncSet: [host.node], reshape: null } })
  host.feed({ kind: 'view', view: { ...view, version, syncSet: [host.node], reshape: undefined as never } })
  world.run(50)
  expect(syncSetOf(world, C1)).toEqual([N(1), N(2)])
  expect(eventsOf(host, 'sync-set-unproven').length).toBeGreaterThan(0)
  expect(host.disk.required?.syncSet).toContain(N(2))
  submitsUntilAcknowledged(world, 2)
  expect(violations(world)).toEqual([])
})

test('[ID4, RG4] a removal that the master signed before the node came back does not count again', () => {
  const world = clusterOfThree()
  const host = world.host(N(1))
  world.kill(N(3))
  world.kill(N(2))
  expect(world.run(20_000, () => syncSetOf(world, C1).length === 1)).toBe(true)
  world.run(500)
  const removal = host.state.log.reshape
  // The thief withholds the proof of the addition, so the removal stays the newest reshape that the master has.
  const feed = host.feed.bind(host)
  host.feed = (input, taken) => {
    if (input.kind !== 'syncSet') feed({ ...input, reshape: undefined, syncSet: undefined } as NodeInput, taken)
  }
  world.start(N(2))
  expect(world.run(20_000, () => syncSetOf(world, C1).length === 2)).toBe(true)
  world.run(500)
  expect(host.state.log.reshape).toEqual(removal)

  const view = host.state.election.view!
  host.feed({ kind: 'view', view: { ...view, version: (view.version + 1) as Version, syncSet: [host.node] } })
  world.run(50)
  expect(host.disk.required?.syncSet).toContain(N(2))
})
