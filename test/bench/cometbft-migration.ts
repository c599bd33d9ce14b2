/** Four plain validators become four clusters by the steps of docs/validator/cometbft.md, one after the other, while a client writes. */
import { join } from 'node:path'
import { CometbftChain } from '../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { Writes } from '../../node-runtime/src/trial/local-network/cometbft/writes.ts'
import { batonWithin } from '../support/e2e/command.ts'
import { E2eNetwork } from '../support/e2e/network.ts'
import { enginesReady } from '../support/engines/ready.ts'

export interface MigrationFigures {
  readonly pauseMs: number
  /** For each member: blocks without its vote, from its command until all vote again. */
  readonly missed: readonly number[]
  readonly confirmed: number
  readonly evidence: number
}

const COMMAND_MS_MAX = 120_000
/** The command refuses while the new CometBFT process lags, and an operator repeats it. */
const TRIES = 20
const MEMBERS = ['c1', 'c2', 'c3', 'c4']

/** @param pauseMs between two blocks */
export async function measureMigration(pauseMs: number): Promise<MigrationFigures> {
  let chain!: CometbftChain
  const network = await E2eNetwork.start({
    clusters: MEMBERS.map(() => 2),
    preset: 'metro',
    release: () => chain?.stop(),
    async prepare({ folder, nodes }) {
      const homesOf = (member: string) => [
        member,
        ...nodes.filter(({ cluster }) => cluster === member).map(({ node }) => node),
      ]
      const validators = Object.fromEntries(MEMBERS.map((member) => [member, homesOf(member)]))
      chain = await CometbftChain.create(join(folder, 'chain'), validators, pauseMs)
      for (const member of MEMBERS) chain.start(member)
      await chain.allVote('c1')
      for (const node of nodes) chain.giveTo(node)
    },
  })
  const writes = new Writes(chain)
  try {
    writes.start()
    await enginesReady(network)
    const missed: number[] = []
    for (const member of MEMBERS) missed.push(await adopt(network, chain, member))
    const evidence = await chain.evidence('c1-n1', await chain.height('c1-n1'))
    return { pauseMs, missed, confirmed: writes.confirmed.size, evidence: evidence.length }
  } finally {
    await writes.stop()
    await network.stop()
  }
}

async function adopt(network: E2eNetwork, chain: CometbftChain, member: string, tries = TRIES): Promise<number> {
  const { name } = await network.master(member)
  const first = (await chain.height(name)) + 1
  const { configFile } = network.node(name).files
  const { status, errors } = await batonWithin(
    COMMAND_MS_MAX,
    'cometbft',
    'adopt',
    chain.home(member).folder,
    '--config',
    configFile,
    '--yes',
  )
  if (errors.includes('not in step') && tries > 1) return adopt(network, chain, member, tries - 1)
  if (status !== 0) throw new Error(errors)
  await chain.allVote(name)
  const votes = await chain.votes(name, first, (await chain.height(name)) - 1)
  return votes.filter(({ signed }) => !signed.includes(member)).length
}
