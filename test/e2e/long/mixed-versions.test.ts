/** Restarts and faults in one network whose clusters mix the last release and the present version. The tests run in order: the control plane is upgraded between them. */
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { acknowledgedHeight, NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import type { E2eNetwork } from '../../support/e2e/network.ts'
import { operate } from '../../support/e2e/operator.ts'
import { allVote, rolesIn } from '../../support/e2e/roles.ts'
import { CONTROL_PLANE, Wiring } from '../../support/e2e/wiring.ts'
import { type ReleasedNetwork, startReleasedNetwork } from '../../support/released/programs.ts'

/** The other nodes run the last release. Each `n1` is the first master, and is at another site than `n2`. */
const PRESENT = ['c1-n1', 'c2-n1', 'c3-n2', 'c4-n2']
const CLUSTERS = ['c1', 'c2', 'c3', 'c4']
const SOON = { timeout: 60_000, interval: 100 }

const wiring = new Wiring()
let released: ReleasedNetwork
let network: E2eNetwork
let load: SteadyLoad

beforeAll(async () => {
  released = await startReleasedNetwork({
    clusters: [3, 2, 2, 2],
    policy: { settleTimeMs: 10, switchesPerHour: 100 },
    present: PRESENT,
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

const logged = (node: string, kind: string, since: number) =>
  network.events(node).filter(({ event, at }) => event === kind && at > since)

describe.each(['released', 'present'])('under the %s control plane', (version) => {
  test('[PV1, RG2] new masters restart beside old standbys, and old masters beside new ones', async () => {
    const before = await Promise.all(CLUSTERS.map((cluster) => underMaster(`${cluster}-n1`)))
    // Without an arbiter, no standby takes over.
    await network.killAuthority()
    await Promise.all(before.map(({ master }) => network.node(master).kill()))
    for (const { master } of before) network.start(master)
    await Promise.all(before.map(({ master }) => acknowledgedHeight(network, [master])))
    await (version === 'present' ? released.upgradeControlPlane() : network.startAuthority())
    for (const [at, { master, epoch }] of before.entries()) {
      expect(await network.master(CLUSTERS[at]!, epoch + 1)).toEqual({ name: master, epoch: epoch + 1 })
    }
  })

  test('[PV1, RG2, RC3] a new master restarts, and its standby stays away', async () => {
    const { master, standby } = await underMaster('c2-n1')
    const since = Date.now()
    await Promise.all([master, standby].map((node) => network.node(node).kill()))
    network.start(master)
    await acknowledgedHeight(network, [master])
    await expect.poll(() => logged(master, 'recovery-ended', since), SOON).not.toEqual([])
    expect(logged(master, 'recovery-fallback', since)).toEqual([])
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
})
