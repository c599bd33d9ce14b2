/** Baton beside what its users know, on the same machine and in turns: etcd for a failover, CometBFT for throughput. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { CometbftChain } from '../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { neededCometbft } from '../../node-runtime/src/trial/local-network/cometbft/program.ts'
import { toolEnvironment } from '../checks/tools.ts'
import { clientOutages, MASTER_FAULTS, type MasterFault } from './client-outage.ts'
import { loadedRate } from './cometbft-rates.ts'
import { EtcdCluster, type EtcdTimes, TUNED_TIMES } from './etcd-cluster.ts'
import { LOAD_PER_SECOND } from './outage.ts'
import { median } from './statistics.ts'
import { measureRate, type RateFigures, SATURATING } from './throughput.ts'

/**
 * Medians, from the fault of a master or leader until a write succeeds, with three processes on each side and the preset `fast`. Baton's client must
 * find the new master itself, while the writes to etcd go to the living members.
 */
export type BesideEtcd = Record<MasterFault, { readonly baton: number; readonly etcd: number }>

/** Each list has one entry for each turn. Baton verifies a signature of each transaction, and `kvstore` none. */
export interface BesideCometbft {
  /** Four members with one node each. */
  readonly baton: RateFigures[]
  readonly cometbft: number[]
  /** During its warm-up. It slows down as its chain grows. */
  readonly freshCometbft: number[]
  readonly withStandby: RateFigures[]
  /** As `baton`, with `OVERLOAD` times the requests in flight. */
  readonly overloaded: RateFigures[]
}

export interface BesideManyCometbft {
  readonly baton: RateFigures[]
  readonly cometbft: Record<keyof typeof TIMEOUTS, number[]>
}

export const OVERLOAD = 4
export const MANY_MEMBERS = 16
/** A block of so many members takes seconds on shared cores. */
const MANY_SECONDS = 45
const FAULTS_IN_A_TURN = 5
const LIKE_ETCD = { clusters: 1, preset: 'fast', majority: false } as const
const ONE_NODE = { nodesPerCluster: 1, injectFsyncMs: 0 } as const

/** Settings of CometBFT: those of `CometbftChain`, and the program's own defaults. */
const TIMEOUTS = {
  short: {},
  default: { timeout_propose: '3s', timeout_prevote: '1s', timeout_precommit: '1s', timeout_commit: '1s' },
} as const

/** Adds the tools that the checks have installed to PATH. @throws BatonError CONFIG_INVALID without etcd */
export function needEtcd(): void {
  process.env.PATH = toolEnvironment().PATH
  if (spawnSync('etcd', ['--version']).error !== undefined)
    throw new BatonError('CONFIG_INVALID', 'etcd is not installed')
}

export async function measureBesideEtcd(turns: number): Promise<BesideEtcd> {
  needEtcd()
  const outages = () => ({ baton: [] as number[], etcd: [] as number[] })
  const outage = { kill: outages(), freeze: outages() }
  for (let turn = 0; turn < turns; turn++) {
    const baton = await clientOutages(LIKE_ETCD, FAULTS_IN_A_TURN, LOAD_PER_SECOND)
    for (const fault of MASTER_FAULTS) {
      outage[fault].baton.push(...baton[fault].map(({ firstWriteMs }) => firstWriteMs))
      outage[fault].etcd.push(...(await etcdOutages(fault, TUNED_TIMES, LOAD_PER_SECOND, FAULTS_IN_A_TURN)))
    }
  }
  const medians = ({ baton, etcd }: typeof outage.kill) => ({ baton: median(baton), etcd: median(etcd) })
  return { kill: medians(outage.kill), freeze: medians(outage.freeze) }
}

/** @throws BatonError CONFIG_INVALID without CometBFT */
export async function measureBesideCometbft(turns: number): Promise<BesideCometbft> {
  neededCometbft()
  const all: BesideCometbft = { baton: [], cometbft: [], freshCometbft: [], withStandby: [], overloaded: [] }
  for (let turn = 0; turn < turns; turn++) {
    all.baton.push(await measureRate(ONE_NODE))
    const { fresh, warm } = await cometbftRate(4, 'short', SATURATING.seconds)
    all.cometbft.push(warm)
    all.freshCometbft.push(fresh)
    all.withStandby.push(await measureRate({ ...ONE_NODE, nodesPerCluster: 2 }))
    all.overloaded.push(await measureRate(ONE_NODE, { ...SATURATING, requests: OVERLOAD * SATURATING.requests }))
  }
  return all
}

/** @throws BatonError CONFIG_INVALID without CometBFT */
export async function measureBesideManyCometbft(turns: number): Promise<BesideManyCometbft> {
  neededCometbft()
  const all: BesideManyCometbft = { baton: [], cometbft: { short: [], default: [] } }
  const network = { ...ONE_NODE, clusters: MANY_MEMBERS, preset: 'metro' } as const
  for (let turn = 0; turn < turns; turn++) {
    all.baton.push(await measureRate(network, { ...SATURATING, seconds: MANY_SECONDS }))
    for (const timeouts of ['short', 'default'] as const)
      all.cometbft[timeouts].push((await cometbftRate(MANY_MEMBERS, timeouts, MANY_SECONDS)).warm)
  }
  return all
}

async function etcdOutages(
  fault: MasterFault,
  times: EtcdTimes,
  perSecond: number,
  runs: number,
): Promise<readonly number[]> {
  return inFolder(async (folder) => {
    const cluster = await EtcdCluster.start(folder, times)
    try {
      cluster.load(perSecond)
      const outages: number[] = []
      for (let run = 0; run < runs; run++) outages.push(await cluster.strikeLeader(fault))
      return outages
    } finally {
      cluster.stop()
    }
  })
}

/** As for Baton, a warm-up of the same length comes first. */
async function cometbftRate(validators: number, timeouts: keyof typeof TIMEOUTS, seconds: number) {
  const names = Array.from({ length: validators }, (_, at) => `p${at + 1}`)
  return inFolder(async (folder) => {
    const chain = await CometbftChain.create(folder, Object.fromEntries(names.map((name) => [name, [name]])))
    try {
      for (const home of chain.homes) chain.configure(home, TIMEOUTS[timeouts])
      for (const name of names) chain.start(name)
      for (const name of names) await chain.reaches(name, 3)
      const rate = async () => Math.round(await loadedRate(chain, 'p1', seconds * 1_000))
      return { fresh: await rate(), warm: await rate() }
    } finally {
      chain.stop()
    }
  })
}

export async function inFolder<Result>(work: (folder: string) => Promise<Result>): Promise<Result> {
  const folder = mkdtempSync(join(tmpdir(), 'baton-peers-'))
  try {
    return await work(folder)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}
