/** The part of `make-data.ts` that needs CometBFT: a validator signs under Baton, and then both of its hosts lose power. */
import { readFileSync, writeFileSync } from 'node:fs'
import { delimiter, dirname, join, relative } from 'node:path'
import { LAST_ROUND } from '@baton/shared/core/mastership/signer/sign-gate'
import { lastSigned } from '../../../node-runtime/src/daemon/engines/cometbft/last-signed.ts'
import { writeOrder } from '../../../node-runtime/src/daemon/engines/cometbft/order-file.ts'
import { CometbftChain } from '../../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { neededCometbft } from '../../../node-runtime/src/trial/local-network/cometbft/program.ts'
import { E2eNetwork } from '../e2e/network.ts'
import { rolesIn } from '../e2e/roles.ts'
import { enginesReady } from '../engines/ready.ts'
import type { ValidatorAnswers } from './answers.ts'
import { packFolder } from './packed.ts'

/** The other validator, with its own signer. */
const PLAIN = 'v2'
/** Heights between the last signature and the operator's order. */
const ORDER_AHEAD = 100

/** @param without as for `packFolder` */
export async function keepValidator(out: string, without: RegExp): Promise<ValidatorAnswers> {
  process.env.PATH = [dirname(neededCometbft()), process.env.PATH].join(delimiter)
  let chain!: CometbftChain
  const network = await E2eNetwork.start({
    clusters: [2],
    preset: 'metro',
    release: () => chain?.stop(),
    async prepare({ folder, nodes }) {
      chain = await CometbftChain.create(join(folder, 'chain'), { c1: nodes.map(({ node }) => node), [PLAIN]: [PLAIN] })
      for (const node of nodes) {
        chain.giveTo(node, { program: 'cometbft' })
        makePathsRelative(node.configFile, folder)
      }
      chain.start(PLAIN)
    },
  })
  try {
    await enginesReady(network)
    await chain.allVote(PLAIN)
    const { master, standby } = await rolesIn(network, 'c1')
    // Each block needs both validators.
    const decided = await chain.height(PLAIN)
    await Promise.all(network.nodes.map((node) => node.kill()))
    chain.stop()
    const ordered = { height: decided + ORDER_AHEAD, round: LAST_ROUND, step: 'precommit' } as const
    writeOrder(network.node(standby).files.dataFolder, ordered)
    for (const { node, folder } of network.files.nodes) packFolder(folder, join(out, node), without)
    const genesis = JSON.parse(readFileSync(join(chain.home(PLAIN).folder, 'config/genesis.json'), 'utf8'))
    const publicKey: string = genesis.validators[0].pub_key.value
    return { master, standby, publicKey, decided, signed: lastSigned(network.node(master).files, null), ordered }
  } finally {
    await network.stop()
  }
}

function makePathsRelative(configFile: string, folder: string): void {
  const text = readFileSync(configFile, 'utf8').replace(/(?<=")\/[^"]*(?=")/g, (path) =>
    path.startsWith(folder) ? relative(dirname(configFile), path) : path,
  )
  writeFileSync(configFile, text)
}
