/** What a node costs at a steady rate, by its role: processor time, memory and writes to its disk. */
import { setTimeout as sleep } from 'node:timers/promises'
import { residentMB } from '../../node-runtime/src/trial/local-network/resident-memory.ts'
import { type BenchNetwork, steadyLoad, withNetwork } from './bench-network.ts'
import { writtenBytes } from './process-cost.ts'
import { processorMs } from './processor-time.ts'
import { median } from './statistics.ts'

/** Medians of the nodes with one role. */
interface NodeCost {
  readonly corePercent: number
  readonly residentMB: number
  /** Processor time for a block. */
  readonly blockMs: number
  /** For a transaction. */
  readonly writtenKB: number
}

export interface CostFigures {
  readonly nodesPerCluster: number
  readonly perSecond: number
  /** Median. */
  readonly latencyMs: number
  readonly roles: Readonly<Record<string, NodeCost>>
}

const RATES = [0, 150, 20]
const WARM_UP_MS = 15_000
const MEASURE_MS = 16_000

export async function measureCost(injectFsyncMs: number): Promise<readonly CostFigures[]> {
  const figures: CostFigures[] = []
  for (const nodesPerCluster of [1, 3]) {
    await withNetwork({ nodesPerCluster, injectFsyncMs }, async (bench) => {
      for (const perSecond of RATES) figures.push({ nodesPerCluster, perSecond, ...(await costAt(bench, perSecond)) })
    })
  }
  return figures
}

async function costAt(bench: BenchNetwork, perSecond: number): Promise<Pick<CostFigures, 'latencyMs' | 'roles'>> {
  const { network } = bench
  const statuses = await network.statuses()
  const background = perSecond === 0 ? null : await steadyLoad(bench, perSecond)
  const acknowledged = () => background?.load.acknowledged ?? []
  const read = () => ({
    height: network.timeline.height,
    transactions: acknowledged().length,
    nodes: network.nodes.map(({ pid }) => ({ ms: processorMs(pid!), bytes: writtenBytes(pid!) })),
  })
  await sleep(WARM_UP_MS)
  const before = read()
  await sleep(MEASURE_MS)
  const after = read()
  const costs = network.nodes.map(({ files, pid }, at) => {
    const used = (what: 'ms' | 'bytes') => after.nodes[at]![what] - before.nodes[at]![what]
    return {
      role: statuses.get(files.node)!.role,
      corePercent: (100 * used('ms')) / MEASURE_MS,
      residentMB: residentMB([pid!]),
      blockMs: used('ms') / (after.height - before.height),
      writtenKB: used('bytes') / 1_000 / (after.transactions - before.transactions),
    }
  })
  await background?.stop()
  const latencies = acknowledged().slice(before.transactions, after.transactions)
  const roles = [...Map.groupBy(costs, ({ role }) => role)].map(([role, all]) => [role, medianCost(all)] as const)
  return { latencyMs: median(latencies.map(({ latencyMs }) => latencyMs)), roles: Object.fromEntries(roles) }
}

function medianCost(costs: readonly NodeCost[]): NodeCost {
  const of = (what: keyof NodeCost) => median(costs.map((cost) => cost[what]))
  return {
    corePercent: of('corePercent'),
    residentMB: of('residentMB'),
    blockMs: of('blockMs'),
    writtenKB: of('writtenKB'),
  }
}
