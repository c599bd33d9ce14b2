/** The CometBFT chain for which the cluster signs, and the audit of its votes. */
import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import type { NodeFiles } from '../../node-runtime/src/operator/network/init.ts'
import { CometbftChain } from '../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { neededCometbft } from '../../node-runtime/src/trial/local-network/cometbft/program.ts'
import { SignedPlaces } from '../../node-runtime/src/trial/local-network/cometbft/signatures.ts'
import { giveHsm } from '../support/engines/softhsm.ts'
import { type HostFiles, SERVICE_USER } from './host.ts'
import { system, within } from './process.ts'
import { Violation } from './violation.ts'
import type { World } from './world.ts'

const OTHERS = ['v2', 'v3', 'v4']
const BLOCK_MS = 700
const SERVED_MS_MAX = 8_000

export class Validator {
  readonly #chain: CometbftChain
  readonly #signed: SignedPlaces

  private constructor(chain: CometbftChain, nodes: readonly HostFiles[]) {
    this.#chain = chain
    this.#signed = new SignedPlaces(
      'c1',
      nodes.map(({ folder }) => join(folder, 'data')),
    )
  }

  /** Before the nodes start. */
  static async create(world: World, nodes: readonly HostFiles[]): Promise<Validator> {
    // The user of the nodes may be unable to reach the original.
    const program = world.path('cometbft')
    copyFileSync(neededCometbft(), program)
    const others = world.layout.vote === 'needed' ? OTHERS.slice(0, 1) : OTHERS
    const validators = {
      c1: nodes.map(({ node }) => node),
      ...Object.fromEntries(others.map((name) => [name, [name]])),
    }
    const chain = await CometbftChain.create(world.path('chain'), validators, BLOCK_MS, program)
    for (const [at, { node, folder }] of nodes.entries()) {
      const [configFile, dataFolder] = [join(folder, 'baton.toml'), join(folder, 'data')]
      chain.giveTo({ node, folder, configFile, dataFolder, founder: at === 0 } as NodeFiles)
    }
    if (world.layout.key === 'hsm') giveHsm(nodes, world.path('chain/hsm'))
    system('chown', '-R', String(SERVICE_USER), world.path('chain'))
    for (const name of others) chain.start(name)
    return new Validator(chain, nodes)
  }

  /** Whether a new block has the vote of the validator. */
  async isServed(): Promise<boolean> {
    const from = await this.#chain.height('v2')
    return within(SERVED_MS_MAX, async () => {
      const last = (await this.#chain.height('v2')) - 1
      return last > from + 1 && (await this.#chain.votes('v2', last, last))[0]!.signed.includes('c1')
    })
  }

  /** @throws Violation */
  async audit(): Promise<void> {
    this.#signed.look()
    const evidence = await this.#chain.evidence('v2', await this.#chain.height('v2'))
    const twice = [...this.#signed.twice, ...evidence.map((one) => JSON.stringify(one))]
    if (twice.length > 0) throw new Violation('data', twice.join('; '))
  }
}
