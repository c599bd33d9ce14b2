/** A validator moves to the host on which it votes best. */
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { CometbftChain } from '../../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { E2eNetwork, type E2eOptions } from '../../support/e2e/network.ts'
import { testPlacement } from '../../support/e2e/placement.ts'
import { enginesReady } from '../../support/engines/ready.ts'

const BLOCK_MS = 500

/** Cluster c1 is one validator of a chain, beside these plain ones. */
async function startValidator(options: E2eOptions, plain: readonly string[], prepare?: (chain: CometbftChain) => void) {
  let chain!: CometbftChain
  const network = await E2eNetwork.start({
    ...options,
    async prepare(files) {
      await options.prepare?.(files)
      const nodes = files.nodes.filter(({ cluster }) => cluster === 'c1')
      const others = Object.fromEntries(plain.map((name) => [name, [name]]))
      const validators = { c1: nodes.map(({ node }) => node), ...others }
      chain = await CometbftChain.create(join(files.folder, 'chain'), validators, BLOCK_MS)
      prepare?.(chain)
      for (const node of nodes) chain.giveTo(node)
      for (const name of plain) chain.start(name)
    },
    release() {
      chain?.stop()
      options.release?.()
    },
  })
  return { network, chain }
}

testPlacement(async (options) => {
  const { network, chain } = await startValidator(options, ['v2'])
  const votes = () => chain.allVote('v2')
  await votes()
  return { network, votes }
})

test('[PL1] a master whose votes reach the chain too late is replaced, once', { timeout: 240_000 }, async () => {
  // This daemon hears the others at once, and looks only once a minute for what it should send.
  const { network, chain } = await startValidator({ clusters: [2], preset: 'metro' }, ['v2', 'v3', 'v4'], (made) =>
    made.configure(made.home('c1-n1'), { peer_gossip_sleep_duration: '1m' }),
  )
  onTestFinished(() => network.stop())
  await enginesReady(network)
  expect(await network.master('c1', 2)).toEqual({ name: 'c1-n2', epoch: 2 })
  expect(network.events('c1-n2').findLast(({ event }) => event === 'master-error')).toMatchObject({
    error: 'missed-votes',
    msg: expect.stringContaining('blocks lack the votes that c1-n1 has signed'),
  })
  await chain.allVote('v2')
  expect(await network.epochs()).toEqual({ c1: 2 })
  expect(await chain.evidence('v2', await chain.height('v2'))).toEqual([])
})
