/** One loss and its return, as the first process of new namespaces: `losses-run.ts PLAN FOLDER`. The plan and the last line are JSON. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { ClusterId, Height, Round } from '@baton/shared/base/ids'
import { proposer } from '@baton/shared/core/chain/consensus/proposer'
import { clusterViews, readStatuses } from '../../node-runtime/src/trial/local-network/node-status.ts'
import { waitFor } from '../../node-runtime/src/trial/local-network/wait.ts'
import { SitesNetwork } from '../support/sites/network.ts'
import { steadyWriter } from './client-outage.ts'
import { LOSSES, type LossPlan, type LossRun, MEMBERS } from './losses.ts'
import {
  AFTER_MS,
  aim,
  BEFORE_MS,
  finish,
  LOSS_MS_MAX,
  openWires,
  outlast,
  WRITES_PER_SECOND,
  waitsOf,
} from './losses-method.ts'
import { processorMs } from './processor-time.ts'
import { median, round } from './statistics.ts'

const WITHOUT_LOSS_MS = 20_000

const { name, nodes: nodesPerCluster, checkout, turn, offsetMs, withReturn } = JSON.parse(process.argv[2]!) as LossPlan
const { strike, isFailover, lastsMs, prepare } = LOSSES[name]!
const layout = { preset: 'lan', isIdle: true, nodesPerCluster, checkout, prepare } as const
const network = await SitesNetwork.start(await openWires(), process.argv[3]!, layout)
const { nodes } = network.files
const own = nodes.filter(({ cluster }) => cluster === 'c1')
const urls = own.map(({ apiAddress }) => apiAddress)
const writer = await steadyWriter(network, urls, WRITES_PER_SECOND, network.checkout.BatonClient)
await sleep(BEFORE_MS)
if (!(await hasPlannedRoles())) finish(null)

const figures = await (strike ? withLoss(strike) : withoutLoss())
await writer.stop()
if (network.problems.length > 0) throw new Error(network.problems.join('; '))
finish(figures)

async function withLoss(lose: NonNullable<typeof strike>): Promise<LossRun> {
  const epochs = async () => (await network.epochs()).reduce((sum, epoch) => sum + epoch, 0)
  const before = lastsMs && (await epochs())
  const nextProposer = (height: number) => proposer(MEMBERS as ClusterId[], (height + 1) as Height, 0 as Round)
  await aim(writer, offsetMs, ({ height }) => nextProposer(height) === turn)
  const [lostAt, lostOn] = [performance.now(), Date.now()]
  const bringBack = await lose(network)
  const failover = isFailover && {
    leads: round((await waitFor('the standby to lead', LOSS_MS_MAX, () => promotedAfter(lostOn))) - lostOn, 0),
  }
  await sleep(lastsMs ?? 0)
  const waits = await outlast(writer, lostAt)
  const ofLoss = { ...waits, ...failover, ...(before && { switches: (await epochs()) - before }) }
  if (!withReturn) return ofLoss

  const backAt = performance.now()
  await bringBack()
  // Asking all nodes for their status takes processor time.
  await sleep(AFTER_MS)
  await network.whole(LOSS_MS_MAX)
  await sleep(AFTER_MS)
  await writer.answered()
  return { ...ofLoss, longestAtReturn: Math.max(...waitsOf(writer, backAt)) }
}

async function withoutLoss(): Promise<LossRun> {
  const read = async () => {
    // Both readings follow an acknowledgement at once, so that whole blocks lie between them.
    await aim(writer, 0, () => true)
    const ms = nodes.reduce((sum, { node }) => sum + processorMs(network.pidOf(node)), 0)
    return { at: performance.now(), height: writer.writes.at(-1)!.answer.height, ms }
  }
  const before = await read()
  await sleep(WITHOUT_LOSS_MS)
  const after = await read()
  const waits = waitsOf(writer, before.at)
  const perBlock = round((after.ms - before.ms) / (after.height - before.height))
  return { usual: median(waits), longest: Math.max(...waits), perBlock }
}

/** Every member has its first node as master, and its second as standby. */
async function hasPlannedRoles(): Promise<boolean> {
  return clusterViews(nodes, await readStatuses(nodes)).every(
    ({ cluster, master, syncSet }) => master === `${cluster}-n1` && syncSet.includes(`${cluster}-n2`),
  )
}

/** When another node of c1 has become master. */
function promotedAfter(lostOn: number): number | undefined {
  const lines = own.slice(1).flatMap(({ node }) => network.logOf(node).match(/^.*"event":"promoted".*\n/gm) ?? [])
  return lines.map((line) => (JSON.parse(line) as { at: number }).at).find((at) => at >= lostOn)
}
