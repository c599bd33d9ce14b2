import { afterAll, beforeAll, expect, test } from 'vitest'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { Twin } from '../../support/e2e/twin.ts'

let network: E2eNetwork
beforeAll(async () => {
  network = await E2eNetwork.start({ clusters: [3], majorities: ['c1'], preset: 'metro' })
})
afterAll(() => network?.stop())

test('[ID9, MJ1] without the control plane, the arbiter nodes refuse a copy of any of them, whichever dials, and no master changes', async () => {
  const master = await network.master('c1')
  await network.killAuthority()
  for (const { files } of network.nodes) {
    const twin = await Twin.of(network, files.node)
    try {
      twin.start()
      expect(await twin.ended(), files.node).toBe('exit status 75')
      expect(twin.log()).toContain('IDENTITY_IN_USE')
    } finally {
      await twin.stop()
    }
  }
  expect(await network.master('c1')).toEqual(master)
  await network.whole()
})
