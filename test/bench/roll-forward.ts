/** Measures how fast a restored node executes an archive, and compares its memory with that of a running node. */
import { appendFileSync, cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { waitFor } from '../../node-runtime/src/trial/local-network/wait.ts'
import { acknowledgedHeight, SteadyLoad } from '../support/e2e/load.ts'
import { lengthen } from '../support/e2e/longer-chain.ts'
import { E2eNetwork } from '../support/e2e/network.ts'
import type { JoinOptions } from './join.ts'
import { costOf, peakMB } from './process-cost.ts'
import { processorMs } from './processor-time.ts'
import { publishedProgram } from './program.ts'
import { round } from './statistics.ts'

export interface RollForwardFigures extends JoinOptions {
  /** With the start of the process. */
  readonly blocksPerSecond: number
  readonly processorMsPerBlock: number
  readonly peakMB: number
  /** Of a master with the same chain, under load. */
  readonly runningPeakMB: number
}

const [RESTORED, RUNNING] = ['c1-n1', 'c2-n1']
const ROLL_MS_MAX = 3_600_000
const LOAD = { perSecond: 300, transactions: 6_000 }

export async function measureRollForward({ blocks, records }: JoinOptions): Promise<RollForwardFigures> {
  const program = await publishedProgram()
  const network = await E2eNetwork.start({ clusters: [1, 1, 1, 1], preset: 'metro', programOf: () => program })
  try {
    const { genesis, genesisFile, nodes } = network.files
    const { dataFolder, configFile } = network.node(RESTORED).files
    const [backup, archive] = [join(network.folder, 'backup'), join(network.folder, 'archive')]
    await acknowledgedHeight(network)
    await network.agreed()
    await costOf(program, 'backup', dataFolder, '--out', backup)
    for (const node of network.nodes) await node.kill()
    await lengthen(genesis, nodes, { blocks, records: Math.ceil(records / blocks) })
    await costOf(program, 'backup', dataFolder, '--out', `${backup}-late`)
    await costOf(program, 'archive', `${backup}-late`, '--out', archive, '--genesis', genesisFile)

    rmSync(dataFolder, { recursive: true })
    cpSync(backup, dataFolder, { recursive: true })
    appendFileSync(configFile, `\n[history]\nfrom = ${JSON.stringify(archive)}\n`)
    const began = performance.now()
    network.start(RESTORED)
    await waitFor('the end of the archive', ROLL_MS_MAX, () =>
      network.events(RESTORED).find(({ event }) => event === 'rolled-forward'),
    )
    const pid = network.node(RESTORED).pid!
    const blocksPerSecond = round((blocks * 1_000) / (performance.now() - began), 0)
    const rolled = { blocksPerSecond, processorMsPerBlock: round(processorMs(pid) / blocks, 2), peakMB: peakMB(pid) }
    if (
      !(
        (await waitFor('its API', ROLL_MS_MAX, async () => (await network.status(RESTORED)) ?? undefined)).height >=
        blocks
      )
    )
      throw new Error('the node has not executed the whole archive')
    await network.node(RESTORED).kill()

    for (const { node } of nodes) if (node !== RESTORED) network.start(node)
    const load = await SteadyLoad.start(network, { perSecond: LOAD.perSecond })
    await waitFor('the load', ROLL_MS_MAX, () => load.acknowledged.length >= LOAD.transactions)
    await load.stop()
    return { blocks, records, ...rolled, runningPeakMB: peakMB(network.node(RUNNING).pid!) }
  } finally {
    await network.stop()
  }
}
