/** What each loss that needs no operator costs a client, and what its return costs: four members of two nodes at two sites, with the preset `lan`. It needs what the tests of sites need, and etcd. */
import { join } from 'node:path'
import type { NetworkFiles } from '../../node-runtime/src/operator/network/init.ts'
import {
  installFaultyApplication,
  makeWrong,
  putRight,
} from '../../node-runtime/src/trial/local-network/wrong-application.ts'
import { AROUND_X, BETWEEN_SITES } from '../support/sites/faults.ts'
import type { Layout, SitesNetwork } from '../support/sites/network.ts'
import type { Way } from '../support/sites/places.ts'
import { runAlone } from '../support/sites/run-alone.ts'
import type { MasterFault } from './client-outage.ts'
import { DEFAULT_TIMES } from './etcd-cluster.ts'
import { etcdOutages, inFolder, needEtcd } from './peers.ts'
import type { Row } from './rows.ts'
import { median } from './statistics.ts'

interface Loss extends Pick<Layout, 'prepare'> {
  /** Resolves with what brings the lost part back. */
  readonly strike: (network: SitesNetwork) => Promise<() => unknown>
  /** The standby of c1 takes over. */
  readonly isFailover?: true
  /** The same fault of etcd's leader. */
  readonly etcd?: MasterFault
}

/** In ms. The longest waits are those of any write. */
export interface LossRun {
  readonly usual: number
  readonly longest: number
  readonly longestAtReturn: number
  /** From the loss until the standby leads. */
  readonly leads: number | null
}

export type LossFigures = Record<string, (LossRun & { readonly etcd: number | null })[]>

export const [MASTER, STANDBY] = ['c1-n1', 'c1-n2'] as const
/** Eight nodes then leave two cores half idle. */
export const WRITES_PER_SECOND = 4
/** A pause is shorter than `suspectAfter`, so the master never counts as silent. */
const STUTTER_MS = { pause: 250, period: 300 }
const AT_X = [MASTER, 'c2-n1', 'c3-n2', 'c4-n2']

export const LOSSES: Readonly<Record<string, Loss>> = {
  "the master's process": {
    async strike(network) {
      await network.kill(MASTER)
      return () => network.start(MASTER)
    },
    isFailover: true,
    etcd: 'kill',
  },
  "the master's host": { strike: (network) => freeze(network, [MASTER]), isFailover: true, etcd: 'freeze' },
  "the power of the master's site": {
    async strike(network) {
      const mend = await cut(network, [...AROUND_X, 'xo', 'ox'])
      await Promise.all(AT_X.map((node) => network.kill(node)))
      return async () => {
        await mend()
        for (const node of AT_X) network.start(node)
      }
    },
    isFailover: true,
    etcd: 'freeze',
  },
  'the standby': { strike: (network) => freeze(network, [STANDBY]) },
  'the link between the sites': { strike: (network) => cut(network, BETWEEN_SITES) },
  "the master's speed": {
    async strike(network) {
      const stutter = setInterval(() => {
        network.signal(MASTER, 'SIGSTOP')
        setTimeout(() => network.signal(MASTER, 'SIGCONT'), STUTTER_MS.pause)
      }, STUTTER_MS.period)
      return () => clearInterval(stutter)
    },
    isFailover: true,
  },
  "the master's correct results": {
    prepare: (files) => installFaultyApplication(masterIn(files)),
    async strike(network) {
      makeWrong(masterIn(network.files))
      return async () => {
        await network.kill(MASTER)
        putRight(masterIn(network.files))
        network.start(MASTER)
      }
    },
    isFailover: true,
  },
  'master and standby of another member': { strike: (network) => freeze(network, ['c2-n1', 'c2-n2']) },
  'the control plane': { strike: (network) => cut(network, ['xz', 'zx', 'yz', 'zy']) },
}

export async function measureLosses(runs: number): Promise<LossFigures> {
  needEtcd()
  const figures: LossFigures = {}
  for (let run = 0; run < runs; run++) {
    for (const [name, loss] of Object.entries(LOSSES)) {
      const lines = await inFolder((folder) => runAlone(join(import.meta.dirname, 'losses-run.ts'), name, folder))
      const [etcd = null] = loss.etcd ? await etcdOutages(loss.etcd, DEFAULT_TIMES, WRITES_PER_SECOND, 1) : []
      figures[name] = [...(figures[name] ?? []), { ...(JSON.parse(lines.at(-1)!) as LossRun), etcd }]
    }
  }
  return figures
}

export function lossRows(figures: LossFigures): Row[] {
  return Object.entries(figures).map(([name, runs]) => {
    const of = (figure: keyof (typeof runs)[0], label: string) =>
      runs[0]![figure] === null ? [] : `${label} ${Math.round(median(runs.map((run) => run[figure]!)))} ms`
    const all = [
      of('usual', 'usual wait'),
      of('leads', 'the standby leads after'),
      of('longest', 'longest wait'),
      of('longestAtReturn', 'at the return'),
      of('etcd', 'etcd'),
    ]
    return { what: `lost: ${name}`, measured: all.flat().join('; ') }
  })
}

function masterIn({ nodes }: NetworkFiles) {
  return nodes.find(({ node }) => node === MASTER)!
}

async function freeze(network: SitesNetwork, nodes: readonly string[]) {
  for (const node of nodes) network.signal(node, 'SIGSTOP')
  return () => {
    for (const node of nodes) network.signal(node, 'SIGCONT')
  }
}

async function cut({ wires }: SitesNetwork, ways: readonly Way[]) {
  await wires.change(ways, { cut: true })
  return () => wires.change(ways, { cut: false })
}
