/** Measures what backups of a master with a long chain cost its cluster under load, and time and memory of `baton backup`. */
import { rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { acknowledgedHeight, SteadyLoad } from '../support/e2e/load.ts'
import { lengthen } from '../support/e2e/longer-chain.ts'
import { E2eNetwork } from '../support/e2e/network.ts'
import { latest, standing } from './heartbeat-gaps.ts'
import type { JoinOptions } from './join.ts'
import { costOf, type ProcessCost, peakDuring } from './process-cost.ts'
import { publishedProgram } from './program.ts'
import { quantile, round } from './statistics.ts'

interface Felt {
  /** Upper bound of the longest gap between two heartbeats of the master. */
  readonly heartbeatMs: number
  /** p99 */
  readonly latencyMs: number
  readonly journalMB: number
  readonly switches: number
}

export interface BackupFigures extends JoinOptions {
  readonly megabytes: number
  readonly backup: ProcessCost
  readonly without: Felt
  readonly meanwhile: Felt
}

const PER_SECOND = 300
const PHASE_MS = 20_000

export async function measureBackup({ blocks, records }: JoinOptions): Promise<BackupFigures> {
  const program = await publishedProgram()
  const network = await E2eNetwork.start({ clusters: [2, 1, 1, 1], preset: 'metro' })
  try {
    await acknowledgedHeight(network)
    await network.agreed()
    for (const node of network.nodes) await node.kill()
    await lengthen(network.files.genesis, network.files.nodes, { blocks, records: Math.ceil(records / blocks) })
    for (const { files } of network.nodes) network.start(files.node)
    await network.whole()
    const { dataFolder } = network.node((await network.master('c1')).name).files
    const out = join(network.folder, 'backup')
    const load = await SteadyLoad.start(network, { perSecond: PER_SECOND })
    await sleep(PHASE_MS / 2)
    const without = await feltDuring(network, load, dataFolder, () => sleep(PHASE_MS))
    let backup: ProcessCost = { seconds: 0, processorSeconds: 0, peakMB: 0 }
    const meanwhile = await feltDuring(network, load, dataFolder, async () => {
      for (const until = performance.now() + PHASE_MS; performance.now() < until;) {
        rmSync(out, { recursive: true, force: true })
        backup = await costOf(program, 'backup', dataFolder, '--out', out)
      }
    })
    await load.stop()
    for (const node of network.nodes) await node.kill()
    const megabytes = round(statSync(join(out, 'node.db')).size / 1e6, 0)
    return { blocks, records, megabytes, backup, without, meanwhile }
  } finally {
    await network.stop()
  }
}

async function feltDuring(
  network: E2eNetwork,
  load: SteadyLoad,
  data: string,
  work: () => Promise<void>,
): Promise<Felt> {
  const [before, first] = [await standing(network), load.acknowledged.length]
  const journal = await peakDuring(work(), () => statSync(join(data, 'node.db-wal')).size)
  const after = await standing(network)
  const latencies = load.acknowledged.slice(first).map(({ latencyMs }) => latencyMs)
  return {
    heartbeatMs: latest(before.gaps, after.gaps),
    latencyMs: round(quantile(latencies, 0.99), 0),
    journalMB: round(journal / 1e6, 0),
    switches: after.epochs - before.epochs,
  }
}
