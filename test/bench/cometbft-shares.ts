/** Measures a validator with shares on three hosts: how long a signature takes, and how many blocks of 1 s a lost master costs. */
import { setTimeout as sleep } from 'node:timers/promises'
import { neededCometbft } from '../../node-runtime/src/trial/local-network/cometbft/program.ts'
import { threeHosts } from '../support/engines/three-hosts.ts'
import { nextVote } from './cometbft.ts'
import { signingTimes } from './cometbft-signing.ts'
import { type Summary, summarize } from './statistics.ts'

export interface SharesFigures {
  readonly signatureMs: { readonly whole: Summary; readonly shares: Summary }
  /** Blocks without the vote, for each lost master. */
  readonly missed: Summary
}

const STEADY_MS = 40_000

/** @throws BatonError CONFIG_INVALID when CometBFT is not installed */
export async function measureShares(runs: number): Promise<SharesFigures> {
  neededCometbft()
  const { network, chain, ready, votes, lose, giveShares } = await threeHosts(1_000, 'lan')
  const waits = async () => {
    await votes()
    const sinceMs = Date.now()
    await sleep(STEADY_MS)
    return summarize(signingTimes(chain.home((await network.master('c1')).name).folder, sinceMs))
  }
  try {
    await ready()
    const whole = await waits()
    await giveShares()
    const shares = await waits()
    const missed: number[] = []
    for (let run = 0; run < runs; run++) {
      const { name } = await network.master('c1')
      const height = await chain.height('v2')
      await lose(name)
      await chain.reaches('v2', height + 3)
      // The lost master may have voted for the next block.
      const [next] = await chain.votes('v2', height + 1, height + 1)
      missed.push((await nextVote(chain, height + 2))[1] + Number(!next!.signed.includes('c1')))
      network.start(name)
      await ready()
      await votes()
    }
    return { signatureMs: { whole, shares }, missed: summarize(missed) }
  } finally {
    await network.stop()
  }
}
