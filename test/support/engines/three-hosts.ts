/** A validator on three hosts that are their own arbiter, beside plain validators. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { sharePaths } from '../../../node-runtime/src/daemon/engines/shares/share-paths.ts'
import { CometbftChain, killEngine } from '../../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { baton } from '../e2e/command.ts'
import { E2eNetwork } from '../e2e/network.ts'

const PLAIN = ['v2', 'v3', 'v4'] as const
const BOUND_MS = 120_000

export type ThreeHosts = Awaited<ReturnType<typeof threeHosts>>

export async function threeHosts(
  blockMs: number,
  preset: 'lan' | 'metro',
  plain: readonly string[] = PLAIN,
  beforeStart?: (chain: CometbftChain, files: E2eNetwork['files']) => Promise<void>,
) {
  let chain!: CometbftChain
  const network = await E2eNetwork.start({
    clusters: [3],
    majorities: ['c1'],
    preset,
    policy: { durability: 'required', settleTimeMs: 10, switchesPerHour: 3_600, recoverAfterMs: 10_000 },
    release: () => chain?.stop(),
    async prepare(files) {
      const { folder, nodes } = files
      const validators = {
        c1: nodes.map(({ node }) => node),
        ...Object.fromEntries(plain.map((name) => [name, [name]])),
      }
      chain = await CometbftChain.create(join(folder, 'chain'), validators, blockMs)
      for (const node of nodes) chain.giveTo(node)
      await beforeStart?.(chain, files)
      for (const name of plain) chain.start(name)
    },
  })
  const { nodes } = network.files
  const keyFile = join(chain.home(nodes[0]!.node).folder, 'config/priv_validator_key.json')
  return {
    network,
    chain,
    keyFile,
    votes: () => chain.allVote('v2'),
    /** Every node follows its master, and has an engine that is in step. */
    ready: () =>
      waitFor('three ready nodes', BOUND_MS, async () => {
        const statuses = await Promise.all(nodes.map(({ node }) => network.status(node)))
        return statuses.every((status) => status?.electable === true && status.syncSet.length === 2)
      }),
    async lose(name: string) {
      await network.node(name).kill()
      killEngine(network.node(name).files.dataFolder)
    },
    giveShares: () => giveShares(network, keyFile),
  }
}

/** By the steps of docs/validator/shares.md. Resolves when no node has anything older. */
export async function giveShares({ files: { nodes, folder } }: E2eNetwork, keyFile: string): Promise<void> {
  const run = async (...words: string[]) => {
    const { status, output, errors } = await baton('cometbft', ...words, '--json')
    if (status !== 0) throw new Error(`${words[0]} ended with ${status}: ${errors}${output}`)
    return JSON.parse(output)
  }
  const names = nodes.map(({ node }) => node).join(',')
  const { files } = await run('split', keyFile, '--nodes', names, '--out', join(folder, `shares-${Date.now()}`))
  for (const [at, { configFile }] of nodes.entries()) await run('add-share', files[at], '--config', configFile)
  const isDone = (node: (typeof nodes)[number]) =>
    sharePaths(node.dataFolder).length === 1 && !existsSync(join(node.folder, 'validator.key.json'))
  await waitFor('only the new shares', BOUND_MS, () => nodes.every(isDone))
}
