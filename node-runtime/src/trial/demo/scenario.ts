/** One run: the chosen cases under load, the rest of the load, a wait until all nodes agree, and the independent check. */

import { join } from 'node:path'
import { messageOf } from '@baton/shared/base/errors'
import { check } from '../local-network/checker/check.ts'
import type { DatabaseCopy } from '../local-network/checker/read-database.ts'
import type { Load } from '../local-network/load/load.ts'
import type { DemoNetwork } from '../local-network/network.ts'
import { nowMs } from '../local-network/now.ts'
import { residentMB } from '../local-network/resident-memory.ts'
import type { ClusterEpoch } from '../local-network/timeline.ts'
import type { DemoCase } from './cases/case.ts'
import { moreAnswers } from './cases/under-load.ts'
import { ClientRequests, type EndedRequest } from './client-requests.ts'
import type { CometbftBeside } from './cometbft-beside.ts'
import type { Tell } from './faults.ts'
import type { Commits, Fault } from './figures.ts'
import { paceDuring } from './input-shares.ts'
import { type BrokenRun, type RunReport, runReport } from './report.ts'

export const ACKNOWLEDGED_FILE = 'acknowledged.jsonl'
const TO_THE_END = { perSecond: Number.POSITIVE_INFINITY, reserve: 0 }

export interface ScenarioOptions {
  readonly network: DemoNetwork
  readonly beside: CometbftBeside | null
  readonly load: Load
  readonly cases: readonly DemoCase[]
  /** False for the sample, which ends with the last case. A user's input is submitted to its end. */
  readonly isUsersInput: boolean
  readonly folder: string
  /** Time that the network needed to start. */
  readonly startMs: number
  readonly tell: Tell
}

/** Does not throw when the network fails: the verdict is then `unknown` or `false`, and the findings say why. */
export async function runScenario({
  network,
  beside,
  load,
  cases,
  isUsersInput,
  folder,
  startMs,
  tell,
}: ScenarioOptions): Promise<RunReport> {
  const startedAtMs = nowMs()
  const faults: Fault[] = []
  let agreedHeight = 0
  let broken: RunSoFar['broken'] = null
  let caseAtMs = Number.POSITIVE_INFINITY
  const requests = new ClientRequests(nowMs)
  requests.start()
  load.setPace({ ...TO_THE_END, inWaves: true })
  const loaded = load.run()
  try {
    const underLoad = cases.filter(({ when }) => when === 'load')
    for (const [at, demoCase] of underLoad.entries()) {
      load.setPace(paceDuring(underLoad, at, load.count))
      tell(`case ${demoCase.name} (${at + 1} of ${underLoad.length})`)
      caseAtMs = nowMs()
      const fault = await demoCase.run({ network, load, tell })
      if (fault !== null) faults.push(fault)
      caseAtMs = Number.POSITIVE_INFINITY
    }
    load.setPace({ ...TO_THE_END, inWaves: !isUsersInput })
    if (!isUsersInput) {
      await moreAnswers(load, 1)
      load.stop()
    }
    await loaded
    tell(`${load.acknowledged.length} transactions acknowledged; waiting until all nodes agree`)
    agreedHeight = await network.agreed()
    for (const demoCase of cases.filter(({ when }) => when === 'end')) await demoCase.run({ network, load, tell })
  } catch (error) {
    broken = { why: messageOf(error), caseAtMs }
    tell(broken.why)
    load.stop()
    await loaded
  } finally {
    requests.stop()
  }
  tell('checking: reading the chain back from every node')
  const { ended } = requests
  return checkRun(network, load, {
    beside,
    isUsersInput,
    folder,
    startMs,
    startedAtMs,
    faults,
    requests: ended,
    broken,
    agreedHeight,
  })
}

export interface RunSoFar {
  readonly isUsersInput: boolean
  readonly beside: CometbftBeside | null
  readonly folder: string
  readonly startMs: number
  /** When the network was up. A later switch without a fault is a finding. */
  readonly startedAtMs: number
  /** Null when faults were caused by hand: then no switch is a finding. */
  readonly faults: readonly Fault[] | null
  /** Null when they were not counted. */
  readonly requests: readonly EndedRequest[] | null
  readonly broken: BrokenRun | null
  /** 0 when the nodes never agreed. */
  readonly agreedHeight: number
}

/** Reads the chain back from all nodes and reports. Does not throw for what it finds. */
export async function checkRun(network: DemoNetwork, load: Load, soFar: RunSoFar): Promise<RunReport> {
  const { genesis } = network.files
  const nodes = network.started.map(({ files }) => files)
  const machine = await network.machine()
  const cometbft = soFar.beside === null ? null : await soFar.beside.check(soFar.faults ?? [])
  const { judgement, stored, votes } = await check({
    genesis,
    nodes,
    acknowledgedFile: join(soFar.folder, ACKNOWLEDGED_FILE),
    height: soFar.agreedHeight,
  })
  return runReport({
    ...soFar,
    tookMs: soFar.startMs + nowMs() - soFar.startedAtMs,
    judgement,
    cometbft,
    machine,
    lateAtMs: network.lateAtMs,
    logs: network.logsFolder,
    network: genesis.network,
    clusters: new Set(nodes.map(({ cluster }) => cluster)).size,
    nodes: nodes.length,
    sites: new Set(nodes.map(({ site }) => site)).size,
    residentMBPerNode: residentMB(network.nodes.map(({ pid }) => pid).filter((pid) => pid !== undefined)),
    load,
    timeline: network.timeline,
    commits: commitsIn(network, stored),
    votes,
  })
}

/** Merges the certificates of all nodes: each has only the votes that its master had received when it decided. */
export function commitsIn(network: DemoNetwork, stored: readonly DatabaseCopy[]): Commits {
  const commits = new Map<number, readonly ClusterEpoch[]>()
  for (const copy of stored) {
    const { cluster } = network.files.nodes.find(({ node }) => node === copy.node)!
    for (const [height, votes] of copy.commits) {
      commits.set(height, [...(commits.get(height) ?? []), ...votes.map((vote) => ({ ...vote, at: cluster }))])
    }
  }
  return commits
}
