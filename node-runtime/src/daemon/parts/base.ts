/** What every part of a node uses: its configuration, identity, disk, chain and metrics. */

import type { Log } from '@baton/shared/base/log'
import { systemClock } from '../../platform/clock.ts'
import type { ReportLimit } from '../../platform/metrics/table.ts'
import { VERSION } from '../../platform/program/version.ts'
import { nodeFiles } from '../../platform/sockets/open-files.ts'
import type { ApiTexts } from '../../setup/config/api-secrets.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
import type { NodeIdentity } from '../../setup/identity/load-identity.ts'
import { NodeNotices } from '../../setup/identity/node-notices.ts'
import { loadApplication } from '../chain/application/load.ts'
import { withFaultLog } from '../chain/application/log-faults.ts'
import { Credentials } from '../chain/verification/credentials.ts'
import { coreConfig } from '../core-config.ts'
import { openChain } from '../host/open-chain.ts'
import { RefusalLog } from '../links/refusal-log.ts'
import { logNotice } from '../membership/log-notice.ts'
import { openIdentity } from '../membership/open-identity.ts'
import { timingInForce } from '../policy-in-force.ts'
import { BackgroundWork } from '../status/background-work.ts'
import { startMetrics } from '../status/node-metrics.ts'
import { openSqliteStore } from '../store/sqlite-store.ts'

/** What a node goes on with when it starts again in the same process. */
export interface Kept {
  /** HO4: these two are in use, whatever the operator's files contain by then. */
  identity?: NodeIdentity
  apiTexts?: ApiTexts
  /** LE20: how far the chain went on while this node took its last state. */
  missedBlocks?: number
}

export type Base = Awaited<ReturnType<typeof openBase>>

/** @throws BatonError IDENTITY_INVALID, DATA_FOLDER_IN_USE, STORAGE_DAMAGED, CONFIG_INVALID … */
export async function openBase(config: NodeConfig, log: Log, kept: Kept) {
  const { genesis, dataFolder } = config
  const clock = systemClock
  const notices = new NodeNotices({ genesis, dataFolder, onTaken: (notice) => logNotice(log, notice) })
  kept.identity ??= await openIdentity(config, notices.trust, clock.wallNow, log)
  const { identity } = kept
  const application = withFaultLog(await loadApplication(config), {
    log,
    now: clock.now,
    checksOutcomes: config.applicationFile !== null,
  })
  const clusters = notices.trust.clusters.map(({ cluster }) => cluster)
  const metrics = startMetrics(VERSION, clusters)
  const store = openSqliteStore({
    folder: dataFolder,
    injectFsyncMs: config.injectFsyncMs,
    onCommit: (ms) => metrics.observe('baton_commit_seconds', ms / 1_000),
  })
  const opened = openChain(config, application, store)
  notices.follow(opened.chain.members)
  const credentials = new Credentials(notices.trust)
  const refusals = new RefusalLog({ log, now: clock.now })
  const core = coreConfig(config, notices.trust)
  const files = nodeFiles(config)
  const { warning, ...numbers } = files
  if (warning !== null) log.warn({ event: 'few-open-files', ...numbers }, warning)
  const reached: ReportLimit = (limit) => metrics.add('baton_limit_reached_total', 1, { limit })
  const work = new BackgroundWork(clock.now)
  return {
    config,
    kept,
    /** As at the start. The state of the machine has the present values. */
    core,
    timing: () => timingInForce(config, notices.trust),
    log,
    clock,
    notices,
    identity,
    application,
    metrics,
    store,
    credentials,
    refusals,
    files,
    reached,
    work,
    ...opened,
  }
}
