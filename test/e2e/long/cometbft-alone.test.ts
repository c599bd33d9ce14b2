/** A chain with one validator, whose cluster has two nodes: no other member keeps the chain going. */
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { CometbftChain } from '../../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'

/** The process of the standby starts later, and skips block sync. It then gets about three blocks a second, so the chain must make fewer. */
const PAUSE_MS = 1_000

let network: E2eNetwork
let chain: CometbftChain

beforeAll(async () => {
  network = await E2eNetwork.start({
    clusters: [2],
    release: () => chain?.stop(),
    async prepare(files) {
      const validators = { c1: files.nodes.map(({ node }) => node) }
      chain = await CometbftChain.create(join(files.folder, 'chain'), validators, PAUSE_MS)
      for (const node of files.nodes) chain.giveTo(node)
    },
  })
})
afterAll(() => network?.stop())

test('[SG1] the chain goes on with the next master, at the latest when the old one’s last block is back', async () => {
  await chain.reaches('c1-n1', 5)
  const height = await chain.reaches('c1-n2', 5)
  const { name, epoch } = await network.master('c1')
  await network.node(name).kill()
  const next = await network.master('c1', epoch + 1)
  // The old master may have decided a block that no other node has got yet. Nothing else may be signed in its place.
  network.start(name)
  await chain.reaches(next.name, height + 10)
  expect(await chain.evidence(next.name, height + 10)).toEqual([])
})
