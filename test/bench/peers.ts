/** Baton beside what its users know, on the same machine and in turns: etcd for a failover, CometBFT for throughput. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { CometbftChain } from '../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { neededCometbft } from '../../node-runtime/src/trial/local-network/cometbft/program.ts'
import { clientOutages, MASTER_FAULTS, type MasterFault } from './client-outage.ts'
import { loadedRate } from './cometbft-rates.ts'
import { EtcdCluster } from './etcd-cluster.ts'
import { LOAD_PER_SECOND } from './outage.ts'
import { median } from './statistics.ts'
import { measureRate, type RateFigures } from './throughput.ts'

/** Medians. */
export interface PeersFigures {
  readonly turns: number
  /**
   * From the fault of a master or leader until a write succeeds, with three processes on each side and the preset `fast`. Baton's client must find the
   * new master itself, while the writes to etcd go to the living members.
   */
  readonly outageMs: Record<MasterFault, { readonly baton: number; readonly etcd: number }>
  /** Four members with one node each, and Baton also with two. Baton verifies a signature of each transaction, and `kvstore` none. */
  readonly perSecond: { readonly baton: number; readonly withStandby: number; readonly cometbft: number }
  /** Of a master under that load. */
  readonly residentMB: number
}

const FAULTS_IN_A_TURN = 5
const LIKE_ETCD = { clusters: 1, preset: 'fast', majority: false } as const
const PLAIN = ['p1', 'p2', 'p3', 'p4'] as const

/** @param runs faults of each kind on each side @throws BatonError CONFIG_INVALID without CometBFT and etcd */
export async function measurePeers(runs: number): Promise<PeersFigures> {
  neededCometbft()
  if (spawnSync('etcd', ['--version']).error !== undefined)
    throw new BatonError('CONFIG_INVALID', 'etcd is not installed')
  const turns = Math.max(1, Math.round(runs / FAULTS_IN_A_TURN))
  const outages = () => ({ baton: [] as number[], etcd: [] as number[] })
  const outage = { kill: outages(), freeze: outages() }
  const rates = { baton: [] as RateFigures[], withStandby: [] as RateFigures[], cometbft: [] as number[] }
  for (let turn = 0; turn < turns; turn++) {
    const baton = await clientOutages(LIKE_ETCD, FAULTS_IN_A_TURN, LOAD_PER_SECOND)
    for (const fault of MASTER_FAULTS) {
      outage[fault].baton.push(...baton[fault].map(({ firstWriteMs }) => firstWriteMs))
      outage[fault].etcd.push(...(await etcdOutages(fault)))
    }
    rates.baton.push(await measureRate({ nodesPerCluster: 1, injectFsyncMs: 0 }))
    rates.withStandby.push(await measureRate({ nodesPerCluster: 2, injectFsyncMs: 0 }))
    rates.cometbft.push(await cometbftRate())
  }
  const medians = ({ baton, etcd }: typeof outage.kill) => ({ baton: median(baton), etcd: median(etcd) })
  const rateOf = (all: readonly RateFigures[]) => median(all.map(({ perSecond }) => perSecond))
  return {
    turns,
    outageMs: { kill: medians(outage.kill), freeze: medians(outage.freeze) },
    perSecond: { baton: rateOf(rates.baton), withStandby: rateOf(rates.withStandby), cometbft: median(rates.cometbft) },
    residentMB: median(rates.baton.map(({ residentMB }) => residentMB)),
  }
}

async function etcdOutages(fault: MasterFault): Promise<readonly number[]> {
  return inFolder(async (folder) => {
    const cluster = await EtcdCluster.start(folder)
    try {
      cluster.load(LOAD_PER_SECOND)
      const outages: number[] = []
      for (let run = 0; run < FAULTS_IN_A_TURN; run++) outages.push(await cluster.strikeLeader(fault))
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
