/**
 * Measures a CometBFT validator that is a cluster of two nodes, beside three plain validators: how long a signature takes, and how long the validator is
 * silent when its master is killed.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { CometbftChain, killEngine } from '../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { neededCometbft } from '../../node-runtime/src/trial/local-network/cometbft/program.ts'
import { waitFor } from '../../node-runtime/src/trial/local-network/wait.ts'
import { E2eNetwork } from '../support/e2e/network.ts'
import { type MigrationFigures, measureMigration } from './cometbft-migration.ts'
import { type ChainRates, measureRates } from './cometbft-rates.ts'
import { signingTimes } from './cometbft-signing.ts'
import { type Summary, summarize } from './statistics.ts'

export interface CometbftFigures {
  /** As CometBFT sees it: with Baton as its signer, and with its own. */
  readonly signatureMs: { readonly baton: Summary; readonly plain: Summary }
  /** From the kill until another block has the vote of the validator. */
  readonly silentMs: Summary
  /** Blocks without its vote, for each kill. */
  readonly missed: Summary
  /** Of four plain validators, and with one of them under Baton. */
  readonly rates: { readonly plain: ChainRates; readonly baton: ChainRates }
  /** Proofs of two votes for one place. */
  readonly evidence: number
  readonly migrations: readonly MigrationFigures[]
}

const PLAIN = ['v2', 'v3', 'v4'] as const
const STEADY_MS = 90_000
const AFTER_MS = 3_000
const BOUND_MS = 60_000

/** @throws BatonError CONFIG_INVALID when CometBFT is not installed */
export async function measureCometbft(runs: number): Promise<CometbftFigures> {
  const { baton, ...figures } = await measureMember(runs)
  const migrations = [await measureMigration(1_000), await measureMigration(200)]
  return { ...figures, migrations, rates: { plain: await plainRates(), baton } }
}

async function measureMember(runs: number) {
  neededCometbft()
  let chain: CometbftChain | undefined
  const network = await E2eNetwork.start({
    clusters: [2],
    preset: 'lan',
    policy: { settleTimeMs: 10, switchesPerHour: 3_600 },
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
  try {
    await chain!.reaches('v2', 5)
    await chain!.allVote('v2')
    const signatureMs = await signatures(network, chain!)
    const [silent, missed]: [number[], number[]] = [[], []]
    for (let run = 0; run < runs; run++) {
      const master = await network.master('c1')
      const height = await chain!.height('v2')
      const killed = performance.now()
      await network.node(master.name).kill()
      // The killed master may have voted for the next block.
      const [first, without] = await nextVote(chain!, height + 2)
      silent.push(first - killed)
      missed.push(without)
      network.start(master.name)
      await network.whole()
      await waitFor('an engine in step', BOUND_MS, () => {
        return (
          network.events(master.name).findLast(({ event }) => event.startsWith('engine-'))?.event === 'engine-ready'
        )
      })
      await sleep(AFTER_MS)
    }
    const baton = await measureRates(chain!, 'v2', async () => {
      const { name } = await network.master('c1')
      await network.node(name).kill()
      killEngine(network.node(name).files.dataFolder)
    })
    const evidence = (await chain!.evidence('v2', await chain!.height('v2'))).length
    return { signatureMs, silentMs: summarize(silent), missed: summarize(missed), baton, evidence }
  } finally {
    await network.stop()
  }
}

async function plainRates(): Promise<ChainRates> {
  const folder = mkdtempSync(join(tmpdir(), 'baton-plain-'))
  const names = ['p1', 'p2', 'p3', 'p4']
  const chain = await CometbftChain.create(folder, Object.fromEntries(names.map((name) => [name, [name]])))
  try {
    for (const name of names) chain.start(name)
    await chain.allVote('p2')
    return await measureRates(chain, 'p2', () => chain.end('p1'))
  } finally {
    chain.stop()
    rmSync(folder, { recursive: true, force: true })
  }
}

/** When a block from this height on first has the vote of the validator, and how many before it have not. */
export async function nextVote(chain: CometbftChain, from: number): Promise<readonly [at: number, missed: number]> {
  for (let height = from; ; height++) {
    await chain.reaches('v2', height)
    const at = performance.now()
    const [vote] = await chain.votes('v2', height, height)
    if (vote!.signed.includes('c1')) return [at, height - from]
  }
}

async function signatures(network: E2eNetwork, chain: CometbftChain): Promise<CometbftFigures['signatureMs']> {
  const sinceMs = Date.now()
  await sleep(STEADY_MS)
  const times = (name: string) => signingTimes(chain.home(name).folder, sinceMs)
  return { baton: summarize(times((await network.master('c1')).name)), plain: summarize(PLAIN.flatMap(times)) }
}
