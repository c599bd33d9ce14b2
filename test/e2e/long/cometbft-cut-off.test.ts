/** A master whose daemon no longer reaches its chain, while Baton's own links work. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { CometbftChain } from '../../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { openWire, type Wire } from '../../support/connections/wire.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { askArbiter } from '../../support/e2e/operator.ts'
import { enginesReady } from '../../support/engines/ready.ts'
import { VERSIONS } from '../../support/engines/versions.ts'

const SOON = { timeout: 90_000, interval: 500 }

/** Leaves the daemon of c1-n1 one connection: to v2, over the returned wire. */
async function wireMaster(chain: CometbftChain): Promise<Wire> {
  const config = readFileSync(join(chain.home('c1-n1').folder, 'config/config.toml'), 'utf8')
  const [, id, port] = /^persistent_peers = ".*,(\w+)@[\d.]+:(\d+)"$/m.exec(config)!
  const wire = await openWire(Number(port))
  const peers = { 'c1-n1': `${id}@${wire.address}`, 'c1-n2': `${id}@127.0.0.1:${port}`, v2: '' }
  for (const [name, persistent_peers] of Object.entries(peers))
    chain.configure(chain.home(name), { persistent_peers, pex: false })
  return wire
}

test.each(VERSIONS)(
  '[PL1, SG15] a chain of CometBFT $version that needs the validator goes on with the vote that a cut-off daemon could not send',
  { timeout: 300_000 },
  async ({ program }) => {
    let chain!: CometbftChain
    let wire!: Wire
    const network = await E2eNetwork.start({
      clusters: [2],
      preset: 'metro',
      release: () => chain?.stop(),
      async prepare({ folder, nodes }) {
        chain = await CometbftChain.create(join(folder, 'chain'), { c1: ['c1-n1', 'c1-n2'], v2: ['v2'] }, 500, program)
        wire = await wireMaster(chain)
        for (const node of nodes) chain.giveTo(node)
        chain.start('v2')
      },
    })
    onTestFinished(() => network.stop())
    await enginesReady(network)
    await chain.allVote('v2')
    expect((await network.master('c1')).name).toBe('c1-n1')

    // Between two blocks. A daemon that has heard of a block and lacks it is behind, and its node resigns for that reason.
    const next = (await chain.height('v2')) + 1
    await Promise.all(['c1-n1', 'v2'].map((name) => chain.reaches(name, next)))
    wire.cut('there', 'back')
    await expect.poll(async () => (await network.master('c1')).name, SOON).toBe('c1-n2')
    await chain.allVote('v2')
    const { lines } = await askArbiter(network, 'c1', (arbiter) => arbiter.explain('c1'))
    expect(lines).toContainEqual(expect.stringMatching(/^c1-n1 failed as master.*3 × missed-votes/))
    expect(network.events('c1-n2').map(({ event }) => event)).toContain('engine-votes-handed')
  },
)
