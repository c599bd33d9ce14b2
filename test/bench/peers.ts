/** Baton beside what its users know, on the same machine and in turns: etcd for a failover, CometBFT for throughput. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { BatonError } from '@baton/shared/errors'
import { CometbftChain } from '../../node-runtime/src/local-network/cometbft/chain.ts'
import { neededCometbft } from '../../node-runtime/src/local-network/cometbft/program.ts'
import { loadedRate } from './cometbft-rates.ts'
import { EtcdCluster } from './etcd-cluster.ts'
import { LOAD_PER_SECOND, measureOutage } from './outage.ts'
import { quantile, round } from './statistics.ts'
import { measureRate } from './throughput.ts'

/** Medians. */
export interface PeersFigures {
  readonly turns: number
  /** From the kill of a master until its cluster votes, and of a leader until a write succeeds. `oneCluster` has three processes, like etcd. */
  readonly outageMs: { readonly baton: number; readonly oneCluster: number; readonly etcd: number }
  /** Four members with one node each. Baton verifies a signature of each transaction, and `kvstore` none. */
  readonly perSecond: { readonly baton: number; readonly cometbft: number }
}

const KILLS_IN_A_TURN = 5
const PLAIN = ['p1', 'p2', 'p3', 'p4'] as const

/** @param runs kills on each side @throws BatonError CONFIG_INVALID without CometBFT and etcd */
export async function measurePeers(runs: number): Promise<PeersFigures> {
  neededCometbft()
  if (spawnSync('etcd', ['--version']).error !== undefined)
    throw new BatonError('CONFIG_INVALID', 'etcd is not installed')
  const turns = Math.max(1, Math.round(runs / KILLS_IN_A_TURN))
  const outage = { baton: [] as number[], oneCluster: [] as number[], etcd: [] as number[] }
  const rates = { baton: [] as number[], cometbft: [] as number[] }
  for (let turn = 0; turn < turns; turn++) {
    outage.baton.push(await batonOutage(4))
    outage.oneCluster.push(await batonOutage(1))
    outage.etcd.push(quantile(await etcdOutages(), 0.5))
    rates.baton.push((await measureRate({ nodesPerCluster: 1, injectFsyncMs: 0 })).perSecond)
    rates.cometbft.push(await cometbftRate())
  }
  return {
    turns,
    outageMs: { baton: median(outage.baton), oneCluster: median(outage.oneCluster), etcd: median(outage.etcd) },
    perSecond: { baton: median(rates.baton), cometbft: median(rates.cometbft) },
  }
}

/** Of an even number of turns, the mean of the two in the middle: neither side gets its better one. */
function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b)
  return round((sorted[(sorted.length - 1) >> 1]! + sorted[sorted.length >> 1]!) / 2)
}

async function batonOutage(clusters: number): Promise<number> {
  const { outageMs } = await measureOutage('kill', KILLS_IN_A_TURN, { clusters, nodesPerCluster: 3, injectFsyncMs: 0 })
  return outageMs.median
}

async function etcdOutages(): Promise<readonly number[]> {
  return inFolder(async (folder) => {
    const cluster = await EtcdCluster.start(folder)
    try {
      cluster.load(LOAD_PER_SECOND)
      const outages: number[] = []
      for (let kill = 0; kill < KILLS_IN_A_TURN; kill++) outages.push(await cluster.killLeader())
      return outages
    } finally {
      cluster.stop()
    }
  })
}

async function cometbftRate(): Promise<number> {
  return inFolder(async (folder) => {
    const chain = await CometbftChain.create(folder, Object.fromEntries(PLAIN.map((name) => [name, [name]])))
    try {
      for (const name of PLAIN) chain.start(name)
      await chain.allVote('p1')
      return await loadedRate(chain, 'p1')
    } finally {
      chain.stop()
    }
  })
}

async function inFolder<Result>(work: (folder: string) => Promise<Result>): Promise<Result> {
  const folder = mkdtempSync(join(tmpdir(), 'baton-peers-'))
  try {
    return await work(folder)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}
