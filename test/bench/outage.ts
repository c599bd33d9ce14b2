/**
 * Measures how long a cluster is out after a fault: `kill -9`, a freeze, or the loss of a site, repeated on one running
 * network. `member-kill` is `kill -9` with clusters whose nodes are their arbiter (MJ1).
 */
import { freezeMaster, killMaster, loseSite } from '../../node-runtime/src/trial/demo/faults.ts'
import {
  type Fault,
  networkStallMs,
  type SwitchFigures,
  switchFigures,
} from '../../node-runtime/src/trial/demo/figures.ts'
import { commitsIn } from '../../node-runtime/src/trial/demo/scenario.ts'
import { readDatabase } from '../../node-runtime/src/trial/local-network/checker/read-database.ts'
import type { DemoNetwork } from '../../node-runtime/src/trial/local-network/network.ts'
import { type BenchOptions, steadyLoad, withNetwork } from './bench-network.ts'
import { type Summary, summarize } from './statistics.ts'

export interface OutageFigures {
  readonly detectMs: Summary
  readonly grantMs: Summary
  readonly outageMs: Summary
  readonly networkStallMs: Summary
}

export type OutageKind = 'kill' | 'member-kill' | 'freeze' | 'site'

export const LOAD_PER_SECOND = 150

export function measureOutage(kind: OutageKind, runs: number, options: BenchOptions): Promise<OutageFigures> {
  return withNetwork({ ...options, majority: kind === 'member-kill' }, async (bench) => {
    const { network } = bench
    const background = await steadyLoad(bench, LOAD_PER_SECOND)
    const faults: Fault[] = []
    for (let run = 0; run < runs; run += 1) {
      process.stderr.write(`\r${kind} ${run + 1}/${runs} `)
      faults.push(await strike(kind, run, network))
    }
    process.stderr.write('\n')
    await background.stop()
    await network.agreed()
    const commits = commitsIn(
      network,
      network.files.nodes.map(({ node, dataFolder }) => readDatabase(node, dataFolder)),
    )
    const switches = faults.map((fault) => switchFigures(fault, network.timeline, commits))
    const all = switches.flat()
    return {
      detectMs: summarize(present(all, 'detectMs')),
      grantMs: summarize(present(all, 'grantMs')),
      outageMs: summarize(present(all, 'outageMs')),
      networkStallMs: summarize(faults.map((fault, at) => networkStallMs(fault, network.timeline, switches[at]!))),
    }
  })
}

async function strike(kind: OutageKind, run: number, network: DemoNetwork): Promise<Fault> {
  const clusters = network.files.genesis.clusters.map(({ cluster }) => cluster)
  const cluster = clusters[run % clusters.length]!
  const quiet = () => undefined
  if (kind === 'kill' || kind === 'member-kill') return killMaster(network, cluster, quiet)
  if (kind === 'freeze') return freezeMaster(network, cluster, quiet)
  return loseSite(network, (await network.master('c1')).node.files.site, quiet)
}

/** A switch without this figure did not happen. It counts as infinitely slow, not as fast. */
function present(switches: readonly SwitchFigures[], name: 'detectMs' | 'grantMs' | 'outageMs'): number[] {
  return switches.map((figures) => figures[name] ?? Number.POSITIVE_INFINITY)
}
