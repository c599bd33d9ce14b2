/** Measures a validator on three hosts: how long a signature takes with each kind of key, and how many blocks of 1 s a lost master costs with shares. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { neededCometbft } from '../../node-runtime/src/trial/local-network/cometbft/program.ts'
import { keyUri, PIN, softHsm } from '../support/engines/softhsm.ts'
import { stopCleanly } from '../support/engines/stop.ts'
import { threeHosts } from '../support/engines/three-hosts.ts'
import { nextVote } from './cometbft.ts'
import { signingTimes } from './cometbft-signing.ts'
import { type Summary, summarize } from './statistics.ts'

export interface SharesFigures {
  readonly signatureMs: Readonly<Record<'whole' | 'SoftHSM' | 'shares', Summary>>
  /** Blocks without the vote, for each lost master. */
  readonly missed: Summary
}

const STEADY_MS = 30_000

/** @throws BatonError CONFIG_INVALID when CometBFT is not installed */
export async function measureShares(runs: number): Promise<SharesFigures> {
  neededCometbft()
  const { network, chain, keyFile, ready, votes, lose, giveShares } = await threeHosts(1_000, 'lan')
  const waits = async () => {
    await votes()
    const sinceMs = Date.now()
    await sleep(STEADY_MS)
    return summarize(signingTimes(chain.home((await network.master('c1')).name).folder, sinceMs))
  }
  const restartWith = async (change: (settings: string) => string) => {
    for (const { files } of network.nodes) {
      await stopCleanly(network.node(files.node))
      writeFileSync(files.configFile, change(readFileSync(files.configFile, 'utf8')))
      network.start(files.node)
      await ready()
    }
  }
  try {
    await ready()
    const whole = await waits()
    const [key, pinFile] = [readFileSync(keyFile, 'utf8'), join(network.files.folder, 'hsm.pin')]
    process.env.SOFTHSM2_CONF = softHsm(join(network.files.folder, 'hsm'), key)
    writeFileSync(pinFile, PIN, { mode: 0o600 })
    const inHsm = `\nkey = "${keyUri(pinFile)}"\npublicKey = "${JSON.parse(key).pub_key.value}"\n#`
    await restartWith((settings) => settings.replace(/\n(?=key = ".*validator.key.json")/, inHsm))
    const SoftHSM = await waits()
    await restartWith((settings) => settings.replace(inHsm, '\n'))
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
    return { signatureMs: { whole, SoftHSM, shares }, missed: summarize(missed) }
  } finally {
    await network.stop()
  }
}
