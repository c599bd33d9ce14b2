/** Opens the identity, the applications and the store of a node, and builds its driver and the `Node` that the features get. */

import { dirname } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Hash } from '@baton/shared/base/ids'
import type { Log } from '@baton/shared/base/log'
import { lackedModule, modulesAhead, nextApplication } from '@baton/shared/core/chain/execution/module-votes'
import { banningDeaths } from '@baton/shared/core/chain/execution/overruns'
import { openNode } from '@baton/shared/core/node/open'
import { says } from '@baton/shared/formats/messages'
import { TimeSlices } from '../api/time-slices.ts'
import { systemClock } from '../platform/clock.ts'
import { freeOnePiece, withReserve } from '../platform/files/reserve.ts'
import { Lateness } from '../platform/lateness.ts'
import { memoryBudget } from '../platform/memory-budget.ts'
import type { ReportLimit } from '../platform/metrics/table.ts'
import { VERSION } from '../platform/program/version.ts'
import { nodeFiles } from '../platform/sockets/open-files.ts'
import type { StallDetector } from '../platform/stall-detector.ts'
import { stallDetector } from '../platform/stall-detector.ts'
import type { NodeConfig } from '../setup/config/types.ts'
import { NodeNotices } from '../setup/identity/node-notices.ts'
import { bounded } from './chain/application/bounded.ts'
import { withFaultLog } from './chain/application/log-faults.ts'
import { installFrom } from './chain/application/module-folder.ts'
import { fetchBeforeStart } from './chain/application/module-transfer.ts'
import { lacksFirstModule, NodeApplications } from './chain/application/node-applications.ts'
import { rollForward } from './chain/archive/roll-forward.ts'
import { Credentials } from './chain/verification/credentials.ts'
import { StoredReceipts } from './chain/verification/stored-receipts.ts'
import { coreConfig } from './core-config.ts'
import { Driver } from './driver.ts'
import { createHooks } from './hooks.ts'
import { takeDeaths } from './host/last-ends.ts'
import { openChain } from './host/open-chain.ts'
import { underThisKey } from './host/under-this-key.ts'
import { RefusalLog } from './links/refusal-log.ts'
import { tellRejected } from './links/rejected-inputs.ts'
import { logNotice } from './membership/log-notice.ts'
import { openIdentity } from './membership/open-identity.ts'
import { knownPeers } from './membership/signed-addresses.ts'
import type { CarriedOver, Node } from './node.ts'
import type { Outbox } from './outbox.ts'
import { timingInForce } from './policy-in-force.ts'
import { Alerts } from './status/alerts.ts'
import { BackgroundWork } from './status/background-work.ts'
import { startMetrics } from './status/node-metrics.ts'
import type { SqliteStore } from './store/sqlite-store.ts'
import { openSqliteStore } from './store/sqlite-store.ts'
import { deleteStateCopies } from './store/state-file.ts'

/** What is built from the node, and so exists only after it. */
export interface LaterParts extends Pick<Node, 'links' | 'send' | 'fail'> {
  readonly outbox: () => Outbox
  /** Told as soon as the store is open, so that a start that fails can close it. */
  readonly opened: (store: SqliteStore) => void
}

export interface OpenedNode {
  readonly node: Node
  /** Only the owner of the node starts and stops these. */
  readonly driver: Driver
  readonly stalls: StallDetector
}

/** @throws BatonError IDENTITY_INVALID, DATA_FOLDER_IN_USE, STORAGE_DAMAGED, CONFIG_INVALID … */
export async function createNode(
  config: NodeConfig,
  log: Log,
  carried: CarriedOver,
  { links, send, fail, outbox, opened }: LaterParts,
): Promise<OpenedNode> {
  const { genesis, dataFolder } = config
  const memory = memoryBudget(config.memory.budgetMiB)
  deleteStateCopies(dataFolder)
  freeOnePiece(dataFolder)
  const clock = systemClock
  const hooks = createHooks(clock, fail)
  const notices = new NodeNotices({ genesis, dataFolder, onTaken: (notice) => logNotice(log, notice) })
  carried.identity ??= await openIdentity(config, notices.trust, clock.wallNow, log)
  const { identity } = carried
  const fetch = (module: Hash) =>
    fetchBeforeStart(module, {
      config,
      identity,
      tls: identity.tls,
      trust: notices.trust,
      peers: knownPeers(config),
      log,
    })
  installFrom(dirname(config.file), dataFolder)
  if (lacksFirstModule(config)) await fetch(genesis.module!)
  const applications = await NodeApplications.open(config, async (given, module, load) => {
    const application = module === null ? given : await bounded(given, { module, log, load, deaths: () => deaths.all })
    return withFaultLog(application, { log, now: clock.now, isModule: module !== null, defer: process.nextTick })
  })
  const { application, modules } = applications
  const clusters = notices.trust.clusters.map(({ cluster }) => cluster)
  const metrics = startMetrics(VERSION, clusters)
  // The process before may have ended only now.
  deleteStateCopies(dataFolder)
  const store = withReserve(dataFolder, () =>
    openSqliteStore({
      folder: dataFolder,
      injectFsyncMs: config.injectFsyncMs,
      hasThread: true,
      segmentBytes: memory.segmentBytes,
      cacheKiB: memory.cacheKiB,
      onCommit(ms, waitedMs) {
        metrics.observe('baton_commit_seconds', ms / 1_000)
        hooks.emit('committed', ms, waitedMs)
      },
    }),
  )
  opened(store)
  const deaths = takeDeaths(dataFolder)
  if (deaths.last !== null) {
    const { module, entry: action, sender, id: transaction } = deaths.last
    const fields = { event: 'module-ended-node', module, action, sender, transaction }
    log.error(fields, `the last process ended inside ${action} of the module, so this node refuses that call`)
  }
  freeOnePiece(dataFolder)
  const { genesisState, chain: kept } = openChain(config, application, store)
  const stored = underThisKey(store.loadForStart(), identity)
  const isRestored = stored.resyncNeeded && says(stored.resyncWhy, 'backup')
  if (isRestored) notices.follow(kept.members)
  const rolled = isRestored ? await rollForward({ config, store, notices, applications, log }, kept) : null
  const chain = rolled?.chain ?? kept
  if (rolled !== null) carried.restoredFrom = rolled.reach
  if (nextApplication(chain, applications) === null) {
    await fetch(lackedModule(chain, applications)!.module)
    await applications.look()
  }
  // Throws if the node lacks the module of its next block.
  applications.next(chain)
  notices.follow(chain.members)
  const refusals = new RefusalLog({ log, clock, job: hooks.job })
  const files = nodeFiles(config)
  const { warning, ...numbers } = files
  if (warning !== null) log.warn({ event: 'few-open-files', ...numbers }, warning)

  const receipts = new StoredReceipts(sha256, store, clock.now)
  hooks.on('output', (output) => output.kind === 'executed' && receipts.executed(output.block.header.height))

  const driver: Driver = new Driver(openNode(coreConfig(config, notices.trust), stored, chain, sha256, clock.now()), {
    now: clock.now,
    hash: sha256,
    store,
    application,
    modules,
    perform(output, to) {
      outbox().perform(output, to)
      hooks.emit('output', output)
    },
    checkStall: () => void stalls.check(),
    stepped: () => hooks.emit('stepped'),
    flush: () => links().flush(),
    observe: (event) => hooks.emit('event', event),
    rejected: (rejection, input) => tellRejected({ metrics, refusals, log }, rejection, input),
    fail,
  })
  const stalls = stallDetector({
    clock,
    thresholdMs: () => driver.state.election.settings.suspectAfterMs,
    onStall(ms) {
      driver.enqueue({ kind: 'stalled', ms })
      hooks.emit('stalled', ms)
      log.info({ event: 'stalled', ms }, `this process did not run for ${Math.round(ms)} ms`)
    },
  })
  const state = () => driver.state
  const reached: ReportLimit = (limit) => metrics.add('baton_limit_reached_total', 1, { limit })
  const alerts = new Alerts({ ...hooks, config, clock, state, metrics, log })
  alerts.watch('module-ended-node', () => {
    // Another module has no bans of its predecessor.
    const { tip } = state().chain
    const inForce = modulesAhead(state().chain).find(({ from }) => from <= tip.height + 1)?.module ?? applications.first
    const own = deaths.all.filter(({ module }) => module === inForce)
    const calls = banningDeaths(own, clock.wallNow()).map(({ entry, sender }) => `${entry} of ${sender}`)
    return calls.length === 0
      ? null
      : `for an hour, this node refuses what has ended it: ${calls.slice(-3).join(', ')}. To end that, delete module-deaths.json, and restart it`
  })
  const node: Node = {
    ...hooks,
    config,
    timing: () => timingInForce(config, notices.trust),
    identity,
    notices,
    credentials: new Credentials(notices.trust),
    applications,
    store,
    receipts,
    genesisState,
    files,
    memory,
    carried,
    clock,
    slices: new TimeSlices(reached),
    lateness: new Lateness(),
    state,
    enqueue: (input, taken) => driver.enqueue(input, taken),
    driver,
    links,
    send,
    refused(from, code, why) {
      metrics.add('baton_rejected_inputs_total', 1, { code })
      refusals.refused({ event: 'peer-message-refused', kind: code, source: from, code, why })
    },
    log,
    refusals,
    metrics,
    reached,
    alert: (code, why) => alerts.watch(code, why),
    alerts,
    work: new BackgroundWork({ ...hooks, clock, alerts }),
    fail,
  }
  return { node, driver, stalls }
}
