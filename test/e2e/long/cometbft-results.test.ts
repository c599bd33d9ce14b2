/** A master whose application computes a wrong result. CometBFT compares the results of all validators, and this one cannot go on. */
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { CometbftChain } from '../../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { askArbiter } from '../../support/e2e/operator.ts'
import { giveApplications, type TestApplication } from '../../support/engines/application.ts'
import { proveDoubleVote } from '../../support/engines/double-vote.ts'
import { enginesReady } from '../../support/engines/ready.ts'

let network: E2eNetwork
let chain: CometbftChain
let applications: ReadonlyMap<string, TestApplication> = new Map()

beforeAll(async () => {
  network = await E2eNetwork.start({
    clusters: [2],
    preset: 'metro',
    release: () => chain?.stop(),
    async prepare({ folder, nodes }) {
      const plain = ['v2', 'v3', 'v4']
      chain = await CometbftChain.create(join(folder, 'chain'), {
        c1: nodes.map(({ node }) => node),
        ...Object.fromEntries(plain.map((name) => [name, [name]])),
      })
      applications = await giveApplications(chain)
      for (const node of nodes) chain.giveTo(node)
      for (const name of plain) chain.start(name)
    },
  })
})
afterAll(async () => {
  await network?.stop()
  for (const application of applications.values()) application.stop()
})

const SOON = { timeout: 60_000, interval: 500 }

/** What `baton explain` prints. */
async function explained(): Promise<string> {
  return (await askArbiter(network, 'c1', (arbiter) => arbiter.explain('c1'))).lines.join('\n')
}

test('[SG4] a master whose application computes a wrong result is replaced, and the validator votes on', {
  timeout: 180_000,
}, async () => {
  await enginesReady(network)
  await chain.allVote('v2')
  const { name, epoch } = await network.master('c1')
  applications.get(name)!.isWrong = true
  const next = await network.master('c1', epoch + 1)
  expect(next.name).not.toBe(name)
  await chain.allVote('v2')
  expect(await chain.evidence('v2', await chain.height('v2'))).toEqual([])
  await expect.poll(explained, SOON).toMatch(new RegExp(`${name} cannot take part.* result 0200000000000000,`))
  await expect
    .poll(explained, SOON)
    .toMatch(new RegExp(`${next.name} is ready.* result 0{16}, last signed height [1-9]`))
})

test('[SG3] a proof in the chain that the validator has signed twice raises an alert, and reaches the control plane', {
  timeout: 180_000,
}, async () => {
  await chain.allVote('v2')
  await proveDoubleVote(chain.home('c1-n1'), chain.home('v2').rpc, (await chain.height('v2')) - 1)
  await expect.poll(explained, SOON).toContain('AGAINST THIS VALIDATOR')
  const alerts = () => network.nodes.flatMap(({ files }) => network.events(files.node)).map(({ code }) => code)
  await expect.poll(alerts, SOON).toContain('signed-twice')
})
