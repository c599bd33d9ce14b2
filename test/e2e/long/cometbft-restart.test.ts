/** A validator under Baton restarts with intact disks. Three plain validators decide with it. */
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { CometbftChain, killEngine } from '../../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { baton } from '../../support/e2e/command.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { askArbiter } from '../../support/e2e/operator.ts'
import { rolesIn } from '../../support/e2e/roles.ts'
import { enginesReady } from '../../support/engines/ready.ts'

const PLAIN = ['v2', 'v3', 'v4'] as const
const WATCH = 'v2'
/** Short, so that the wait outlasts every time after which another cluster would go on by itself. */
const RECOVER_AFTER_MS = 2_000
const BLOCKS_WAITED = 8
const SOON = { timeout: 60_000, interval: 200 }

let network: E2eNetwork
let chain: CometbftChain

beforeAll(async () => {
  network = await E2eNetwork.start({
    clusters: [2],
    preset: 'metro',
    policy: { recoverAfterMs: RECOVER_AFTER_MS },
    release: () => chain?.stop(),
    async prepare(files) {
      chain = await CometbftChain.create(join(files.folder, 'chain'), {
        c1: files.nodes.map(({ node }) => node),
        ...Object.fromEntries(PLAIN.map((name) => [name, [name]])),
      })
      for (const node of files.nodes) chain.giveTo(node)
      for (const name of PLAIN) chain.start(name)
    },
  })
})
afterAll(() => network?.stop())

/** Both hosts lose power, and only one boots. It must sign nothing, and drop no node. */
async function bootsAlone(role: 'master' | 'standby'): Promise<{ alone: string; away: string }> {
  await enginesReady(network)
  await chain.allVote(WATCH)
  const { master, standby } = await rolesIn(network, 'c1')
  const [alone, away] = role === 'master' ? [master, standby] : [standby, master]
  await Promise.all(network.nodes.map((node) => node.kill()))
  for (const { files } of network.nodes) killEngine(files.dataFolder)
  const since = Date.now()
  network.start(alone)
  const claims = () => network.events(alone).some(({ event, at }) => event === 'claiming' && at > since)
  await expect.poll(claims, SOON).toBe(true)
  const first = (await chain.height(WATCH)) + 2
  await chain.reaches(WATCH, first + BLOCKS_WAITED)
  const votes = await chain.votes(WATCH, first, first + BLOCKS_WAITED - 1)
  expect(votes.filter(({ signed }) => signed.includes('c1'))).toEqual([])
  expect(await askArbiter(network, 'c1', (arbiter) => arbiter.status('c1'))).toMatchObject({
    state: { recovering: false, syncSet: expect.arrayContaining([alone, away]) },
  })
  return { alone, away }
}

test.each(['master', 'standby'] as const)(
  '[RG2, RC4, SG3] if only the %s comes back, the cluster signs nothing until an operator gives one command',
  async (role) => {
    const { alone, away } = await bootsAlone(role)
    const { configFile } = network.node(alone).files
    expect(await baton('cometbft', 'confirm-fenced', '--config', configFile, '--yes')).toMatchObject({ status: 0 })
    await chain.allVote(WATCH)
    expect(await chain.evidence(WATCH, await chain.height(WATCH))).toEqual([])
    network.start(away)
  },
)
