/** One loss and its return, as the first process of new namespaces: `losses-run.ts LOSS FOLDER`. The last line has the figures as JSON. */
import { setTimeout as sleep } from 'node:timers/promises'
import { waitFor } from '../../node-runtime/src/trial/local-network/wait.ts'
import { BETWEEN_SITES } from '../support/sites/faults.ts'
import { Namespaces } from '../support/sites/namespaces.ts'
import { SitesNetwork } from '../support/sites/network.ts'
import { steadyWriter } from './client-outage.ts'
import { LOSSES, type LossRun, MASTER, STANDBY, WRITES_PER_SECOND } from './losses.ts'
import { median } from './statistics.ts'

/** Longer than the grace time of an arbiter that has just started. */
const BEFORE_MS = 5_000
/** A write can be late after the chain has gone on, or after the network is whole. */
const AFTER_MS = 4_000
const LOSS_MS_MAX = 60_000

const [{ strike, isFailover, prepare }, folder] = [LOSSES[process.argv[2]!]!, process.argv[3]!]
const wires = await Namespaces.open()
await wires.change([...BETWEEN_SITES, 'xz', 'zx', 'yz', 'zy'], { delayMs: 15 })
const network = await SitesNetwork.start(wires, folder, { preset: 'lan', isIdle: true, prepare })
const urls = [MASTER, STANDBY].map((name) => network.files.nodes.find(({ node }) => node === name)!.apiAddress)
const { writes, stop } = await steadyWriter(network, urls, WRITES_PER_SECOND)
// The loss meets a write at any point.
await sleep(BEFORE_MS + (Math.random() * 1_000) / WRITES_PER_SECOND)
if ((await network.masters())[0]?.node !== MASTER)
  throw new Error('the master has changed without a fault: this machine is too busy')

const [lostAt, lostOn] = [performance.now(), Date.now()]
const bringBack = await strike(network)
await waitFor('a write', LOSS_MS_MAX, () => writes.some(({ beganAt }) => beganAt > lostAt))
const leads = isFailover ? (await waitFor('the standby to lead', LOSS_MS_MAX, promotedOn)) - lostOn : null
await sleep(AFTER_MS)

const backAt = performance.now()
await bringBack()
// Asking all nodes for their status takes processor time.
await sleep(AFTER_MS)
await network.whole(LOSS_MS_MAX)
await sleep(AFTER_MS)
await stop()
if (network.problems.length > 0) throw new Error(network.problems.join('; '))

const figures: LossRun = {
  usual: median(waitsBetween(lostAt - BEFORE_MS / 2, lostAt)),
  longest: Math.max(...waitsBetween(lostAt, backAt)),
  longestAtReturn: Math.max(...waitsBetween(backAt, Number.POSITIVE_INFINITY)),
  leads,
}
console.log(JSON.stringify(figures))
// The kernel then ends every other process of the run.
process.exit(0)

/** Of the writes that have ended in this time. */
function waitsBetween(from: number, until: number): number[] {
  return writes.filter(({ endedAt }) => endedAt > from && endedAt <= until).map((one) => one.endedAt - one.beganAt)
}

function promotedOn(): number | undefined {
  const line = /^.*"event":"promoted".*\n/m.exec(network.logOf(STANDBY))
  return line === null ? undefined : (JSON.parse(line[0]) as { at: number }).at
}
