/** Baton signs over TCP for CometBFT processes that it has not started, in a chain with vote extensions. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { CHAIN_ID, CometbftChain } from '../../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { enginesReady } from '../../support/engines/ready.ts'
import { VERSIONS } from '../../support/engines/versions.ts'

const PLAIN = ['v2', 'v3', 'v4'] as const

describe.each(VERSIONS)('CometBFT $version', ({ program }) => {
  let network: E2eNetwork
  let chain: CometbftChain
  const signers = new Map<string, string>()
  const stopped = new Set<string>()
  let supervisor: NodeJS.Timeout | undefined

  /** As systemd does: CometBFT ends when it finds no signer at its start. */
  function supervise(): void {
    for (const [node, signer] of signers) {
      if (!stopped.has(node) && !chain.runs(node)) chain.start(node, '--priv_validator_laddr', `tcp://${signer}`)
    }
  }

  beforeAll(async () => {
    network = await E2eNetwork.start({
      clusters: [2],
      preset: 'metro',
      policy: { settleTimeMs: 10, switchesPerHour: 3_600 },
      release() {
        clearInterval(supervisor)
        chain?.stop()
      },
      async prepare({ folder, nodes }) {
        const validators = { c1: nodes.map(({ node }) => node), v2: ['v2'], v3: ['v3'], v4: ['v4'] }
        chain = await CometbftChain.create(join(folder, 'chain'), validators, undefined, program)
        for (const home of chain.homes) {
          const file = join(home.folder, 'config/genesis.json')
          const extended = readFileSync(file, 'utf8').replace(/(?<=vote_extensions_enable_height":")0/, '1')
          expect(extended).toContain('vote_extensions_enable_height":"1"')
          writeFileSync(file, extended)
        }
        const ports = await freePorts(nodes.length)
        for (const files of nodes) {
          const signer = `127.0.0.1:${ports.pop()}`
          signers.set(files.node, signer)
          chain.giveTo(files, { signer, rpc: chain.home(files.node).rpc, chain: CHAIN_ID })
        }
        for (const name of PLAIN) chain.start(name)
        supervisor = setInterval(supervise, 200)
      },
    })
  })
  afterAll(() => network?.stop())

  test('[SG1, SG4] the validator votes on after the loss of the master’s CometBFT, and of the next master', {
    timeout: 300_000,
  }, async () => {
    await enginesReady(network)
    await chain.allVote('v2')
    const first = await network.master('c1')
    stopped.add(first.name)
    await chain.end(first.name)
    const second = await network.master('c1', first.epoch + 1)
    expect(second.name).not.toBe(first.name)
    await chain.allVote('v2')

    stopped.clear()
    await enginesReady(network)
    await chain.allVote('v2')
    const { name, epoch } = await network.master('c1')
    await network.node(name).kill()
    await network.master('c1', epoch + 1)
    await chain.allVote('v2')
    // Its CometBFT has waited for a signer meanwhile.
    network.start(name)
    await enginesReady(network)
    await chain.allVote('v2')
    expect(await chain.evidence('v2', await chain.height('v2'))).toEqual([])
  })
})
