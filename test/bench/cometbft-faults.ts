/** Random faults against four CometBFT validators, each a cluster of two nodes, while a client writes. */

import { mkdtempSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { TimingPreset } from '@baton/shared/formats/genesis/genesis'
import { writeOrder } from '../../node-runtime/src/daemon/engines/cometbft/order-file.ts'
import { CometbftBeside, type CometbftFindings } from '../../node-runtime/src/trial/demo/cometbft-beside.ts'
import type { Fault } from '../../node-runtime/src/trial/demo/figures.ts'
import { askSwitchover } from '../../node-runtime/src/trial/demo/switchover.ts'
import { killEngine, signalEngine } from '../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { DemoNetwork } from '../../node-runtime/src/trial/local-network/network.ts'
import type { NodeProcess } from '../../node-runtime/src/trial/local-network/node-process.ts'
import { nowMs } from '../../node-runtime/src/trial/local-network/now.ts'
import type { ClusterEpoch } from '../../node-runtime/src/trial/local-network/timeline.ts'
import { Random } from '../support/world/random.ts'
import { ALERT_MS_MAX, isSilent, MissedStretches, type Stretch } from './missed-stretches.ts'
import { round, type Summary, summarize } from './statistics.ts'

export interface CometbftFaultsFigures {
  readonly minutes: number
  /** By kind of fault. */
  readonly faults: Readonly<Record<string, { readonly missed: Summary; readonly silentMs: Summary }>>
  /** The fault after which the network did not become whole again; null when it always did. */
  readonly notHealed: string | null
  /** Faults that were refused, or whose repair passed a usual time limit. */
  readonly troubles: readonly string[]
  readonly found: CometbftFindings
  readonly stretches: readonly Stretch[]
}

const FROZEN_MS = { least: 500, most: 6_000 } as const
const OUTAGE_MS = { least: 2_000, most: 10_000 } as const
/** Between two faults. */
const CALM_MS = 3_000
const random = new Random(Date.now())
/** For a start or a repair on a busy machine. */
const PATIENCE_MS = 300_000

/** SIGTERM ends the faults early, and the chain is still checked. The logs stay when anything went wrong. */
export async function measureCometbftFaults(minutes: number, preset: TimingPreset): Promise<CometbftFaultsFigures> {
  const folder = mkdtempSync(join(tmpdir(), 'baton-faults-'))
  let beside: CometbftBeside | undefined
  let keepsLogs = true
  const missed = new MissedStretches()
  const network: DemoNetwork = await DemoNetwork.create({
    folder,
    nodesPerCluster: 2,
    preset,
    policy: { settleTimeMs: 10, switchesPerHour: 3_600, recoverAfterMs: 8_000 },
    onEvent: (node, event) =>
      missed.record(network.nodes.find(({ files }) => files.node === node)!.files.cluster, node, event),
    onDeath: (node, why) => console.error(`${node} ended unexpectedly: ${why}`),
  })
  try {
    beside = await CometbftBeside.create(network.files, folder)
    await network.start().catch(() => repair(network))
    await patiently(() => beside!.allVote())
    await beside.start()
    const began = nowMs()
    const { faults, ...outcome } = await strikeUntil(began + minutes * 60_000, network, beside)
    const lasted = round((nowMs() - began) / 60_000)
    await sleep(ALERT_MS_MAX)
    const blocks = beside.blocks.filter(({ atMs }) => atMs >= began)
    const stretches = network.files.genesis.clusters.flatMap(({ cluster }) => missed.in(blocks, cluster))
    const silent = stretches
      .filter(isSilent)
      .map(({ cluster, height }) => `no alert for the blocks that ${cluster} has missed up to ${height}`)
    const found = await beside.check(faults)
    const remarks = [...outcome.troubles, ...found.wrong, ...found.unknown, ...silent]
    for (const remark of remarks) console.log(remark)
    keepsLogs = remarks.length > 0
    return { minutes: lasted, faults: byKind(found), ...outcome, found, stretches }
  } finally {
    await network.stop().catch(console.error)
    beside?.stop()
    if (keepsLogs) console.log(`the logs are in ${network.logsFolder}`)
    else await rm(folder, { recursive: true, force: true, maxRetries: 5 }).catch(console.error)
  }
}

async function strikeUntil(endMs: number, network: DemoNetwork, beside: CometbftBeside) {
  const faults: Fault[] = []
  const troubles: string[] = []
  let notHealed: string | null = null
  let ended = false
  process.once('SIGTERM', () => {
    ended = true
  })
  while (nowMs() < endMs && !ended && notHealed === null) {
    const [name, strike] = random.pick(Object.entries(FAULTS))
    const atMs = nowMs()
    const lostMasters: ClusterEpoch[] = []
    try {
      await strike(network, lostMasters)
      await network.whole()
      await beside.allVote()
      // A master whose engine was killed may have handed over only now, and its successor has no standby yet.
      await network.whole()
    } catch (error) {
      troubles.push(`${new Date(atMs).toISOString()} "${name}": ${(error as Error).message}`)
      notHealed = await repair(network)
        .then(() => confirmFenced(network, atMs, troubles))
        .then(() => patiently(() => beside.allVote()))
        .then(
          () => null,
          ({ message }: Error) => `after "${name}": ${message}`,
        )
    }
    faults.push({ case: name, atMs, healedAtMs: nowMs(), lostMasters })
    console.log(`${faults.length} faults, ${troubles.length} with trouble; ${name}; ${beside.line()}`)
    await sleep(CALM_MS)
  }
  return { faults, troubles, notHealed }
}

/** Starts whatever does not run. */
function repair(network: DemoNetwork): Promise<void> {
  return patiently(async () => {
    await fetch(network.authorityUrl).catch(() => network.stopAuthority().then(() => network.startAuthority()))
    await network.heal()
    await network.whole()
  })
}

/** Does what the manual tells an operator when a master without a standby was lost (SG3). */
async function confirmFenced(network: DemoNetwork, sinceMs: number, troubles: string[]): Promise<void> {
  const recoveries = network.timeline.events.filter(({ name, atMs }) => name === 'recovery-began' && atMs >= sinceMs)
  for (const cluster of new Set(recoveries.map((event) => event.cluster))) {
    writeOrder((await network.master(cluster)).node.files.dataFolder, null)
    troubles.push(`${cluster} had lost its sign state, and needed confirm-fenced`)
  }
}

async function patiently(attempt: () => Promise<void>): Promise<void> {
  const endMs = nowMs() + PATIENCE_MS
  for (;;) {
    try {
      return await attempt()
    } catch (error) {
      if (nowMs() > endMs) throw error
      await sleep(CALM_MS)
    }
  }
}

/** Each adds the masters that it strikes to `hit`, and resolves when everything runs again. */
const FAULTS: Readonly<Record<string, (network: DemoNetwork, hit: ClusterEpoch[]) => Promise<void>>> = {
  async 'master killed'(network, hit) {
    const { node, lost } = await masterOfAny(network)
    hit.push(lost)
    await node.kill()
    await network.promoted([lost])
    node.start()
  },
  async 'host of a master lost'(network, hit) {
    const { node, lost } = await masterOfAny(network)
    hit.push(lost)
    await loseHost(node)
    await network.promoted([lost])
    node.start()
  },
  async 'CometBFT of a master killed'(network, hit) {
    const { node, lost } = await masterOfAny(network)
    hit.push(lost)
    killEngine(node.files.dataFolder)
  },
  async 'master frozen'(network, hit) {
    const { node, lost } = await masterOfAny(network)
    hit.push(lost)
    node.freeze()
    await sleep(random.between(FROZEN_MS.least, FROZEN_MS.most))
    node.thaw()
  },
  async 'master frozen without the control plane'(network, hit) {
    const { node, lost } = await masterOfAny(network)
    hit.push(lost)
    await network.stopAuthority()
    node.freeze()
    await sleep(random.between(OUTAGE_MS.least, OUTAGE_MS.most))
    node.thaw()
    await patiently(() => network.startAuthority())
  },
  async 'all CometBFT processes of a cluster frozen'(network, hit) {
    const { lost } = await masterOfAny(network)
    hit.push(lost)
    const nodes = network.nodes.filter(({ files }) => files.cluster === lost.cluster)
    for (const { files } of nodes) signalEngine(files.dataFolder, 'SIGSTOP')
    await sleep(random.between(OUTAGE_MS.least, OUTAGE_MS.most))
    for (const { files } of nodes) signalEngine(files.dataFolder, 'SIGCONT')
  },
  async 'site lost'(network, hit) {
    const site = random.pick(['x', 'y'])
    const nodes = network.nodes.filter(({ files }) => files.site === site)
    const names = new Set<string>(nodes.map(({ files }) => files.node))
    const views = await network.clusters()
    const lost = views.filter(({ master }) => master !== null && names.has(master))
    hit.push(...lost)
    await Promise.all(nodes.map(loseHost))
    await network.promoted(lost)
    // The chain has to go on without the site.
    await sleep(random.between(OUTAGE_MS.least, OUTAGE_MS.most))
    await network.restart(nodes)
  },
  async switchover(network, hit) {
    const { ending } = await askSwitchover(network, random.pick(network.files.genesis.clusters).cluster)
    hit.push(ending)
    await network.promoted([ending])
  },
  async 'control plane lost'(network) {
    await network.stopAuthority()
    await sleep(random.between(OUTAGE_MS.least, OUTAGE_MS.most))
    await patiently(() => network.startAuthority())
  },
}

async function masterOfAny(network: DemoNetwork): Promise<{ readonly node: NodeProcess; readonly lost: ClusterEpoch }> {
  const { cluster } = random.pick(network.files.genesis.clusters)
  const { node, epoch } = await network.master(cluster)
  return { node, lost: { cluster, epoch } }
}

async function loseHost(node: NodeProcess): Promise<void> {
  await node.kill()
  killEngine(node.files.dataFolder)
}

function byKind({ votes }: CometbftFindings): CometbftFaultsFigures['faults'] {
  const kinds = new Set(votes.map(({ case: name }) => name))
  return Object.fromEntries(
    [...kinds].map((kind) => {
      const hit = votes.filter(({ case: name }) => name === kind)
      const missed = summarize(hit.map(({ missedBlocks }) => missedBlocks))
      return [kind, { missed, silentMs: summarize(hit.flatMap(({ silentMs }) => silentMs ?? [])) }]
    }),
  )
}
