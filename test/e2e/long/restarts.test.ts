/** What restarts with intact disks cost, in one network whose last cluster is its own arbiter. No case needs an operator. */
import type { CommitCertificate } from '@baton/shared/core/chain/types'
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest'
import { acknowledgedHeight, NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { watchEvents } from '../../support/e2e/operator.ts'
import { allVote, type Roles, rolesIn } from '../../support/e2e/roles.ts'

const CLUSTERS = ['c1', 'c2', 'c3', 'c4'] as const
type Cluster = (typeof CLUSTERS)[number]
/** Those whose arbiter is the control plane. */
const SERVED = ['c1', 'c2', 'c3'] as const
/** A node that is started gets this long to show its log, also on a busy machine. */
const RECOVER_AFTER_MS = 15_000
const SOON = { timeout: 60_000, interval: 100 }

let network: E2eNetwork
let load: SteadyLoad
let roles: Record<Cluster, Roles>
let recorded: Record<(typeof SERVED)[number], Awaited<ReturnType<typeof watchEvents>>>
let began: number

beforeAll(async () => {
  const policy = { recoverAfterMs: RECOVER_AFTER_MS }
  network = await E2eNetwork.start({ clusters: [3, 2, 2, 3], majorities: ['c4'], preset: 'metro', policy })
})
afterAll(() => network?.stop())

beforeEach(async () => {
  roles = await each(CLUSTERS, (cluster) => rolesIn(network, cluster))
  recorded = await each(SERVED, (cluster) => watchEvents(network, cluster))
  load = await SteadyLoad.start(network, { perSecond: 10 })
  await load.more(3)
  began = Date.now()
})

afterEach(async () => {
  startAll()
  await network.whole()
  await allVote(network, CLUSTERS)
  expect(await load.judge()).toMatchObject(NOTHING_WRONG)
})

async function each<Key extends string, Value>(keys: readonly Key[], make: (key: Key) => Promise<Value>) {
  return Object.fromEntries(await Promise.all(keys.map(async (key) => [key, await make(key)]))) as Record<Key, Value>
}

const nodesOf = (...clusters: readonly string[]) =>
  network.files.nodes.filter(({ cluster }) => clusters.includes(cluster)).map(({ node }): string => node)
const kill = (nodes: readonly string[]) => Promise.all(nodes.map((node) => network.node(node).kill()))
const powerCut = () => Promise.all([kill(nodesOf(...CLUSTERS)), network.killAuthority()])

function startAll(...except: readonly string[]): void {
  for (const node of nodesOf(...CLUSTERS)) if (!except.includes(node)) network.start(node)
}

/** The nodes that have logged this event in the present test. */
function whoLogged(kind: string): readonly string[] {
  return nodesOf(...CLUSTERS).filter((node) =>
    network.events(node).some(({ event, at }) => event === kind && at > began),
  )
}

async function alertsOf(node: string): Promise<readonly string[]> {
  const { reasons, warnings = [] } = await network.client([node]).health()
  return [...reasons, ...warnings].map(({ code }) => code)
}

/** How the recoveries of the cluster in the present test have ended. */
async function ends(cluster: (typeof SERVED)[number]): Promise<readonly string[]> {
  return (await recorded[cluster]()).flatMap(({ event, evidence }) => {
    if (event !== 'recovery-ended' || evidence?.kind !== 'recovered') return []
    return ['missing' in evidence.by ? 'fallback' : evidence.by.kind]
  })
}

test('[RG2, MJ1] after a power cut of all hosts and the control plane, every cluster votes again under a new epoch', async () => {
  await powerCut()
  await network.startAuthority()
  startAll()
  await allVote(network, CLUSTERS)
  for (const cluster of CLUSTERS) await network.master(cluster, roles[cluster].epoch + 1)
  expect(whoLogged('recovery-fallback')).toEqual([])
})

test('[RG2] without the control plane, the masters resume after a power cut, and take clean grants when it is back', async () => {
  await powerCut()
  startAll()
  for (const cluster of SERVED) {
    const { master, epoch } = roles[cluster]
    await acknowledgedHeight(network, [master])
    expect(await network.master(cluster)).toEqual({ name: master, epoch })
  }
  // Its own arbiter is back, so this cluster has a new epoch at once.
  await acknowledgedHeight(network, [(await network.master('c4', roles.c4.epoch + 1)).name])
  await network.startAuthority()
  for (const cluster of SERVED) {
    const { master, epoch } = roles[cluster]
    expect(await network.master(cluster, epoch + 1)).toEqual({ name: master, epoch: epoch + 1 })
  }
  expect(whoLogged('recovery-began').filter((node) => !nodesOf('c4').includes(node))).toEqual([])
})

test('[RG2, RC3] if the masters boot late after a power cut, their standbys recover, and the logs end the recoveries', async () => {
  await powerCut()
  await network.startAuthority()
  startAll(...CLUSTERS.map((cluster) => roles[cluster].master))
  await expect.poll(() => whoLogged('recovery-began'), SOON).toEqual(CLUSTERS.map((cluster) => roles[cluster].standby))
  startAll()
  await allVote(network, CLUSTERS)
  // Three clusters decide blocks, so the last one may get there by height.
  const all = (await Promise.all(SERVED.map(ends))).flat()
  expect(all.filter((end) => end !== 'log')).toBeOneOf([[], ['height']])
  expect(all).toHaveLength(SERVED.length)
  expect(whoLogged('recovery-fallback')).toEqual([])
})

test.each(['standby', 'master'] as const)(
  '[RG2, RC2] a cluster that restarts without its %s recovers by height',
  async (away) => {
    await kill(nodesOf('c2'))
    startAll(roles.c2[away])
    await expect.poll(() => ends('c2'), SOON).toEqual(['height'])
    await allVote(network, ['c2'])
  },
)

test('[RC3] if two clusters restart without their standbys, the chain stalls until a fallback, which is an event and an alert', async () => {
  const both = ['c2', 'c3'] as const
  await kill(nodesOf(...both))
  startAll(roles.c2.standby, roles.c3.standby)
  await allVote(network, both)
  const all = await each(both, ends)
  // After one fallback the chain moves, and the other cluster may get there by height.
  expect([all.c2, all.c3].flat().sort()).toBeOneOf([
    ['fallback', 'fallback'],
    ['fallback', 'height'],
  ])
  for (const cluster of both.filter((one) => all[one].includes('fallback'))) {
    const { master, standby } = roles[cluster]
    const fallback = (await recorded[cluster]()).find(({ event }) => event === 'recovery-fallback')
    expect(fallback).toMatchObject({ evidence: { by: { kind: 'log', from: master, missing: [standby] } } })
    expect(await alertsOf(master)).toContain('recovery-fallback')
  }
})

/** A receipt does not show that a member votes, because its master also answers from the certificates of the others. */
async function votersOfNextBlock(): Promise<readonly string[]> {
  const height = await acknowledgedHeight(network, nodesOf('c2'))
  const block = (await network.client(nodesOf('c2')).block(height)) as { certificate: CommitCertificate }
  return block.certificate.votes.map(({ cluster }) => cluster).sort()
}

test.each([
  ['standby', 'the ordinary node'],
  ['master', 'the control plane'],
] as const)(
  '[RG2] a %s that restarts without the control plane, while an ordinary node is dead, stalls its cluster until %s is back',
  async (role, back) => {
    const { master, ordinary, [role]: restarted } = roles.c1
    await network.killAuthority()
    await kill([...ordinary, restarted])
    network.start(restarted)
    await expect
      .poll(async () => (await network.status(restarted))?.peers.connected, SOON)
      .toBe(network.nodes.length - 2)
    const write = acknowledgedHeight(network, [master])
    for (let blocks = 0; blocks < 15; blocks++) expect(await votersOfNextBlock()).toEqual(['c2', 'c3', 'c4'])
    await expect.poll(() => alertsOf(restarted)).toContain(role === 'master' ? 'returning' : 'restarted')
    if (back === 'the ordinary node') startAll()
    else await network.startAuthority()
    await write
    await expect.poll(votersOfNextBlock, SOON).toContain('c1')
    if (back === 'the ordinary node') await network.startAuthority()
  },
)
