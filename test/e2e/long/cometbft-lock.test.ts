/**
 * SG2 with real engines. The master precommits a block, and its host is lost. All others have forgotten that block, which a chain may not rely on, and want
 * another one for the same height. The next master must not help them: the old one may have been needed for a decision that somebody has seen.
 */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { SignLock, SignRequest, SignStep } from '@baton/shared/formats/log/sign-state'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { CometbftChain, killEngine } from '../../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { signStatesIn } from '../../../node-runtime/src/trial/local-network/cometbft/signatures.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { ForgetfulSigner } from '../../support/engines/forgetful-signer.ts'
import { enginesReady } from '../../support/engines/ready.ts'

const PLAIN = ['v2', 'v3', 'v4'] as const
const WAIT_MS = 60_000
const ABSTAINS = 'an earlier master has precommitted another block'

let network: E2eNetwork
let chain: CometbftChain
let signers: readonly ForgetfulSigner[] = []
/** What the plain validators do not sign from a height on, so that the chain stalls there. */
let withheld: { readonly from: number; readonly step: SignStep } | null = null

const allows = ({ height, step }: SignRequest) => withheld === null || height < withheld.from || step !== withheld.step

function startPlain(): void {
  signers = PLAIN.map((name) => {
    const signer = new ForgetfulSigner(chain.home(name), allows)
    chain.start(name, ...signer.options)
    return signer
  })
}

function waitInRounds(time: string): void {
  for (const home of chain.homes) chain.configure(home, { timeout_propose: time, timeout_prevote: time })
}

beforeAll(async () => {
  network = await E2eNetwork.start({
    clusters: [2],
    preset: 'metro',
    release: () => chain?.stop(),
    async prepare(files) {
      chain = await CometbftChain.create(join(files.folder, 'chain'), {
        c1: files.nodes.map(({ node }) => node),
        ...Object.fromEntries(PLAIN.map((name) => [name, [name]])),
      })
      for (const node of files.nodes) chain.giveTo(node)
      // On a busy machine a proposal could come too late, and the round in which the chain has stalled would have no block.
      waitInRounds('8s')
    },
  })
  // CometBFT waits only seconds for its signer, which runs in this process. So the start of the network must be over.
  startPlain()
})
afterAll(async () => {
  for (const signer of signers) signer.stop()
  await network?.stop()
})

/** The block that the cluster has precommitted last. */
function lockOf(node: string): SignLock | null {
  return signStatesIn(network.node(node).files.dataFolder).at(-1)!.lock
}

/** Sends transactions meanwhile, so that no two blocks for a height are equal. */
async function withTransactions<T>(work: Promise<T>): Promise<T> {
  let ended = false
  const writes = async () => {
    for (let n = 0; !ended; n++) {
      for (const name of PLAIN) {
        await fetch(`${chain.home(name).rpc}/broadcast_tx_async?tx="${name}-${Date.now()}=${n}"`).catch(() => undefined)
      }
      await sleep(50)
    }
  }
  const written = writes()
  try {
    return await work
  } finally {
    ended = true
    await written
  }
}

/** A CometBFT node without this folder does not know any more what it has voted for. */
function forgetVotes(name: string): void {
  rmSync(join(chain.home(name).folder, 'data/cs.wal'), { recursive: true })
}

test('[SG2] the next master votes for no other block than the one that its predecessor precommitted, and again from the next height on', {
  timeout: 300_000,
}, async () => {
  await enginesReady(network)
  await chain.allVote('v2')
  const old = await network.master('c1')
  const next = network.nodes.find(({ files }) => files.node !== old.name)!.files.node
  const height = (await chain.height('v2')) + 3
  withheld = { from: height, step: 'precommit' }
  await withTransactions(waitFor(`a precommit at height ${height}`, WAIT_MS, () => lockOf(next)?.height === height))

  // Only the engine of the standby starts again: a standby that has restarted would wait for its master (RG2).
  network.node(next).freeze()
  await network.node(old.name).kill()
  for (const { files } of network.nodes) killEngine(files.dataFolder)
  await Promise.all(PLAIN.map((name) => chain.end(name)))
  for (const signer of signers) signer.stop()
  for (const name of [next, ...PLAIN]) forgetVotes(name)

  // Rounds without a proposal pass until the next master takes part.
  withheld = { from: height, step: 'proposal' }
  waitInRounds('500ms')
  startPlain()
  network.node(next).thaw()
  const abstains = () => network.logOf(next).includes(ABSTAINS)
  await withTransactions(
    waitFor('a vote that the next master does not give', WAIT_MS, abstains).then(() => {
      withheld = null
      return chain.reaches('v2', height + 1)
    }),
  )
  const [vote] = await chain.votes('v2', height, height)
  expect(vote!.signed.toSorted()).toEqual(PLAIN)
  await chain.allVote('v2')
})
