/** In a network of one cluster, no other member remembers what the cluster has decided. In one of four, the others go on meanwhile. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { SCENES } from '../../support/e2e/old-disk.ts'
import { watchEvents } from '../../support/e2e/operator.ts'
import { Wiring } from '../../support/e2e/wiring.ts'

const NODES = ['c1-n1', 'c1-n2', 'c1-n3']

describe.each([
  ['one cluster', [3]],
  ['four clusters', [3, 1, 1, 1]],
])('in a network of %s', (_, clusters) => {
  const wiring = new Wiring()
  let network: E2eNetwork
  beforeAll(async () => {
    network = await E2eNetwork.start({
      clusters,
      preset: 'metro',
      async prepare(files) {
        await wiring.betweenNodes(files)
        await wiring.toControlPlane(files)
      },
      release: () => wiring.close(),
    })
  })
  afterAll(() => network?.stop())

  test.each(Object.entries(SCENES))('[RG2, RC3] %s: nothing is lost, and the cluster goes on', async (_, scene) => {
    const recorded = await watchEvents(network, 'c1')
    // Each node has clients of its own, so that every master has something to decide.
    const loads = await Promise.all(NODES.map((node) => SteadyLoad.start(network, { perSecond: 5, nodes: [node] })))
    await scene({ network, wiring, promises: (node) => loads[NODES.indexOf(node)]!.more(3) })
    await network.whole()
    await Promise.all(loads.map((load) => load.more(3)))
    await Promise.all(loads.map((load) => load.stop()))
    for (const load of loads) expect(await load.judge()).toMatchObject(NOTHING_WRONG)
    expect((await recorded()).map(({ event }) => event)).not.toContain('recovery-fallback')
  })
})
