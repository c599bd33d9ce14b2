/** The parts of `make-data.ts` that need CometBFT: a validator signs under Baton, and then all of its hosts lose power or stop. */
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { delimiter, dirname, join, relative } from 'node:path'
import { LAST_ROUND } from '@baton/shared/core/mastership/signer/sign-gate'
import { NOTHING_SIGNED } from '@baton/shared/core/mastership/signer/sign-rules'
import { lastSigned } from '../../../node-runtime/src/daemon/engines/cometbft/last-signed.ts'
import { writeOrder } from '../../../node-runtime/src/daemon/engines/cometbft/order-file.ts'
import { CHAIN_ID, CometbftChain, killEngine } from '../../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { neededCometbft } from '../../../node-runtime/src/trial/local-network/cometbft/program.ts'
import { E2eNetwork, type E2eOptions } from '../e2e/network.ts'
import { rolesIn } from '../e2e/roles.ts'
import { beginAnew, FORKED } from '../engines/fork.ts'
import { enginesReady } from '../engines/ready.ts'
import { giveShares } from '../engines/three-hosts.ts'
import type { FaultAnswers, SharesAnswers, ValidatorAnswers } from './answers.ts'
import { baton, stopNode } from './make-commands.ts'
import { packFolder } from './packed.ts'

/** The other validator, with its own signer. */
const PLAIN = 'v2'
/** Heights between the last signature and the operator's order. */
const ORDER_AHEAD = 100
/** Keeps the logs short. */
export const BLOCK_MS = 700
const THREE_HOSTS = { clusters: [3], majorities: ['c1'], policy: { durability: 'required' } } as const

/** Two hosts with the whole key. @param without as for `packFolder` */
export async function keepValidator(out: string, without: RegExp): Promise<ValidatorAnswers> {
  const { network, chain, publicKey } = await startValidator({ clusters: [2] })
  try {
    const { master, standby, decided } = await voteAndLosePower(network, chain)
    const ordered = { height: decided + ORDER_AHEAD, round: LAST_ROUND, step: 'precommit' } as const
    writeOrder(network.node(standby).files.dataFolder, ordered)
    for (const { node, folder } of network.files.nodes) packFolder(folder, join(out, node), without)
    return { master, standby, publicKey, decided, signed: signedBy(network, master, null), ordered }
  } finally {
    await network.stop()
  }
}

/** Three hosts with shares of the key, which sign in one chain and then in its fork. @param without as for `packFolder` */
export async function keepShares(out: string, without: RegExp): Promise<SharesAnswers> {
  const { network, chain, publicKey } = await startValidator(THREE_HOSTS)
  try {
    const { nodes } = network.files
    const keyFile = join(network.folder, 'backup.key.json')
    await enginesReady(network)
    copyFileSync(join(chain.home(nodes[0]!.node).folder, 'config/priv_validator_key.json'), keyFile)
    await giveShares(network, keyFile)
    const before = await voteAndLosePower(network, chain)
    for (const { folder } of chain.homes) beginAnew(folder)
    for (const { configFile } of nodes) {
      await baton('cometbft', 'fork', '--from', CHAIN_ID, '--to', FORKED, '--yes', '--config', configFile)
    }
    chain.start(PLAIN)
    for (const { node } of nodes) network.start(node)
    await network.whole()
    const { master, decided } = await voteAndLosePower(network, chain)
    for (const { node, folder } of nodes) packFolder(folder, join(out, node), without)
    const chains = [
      { id: CHAIN_ID, decided: before.decided },
      { id: FORKED, decided },
    ].map((one) => ({ ...one, signed: signedBy(network, master, one.id) }))
    return { master, publicKey, chains }
  } finally {
    await network.stop()
  }
}

/** The master of three hosts, which has stopped after the other two. @param without as for `packFolder` */
export async function keepStoppedLast(out: string, without: RegExp): Promise<FaultAnswers['stoppedLast']> {
  const { network, chain } = await startValidator(THREE_HOSTS)
  try {
    await enginesReady(network)
    await chain.allVote(PLAIN)
    const { master } = await rolesIn(network, 'c1')
    const others = network.files.nodes.filter(({ node }) => node !== master)
    await Promise.all(others.map(({ node }) => stopNode(network, node)))
    await stopNode(network, master)
    const { files } = network.node(master)
    packFolder(files.folder, out, without)
    return lastSigned(files, null)
  } finally {
    await network.stop()
  }
}

export function putCometbftInPath(): void {
  process.env.PATH = [dirname(neededCometbft()), process.env.PATH].join(delimiter)
}

/** The last signature in the log of this node alone. */
function signedBy(network: E2eNetwork, node: string, chain: string | null) {
  const others = new Map(network.files.nodes.map((other) => [other.node, NOTHING_SIGNED]))
  return lastSigned(network.node(node).files, null, chain, others)
}

async function startValidator(options: E2eOptions) {
  putCometbftInPath()
  let chain!: CometbftChain
  const network = await E2eNetwork.start({
    ...options,
    preset: 'metro',
    release: () => chain?.stop(),
    async prepare({ folder, nodes }) {
      const validators = { c1: nodes.map(({ node }) => node), [PLAIN]: [PLAIN] }
      chain = await CometbftChain.create(join(folder, 'chain'), validators, BLOCK_MS)
      for (const node of nodes) {
        chain.giveTo(node, { program: 'cometbft' })
        makePathsRelative(node.configFile, folder)
      }
      chain.start(PLAIN)
    },
  })
  const genesis = JSON.parse(readFileSync(join(chain.home(PLAIN).folder, 'config/genesis.json'), 'utf8'))
  return { network, chain, publicKey: genesis.validators[0].pub_key.value as string }
}

async function voteAndLosePower(network: E2eNetwork, chain: CometbftChain) {
  await enginesReady(network)
  await chain.allVote(PLAIN)
  const { master, standby } = await rolesIn(network, 'c1')
  // Each block needs both validators.
  const decided = await chain.height(PLAIN)
  await Promise.all(network.nodes.map((node) => node.kill()))
  for (const { dataFolder } of network.files.nodes) killEngine(dataFolder)
  await chain.end(PLAIN)
  return { master, standby, decided }
}

function makePathsRelative(configFile: string, folder: string): void {
  const text = readFileSync(configFile, 'utf8').replace(/(?<=")\/[^"]*(?=")/g, (path) =>
    path.startsWith(folder) ? relative(dirname(configFile), path) : path,
  )
  writeFileSync(configFile, text)
}
