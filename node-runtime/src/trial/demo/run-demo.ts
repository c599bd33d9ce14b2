/** Starts the network, runs the scenario or the live view, then stops and removes everything. */

import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { TIMING_PRESETS } from '@baton/shared/formats/genesis/genesis'
import { BatonClient } from '../../client/baton-client.ts'
import { needWorkerd } from '../../operator/control-plane/workerd.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { consensusDefaults } from '../../setup/config/timing.ts'
import { neededCometbft } from '../local-network/cometbft/program.ts'
import { type Input, openInput, openSample, repeatInput } from '../local-network/load/input.ts'
import { Load } from '../local-network/load/load.ts'
import { participants } from '../local-network/load/participants.ts'
import { busyLine, isTooBusy } from '../local-network/machine-watch.ts'
import { DemoNetwork } from '../local-network/network.ts'
import { nowMs } from '../local-network/now.ts'
import type { DemoCase } from './cases/case.ts'
import { selectCases } from './cases/index.ts'
import { CometbftBeside } from './cometbft-beside.ts'
import { describe } from './describe.ts'
import { checkEnough, sampleLines } from './input-shares.ts'
import { Commands } from './live/commands.ts'
import { startDemoConsole } from './live/console.ts'
import { Observer } from './live/observer.ts'
import { runLive } from './live/run-live.ts'
import { runPlain } from './live/run-plain.ts'
import type { DemoOptions } from './options.ts'
import { exitStatus, type RunReport } from './report.ts'
import { ACKNOWLEDGED_FILE, checkRun, runScenario } from './scenario.ts'
import { StopRequested, whenAskedToEnd } from './stop-signals.ts'

/** Fourteen processes share the cores of this machine. With a faster preset, a master that waits half a second for CPU time would resign. */
const PRESET = 'metro'
/** Short waits, so that recovery and planned switches do not make the user wait. Fewer heartbeats, which are most of the work of an idle node. */
const POLICY = { recoverAfterMs: 5_000, settleTimeMs: 5_000, switchesPerHour: 60, heartbeatMs: 250 } as const
/**
 * The timeouts stay those of the preset; by default they would grow with the heartbeat. Every block costs processor time on all nodes, so a proposer
 * gathers transactions for as long as these timeouts allow.
 */
const SETTINGS = { consensus: { ...consensusDefaults(TIMING_PRESETS[PRESET].heartbeatMs, {}), gatherMs: 120 } }
/** On two slow cores: the start with the final check, and one case. */
const USUAL_SECONDS = { frame: 20, case: 10 }
const IN_FLIGHT_MAX = 192
/** Time limit of one attempt of a client. A frozen node delays a request by this much. */
const ATTEMPT_MS = 3_000
const RETRY_FOR_MS = 60_000
/** Each has a process of the engine beside it. A cluster that is its own arbiter needs three. */
const NODES_WITH_ENGINE = 2
/** Slow enough to follow on the screen. */
const LIVE_PER_SECOND = 100
/** After a longer rest, the view would show a rate of 0 in a network that is well. */
const LIVE_REST_MS_MAX = 1_000

export async function runDemo(options: DemoOptions): Promise<void> {
  const { engine = null } = options
  const cases = selectCases(options.case ?? [], engine)
  needWorkerd()
  if (engine !== null) neededCometbft()
  const began = nowMs()
  const folder = mkdtempSync(join(tmpdir(), 'baton-demo-'))
  const ending = whenAskedToEnd()
  let network: DemoNetwork | undefined
  let load: Load | undefined
  let beside: CometbftBeside | null = null
  /** Somebody may want to know why the run failed. */
  let keepsLogs = false
  const finish = (report: RunReport) => {
    keepsLogs = report.logs !== null
    tellEnd(report, options.once ? options : {})
  }
  try {
    print(`data folder ${folder}${options.keep ? '' : ' (removed at the end, unless --keep is given)'}`)
    const input = await inputOf(options, cases, folder)
    if (options.once) print(announcement(cases, options))
    network = await DemoNetwork.create({
      folder,
      nodesPerCluster: engine === null || options.majority !== undefined ? 3 : NODES_WITH_ENGINE,
      majorities: options.majority ?? (options.once ? cases.flatMap(({ majorities = [] }) => majorities) : []),
      siteLink: options.once === true && cases.some(({ cutsSiteLink }) => cutsSiteLink),
      relayed: options.once ? cases.find(({ relayed }) => relayed)?.relayed : undefined,
      preset: PRESET,
      policy: POLICY,
      settings: SETTINGS,
      wantBlocks: () => load?.waves.burst(1),
      onDeath: (node, why) => print(`${node} ended unexpectedly (${why}): see ${join(folder, 'logs', `${node}.log`)}`),
    })
    if (options.once) for (const { prepare } of cases) prepare?.(network.files)
    if (engine !== null) beside = await CometbftBeside.create(network.files, folder)
    const { clusters, sites, nodes } = size(network)
    print(`starting the control plane and ${nodes} nodes: ${clusters} clusters at ${sites} sites`)
    const onlyStandbyOf = options.once === true && engine === null ? cases[0]!.onlyStandbyOf : undefined
    await Promise.race([network.start({ onlyStandbyOf }), ending.rejection])
    if (beside !== null) {
      print('the network is up; waiting until every cluster votes on the CometBFT chain')
      await Promise.race([beside.start(), ending.rejection])
    }
    const startMs = nowMs() - began
    print(`up after ${(startMs / 1000).toFixed(1)} s; control plane ${network.authorityUrl}`)
    if (network.started.length < nodes)
      print(`${nodes - network.started.length} further nodes start after the first failover`)
    const isUsersInput = options.input !== undefined
    load = await loadOf(network, folder, input)
    if (options.once) {
      const tell = (line: string) => {
        // After Ctrl-C, the running case would report the end of its nodes as a failure.
        if (!ending.isAsked()) print(`${((nowMs() - began) / 1000).toFixed(1).padStart(5)} s  ${line}`)
      }
      const page = await startDemoConsole(network, null)
      print(`console ${page.url}`)
      const scenario = runScenario({ network, beside, load, cases, isUsersInput, folder, startMs, tell })
      finish(await Promise.race([scenario, ending.rejection]).finally(() => page.stop()))
    } else {
      const report = await watch(network, load, { beside, isUsersInput, folder, startMs, ending: ending.rejection })
      if (report !== null) finish(report)
    }
  } catch (error) {
    if (network !== undefined && !(error instanceof StopRequested)) {
      keepsLogs = true
      const machine = await network.machine()
      if (isTooBusy(machine)) print(busyLine(machine))
      print(`logs of the nodes: ${network.logsFolder}`)
    }
    throw error
  } finally {
    await network?.stop()
    beside?.stop()
    if (options.keep) print(`data folder kept: ${folder}`)
    else removeData(folder, keepsLogs)
    ending.done()
  }
}

function announcement({ length }: readonly DemoCase[], { input, engine }: DemoOptions): string {
  const seconds = 10 * Math.ceil((USUAL_SECONDS.frame + USUAL_SECONDS.case * length) / 10)
  const about = (input ?? engine) === undefined ? 'about' : 'at least'
  return `${length === 1 ? 'one case' : `${length} cases`}, then an independent check: ${about} ${seconds} s on two cores`
}

/** The rest has keys, and takes much room. */
function removeData(folder: string, keepsLogs: boolean): void {
  const parts = readdirSync(folder).filter((name) => name !== 'logs')
  for (const path of keepsLogs ? parts.map((name) => join(folder, name)) : [folder]) {
    rmSync(path, { recursive: true, force: true })
  }
}

/** The sample is repeated as often as the cases need, and endlessly in the live view, each round with new records. A file is submitted once. */
async function inputOf(options: DemoOptions, cases: readonly DemoCase[], folder: string): Promise<Input> {
  const input = await (options.input == null ? openSample(folder) : openInput(options.input, folder, options.encoding))
  if (options.input === undefined) {
    return repeatInput(input, options.once ? sampleLines(cases, input.count) : Number.POSITIVE_INFINITY)
  }
  if (options.once) checkEnough(cases, input.count)
  return input
}

async function loadOf(network: DemoNetwork, folder: string, input: Input): Promise<Load> {
  const client = new BatonClient({
    urls: network.files.nodes.map(({ apiAddress }) => apiAddress),
    attemptMs: ATTEMPT_MS,
    retryForMs: RETRY_FOR_MS,
    route: 'turn',
  })
  const submit = await participants(network.files.genesis.network, client)
  return new Load(input, submit, { inFlightMax: IN_FLIGHT_MAX, journalFile: join(folder, ACKNOWLEDGED_FILE) })
}

async function watch(
  network: DemoNetwork,
  load: Load,
  options: {
    readonly beside: CometbftBeside | null
    readonly isUsersInput: boolean
    readonly folder: string
    readonly startMs: number
    readonly ending: Promise<never>
  },
): Promise<RunReport | null> {
  const observer = new Observer(network, load, options.folder, options.beside)
  const commands = new Commands(network, observer)
  const page = await startDemoConsole(network, commands)
  print(`console ${page.url}`)
  const startedAtMs = nowMs()
  load.setPace({ perSecond: LIVE_PER_SECOND, reserve: 0, inWaves: true, restMsMax: LIVE_REST_MS_MAX })
  const loaded = load.run()
  const terminal = process.stdin.isTTY && process.stdout.isTTY
  const view = terminal ? runLive(network, observer, commands, page.url) : runPlain(network, load, options.beside)
  const quit = await Promise.race([view, options.ending]).finally(() => page.stop())
  if (quit === 'now') return null
  print('restarting all nodes, then checking: reading the chain back from every node')
  load.stop()
  await network.repair()
  await loaded
  const agreedHeight = await network.agreed()
  const soFar = { ...options, startedAtMs, faults: null, requests: null, broken: null, agreedHeight }
  return checkRun(network, load, soFar)
}

function tellEnd(report: RunReport, { json }: DemoOptions): void {
  for (const line of describe(report)) print(line)
  process.exitCode = exitStatus(report)
  if (json) printJson(report)
}

function size(network: DemoNetwork) {
  const { genesis, nodes } = network.files
  return {
    clusters: genesis.clusters.length,
    nodes: nodes.length,
    sites: new Set(nodes.map(({ site }) => site)).size,
  }
}
