/** Restarts and faults in one network whose clusters mix all versions. The tests run in order: the control plane is upgraded between them. */
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { acknowledgedHeight, NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import type { E2eNetwork } from '../../support/e2e/network.ts'
import { snapshot } from '../../support/e2e/old-disk.ts'
import { operate } from '../../support/e2e/operator.ts'
import { allVote, rolesIn } from '../../support/e2e/roles.ts'
import { CONTROL_PLANE, Wiring } from '../../support/e2e/wiring.ts'
import { type ReleasedNetwork, startReleasedNetwork } from '../../support/released/programs.ts'
import { RELEASES, type Release } from '../../support/released/releases.ts'

const [FIRST, SECOND] = RELEASES as readonly [Release, Release]
/** The other nodes run the present version. Each `n1` is the first master, and is at another site than `n2`. */
const OLD: Readonly<Record<string, Release>> = {
  'c1-n2': FIRST,
  'c1-n3': SECOND,
  'c2-n2': SECOND,
  'c3-n1': FIRST,
  'c4-n1': SECOND,
}
const CLUSTERS = ['c1', 'c2', 'c3', 'c4']
/** Time for a linked standby to say where its log ends. */
const ATTACH_MS = 2_000
const SOON = { timeout: 60_000, interval: 100 }

const wiring = new Wiring()
let released: ReleasedNetwork
let network: E2eNetwork
let load: SteadyLoad

beforeAll(async () => {
  released = await startReleasedNetwork(FIRST, {
    clusters: [3, 2, 2, 2],
    policy: { settleTimeMs: 10, switchesPerHour: 100 },
    releaseOf: (node) => OLD[node] ?? null,
    prepare: (files) => wiring.toControlPlane(files),
    release: () => wiring.close(),
  })
  network = released.network
})
afterAll(() => network?.stop())

beforeEach(async () => {
  load = await SteadyLoad.start(network, { perSecond: 10 })
  await load.more(3)
})

afterEach(async () => {
  for (const node of network.nodes) network.start(node.files.node)
  await network.whole()
  await allVote(network, CLUSTERS)
  expect(await load.judge()).toMatchObject(NOTHING_WRONG)
})

/** Makes the node master, and returns the roles. */
async function underMaster(node: string) {
  const { cluster } = network.node(node).files
  if ((await rolesIn(network, cluster)).master !== node) {
    const switched = async () => (await operate(network, cluster, 'switchover', cluster, '--to', node)).status
    await expect.poll(switched, SOON).toBe(0)
  }
  await expect.poll(async () => (await network.master(cluster)).name, SOON).toBe(node)
  return rolesIn(network, cluster)
}

/** A master sends an entry before it writes it. Killed between the two, it needs an arbiter if its standby is of 0.1.0: see the last test. */
async function killAtRest(master: string): Promise<void> {
  await expect.poll(async () => (await network.status(master))?.chain?.stands, SOON).toBeTruthy()
  await network.node(master).kill()
}

const logged = (node: string, kind: string, since: number) =>
  network.events(node).filter(({ event, at }) => event === kind && at > since)

describe.each([
  { version: FIRST.version, release: FIRST },
  { version: SECOND.version, release: SECOND },
  { version: 'present', release: undefined },
])('under a control plane of version $version', ({ release }) => {
  test('[PV1, RG2] new masters restart beside old standbys, and old masters beside new ones', async () => {
    const before = await Promise.all(CLUSTERS.map((cluster) => underMaster(`${cluster}-n1`)))
    // Without an arbiter, no standby takes over.
    await network.killAuthority()
    await Promise.all(before.slice(1).map(({ master }) => network.node(master).kill()))
    await killAtRest('c1-n1')
    for (const { master } of before) network.start(master)
    await Promise.all(before.map(({ master }) => acknowledgedHeight(network, [master])))
    await released.upgradeControlPlane(release)
    for (const [at, { master, epoch }] of before.entries()) {
      const next = master in OLD ? epoch : epoch + 1
      expect(await network.master(CLUSTERS[at]!, next)).toEqual({ name: master, epoch: next })
    }
  })

  test('[PV1, RG2, RC3] a new master restarts, and its standby stays away', async () => {
    const { master, standby } = await underMaster('c2-n1')
    const since = Date.now()
    await Promise.all([master, standby].map((node) => network.node(node).kill()))
    network.start(master)
    await acknowledgedHeight(network, [master])
    // An old arbiter grants no recovery, so the master says that it believes its own disk.
    const [path, other] = release ? ['recovery-fallback', 'recovery-began'] : ['recovery-ended', 'recovery-fallback']
    await expect.poll(() => logged(master, path, since), SOON).not.toEqual([])
    expect(logged(master, other, since)).toEqual([])
  })
})

describe('under the present control plane', () => {
  test('[PV1, RG2] all hosts come back from a power cut', async () => {
    await Promise.all([...network.nodes.map((node) => node.kill()), network.killAuthority()])
    await network.startAuthority()
    for (const node of network.nodes) network.start(node.files.node)
    await allVote(network, CLUSTERS)
  })

  test.each([
    ['an old standby takes over from a new one', 'c2-n1'],
    ['a new standby takes over from an old one', 'c3-n1'],
  ])('[PV1, RG3] when a master freezes, %s', async (_, node) => {
    const { standby, epoch } = await underMaster(node)
    network.node(node).freeze()
    const next = await network.master(network.node(node).files.cluster, epoch + 1)
    network.node(node).thaw()
    expect(next.name).toBe(standby)
    await acknowledgedHeight(network, [standby])
  })

  test('[PV1, RG12] a new standby without the control plane takes over from an old master by a carried claim', async () => {
    const { master, standby, epoch } = await underMaster('c4-n1')
    wiring.cut(standby, CONTROL_PLANE)
    await network.node(master).kill()
    const next = await network.master('c4', epoch + 1)
    await acknowledgedHeight(network, [standby])
    wiring.mend()
    expect(next.name).toBe(standby)
  })

  test('[PV1, RG2] a restarted master with a shorter log than its standby of 0.1.0 waits, and the cluster votes again when the arbiter is back', async () => {
    // With c1-n3 down, the other two are the sync set, whoever has won after the power cut, and only the standby has the longer log.
    await network.node('c1-n3').kill()
    const { master, standby, epoch } = await underMaster('c1-n1')
    expect(OLD[standby]).toBe(FIRST)
    await network.killAuthority()
    const putBack = snapshot(network, master)
    await acknowledgedHeight(network, [master])
    await putBack()
    network.start(master)
    // A standby without a link would be awaited too.
    await expect
      .poll(async () => (await network.status(master))?.peers.unreached, SOON)
      .toMatchObject([{ node: 'c1-n3' }])
    const since = Date.now() + ATTACH_MS
    await expect.poll(() => logged(master, 'return-waits', since).at(-1)?.logs, SOON).toContain(standby)
    await network.startAuthority()
    await network.master('c1', epoch + 1)
    await allVote(network, ['c1'])
  })
})
