/** The members of a network change under load, on real processes. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import type { ClusterId, Hash } from '@baton/shared/base/ids'
import { expect, onTestFinished, test } from 'vitest'
import { BatonClient } from '../../../node-runtime/src/client/baton-client.ts'
import { IdentityClient } from '../../../node-runtime/src/setup/identity/identity-client.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { decideChange, untilStanding } from '../../../node-runtime/src/trial/local-network/members.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { acknowledgedHeight, NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'

const [C4, C5] = ['c4', 'c5'] as unknown as [ClusterId, ClusterId]
const WAIT_MS = 60_000

/** It knows only genesis. */
function verifyingClient(network: E2eNetwork, node: string): BatonClient {
  const client = new BatonClient({ urls: [network.node(node).files.apiAddress], genesis: network.files.genesis })
  onTestFinished(() => client.close())
  return client
}

/** Kills the master of a cluster when the change is on its way, and starts it again when its standby has taken over. */
async function losingMaster<Result>(
  network: E2eNetwork,
  cluster: string,
  change: () => Promise<Result>,
): Promise<Result> {
  const { name, epoch } = await network.master(cluster)
  const [result] = await Promise.all([change(), network.node(name).kill()])
  await network.master(cluster, epoch + 1)
  network.start(name)
  return result
}

test('[MB42, MB43, MB46] under load a fifth member joins and a founder leaves, with a master killed during each change', async () => {
  const network = await E2eNetwork.start({ clusters: [2, 2, 1, 1], preset: 'metro' })
  onTestFinished(() => network.stop())
  const staying = ['c1-n1', 'c1-n2', 'c2-n1', 'c2-n2', 'c3-n1']
  const client = network.client(staying)
  const load = await SteadyLoad.start(network, { perSecond: 10 })
  await load.more(10)
  const before = load.acknowledged.at(-1)!

  const { member, nodeKeys } = await network.newcomer({ cluster: C5, nodes: 2, preset: 'metro' })
  await losingMaster(network, 'c1', () => decideChange(network.files, client, { kind: 'admit', member }))
  for (const node of ['c5-n1', 'c5-n2']) network.start(node)
  await network.whole(2 * WAIT_MS)

  const votesFrom = await losingMaster(network, 'c2', async () => {
    await decideChange(network.files, client, { kind: 'promote', cluster: C5, nodeKeys })
    return untilStanding(client, C5, 'voter')
  })
  await network.whole()
  await load.more(10)
  const between = load.acknowledged.at(-1)!

  const goneFrom = await losingMaster(network, C5, async () => {
    await decideChange(network.files, client, { kind: 'remove', cluster: C4, reason: 'leaves' })
    return untilStanding(client, C4, 'former')
  })
  const former = verifyingClient(network, 'c4-n1')
  const { reasons } = await waitFor('c4 to say why', WAIT_MS, async () => {
    const health = await former.health()
    return health.reasons.some(({ code }) => code === 'former-member') && health
  })
  expect(reasons).toEqual([
    { code: 'former-member', why: expect.stringContaining('c4 has left the network by change 4') },
  ])
  await waitFor('the links of c4 to end', WAIT_MS, async () => (await former.nodes()).length === 1)
  await waitFor('the others to drop c4', WAIT_MS, async () =>
    (await client.nodes()).every(({ cluster }) => cluster !== C4),
  )
  expect((await former.provenBlock(before.height, { allowStale: true })).height).toBe(before.height)
  await network.node('c4-n1').kill()
  network.start('c4-n1')
  expect((await former.health()).reasons).toEqual(reasons)
  await network.retire(C4)
  await network.whole()

  // Without c3, every block needs the vote of the newcomer.
  await network.node('c3-n1').kill()
  await load.more(10)
  const after = load.acknowledged.at(-1)!
  expect([
    before.height < votesFrom,
    votesFrom <= between.height,
    between.height < goneFrom,
    goneFrom <= after.height,
  ]).not.toContain(false)

  network.start('c3-n1')

  // This node starts again with genesis alone, and with a former member among its peers.
  const { name: master } = await network.master('c1')
  const fresh = master === 'c1-n1' ? 'c1-n2' : 'c1-n1'
  await network.node(fresh).kill()
  rmSync(network.node(fresh).files.dataFolder, { recursive: true })
  network.start(fresh)
  await network.whole(2 * WAIT_MS)
  expect(await load.judge()).toMatchObject(NOTHING_WRONG)
  expect(load.failures).toEqual([])

  const stranger = verifyingClient(network, fresh)
  for (const { id, height } of [after, before, between]) {
    expect(await stranger.provenTransaction(id as Hash)).toMatchObject({ id, height })
  }
  const listed = await new IdentityClient(network.authorityUrl, network.files.genesis.network).notices()
  expect(listed).toHaveLength(4)
  const longest = Math.max(...load.acknowledged.map(({ latencyMs }) => latencyMs))
  console.info(`${load.acknowledged.length} writes; the longest waited ${Math.round(longest)} ms`)
}, 480_000)

test('[MB40, MB42, MB46] without the control plane a newcomer with arbiter nodes starts, and brings back a node that was away; then a host moves', async () => {
  const network = await E2eNetwork.start({ clusters: [1, 1, 1, 1], preset: 'metro' })
  onTestFinished(() => network.stop())
  const present = ['c1-n1', 'c2-n1', 'c3-n1']
  const logged = (node: string, event: string) =>
    waitFor(`${event} at ${node}`, WAIT_MS, () => network.events(node).find((one) => one.event === event))
  const reaches = (node: string, height: number) =>
    waitFor(`height ${height} at ${node}`, WAIT_MS, async () => ((await network.status(node))?.height ?? 0) >= height)
  await network.node('c4-n1').kill()
  await network.killAuthority()

  const { member, nodes } = await network.newcomer({ cluster: C5, nodes: 3, isOwnArbiter: true, preset: 'metro' })
  network.start('c5-n1')
  expect(await network.ended('c5-n1', WAIT_MS)).toMatch(/^exit status [1-9]/)
  expect(network.logOf('c5-n1')).toContain('c5 is not in genesis: no peer proves its admission')
  await decideChange(network.files, network.client(present), { kind: 'admit', member })
  for (const { node } of nodes) network.start(node)
  await network.master(C5)
  const height = await acknowledgedHeight(network, ['c5-n2'])
  for (const { node } of nodes) await reaches(node, height)

  await Promise.all(present.map((node) => network.node(node).kill()))
  network.start('c4-n1')
  await logged('c4-n1', 'members-changed')
  await reaches('c4-n1', height)

  await network.startAuthority()
  for (const node of present) network.start(node)
  await network.whole(2 * WAIT_MS)
  const directory = new IdentityClient(network.authorityUrl, network.files.genesis.network)
  await waitFor('the master of c5 in the directory', 2 * WAIT_MS, async () =>
    (await directory.masters()).some(({ cluster }) => cluster === C5),
  )

  // All voters dial this node, and none of them is edited or restarted. Without c1, every block needs its vote.
  const { configFile, peerAddress } = network.node('c4-n1').files
  const address = `127.0.0.1:${(await freePorts(1))[0]}`
  await Promise.all(['c1-n1', 'c4-n1'].map((node) => network.node(node).kill()))
  writeFileSync(configFile, readFileSync(configFile, 'utf8').replaceAll(`"${peerAddress}"`, `"${address}"`))
  network.start('c4-n1')
  await reaches('c4-n1', await acknowledgedHeight(network, ['c2-n1']))
  expect(await logged('c3-n1', 'node-moved')).toMatchObject({ peer: 'c4-n1', address })
}, 480_000)
