/** What clients and operators see of a node: its HTTP API, metrics and alerts. */
import { sha256 } from '@baton/shared/crypto/hash-node'
import { LIMITS } from '@baton/shared/limits'
import { reportTo } from '../../api/answer.ts'
import { officeOf } from '../../api/office.ts'
import { VERSION } from '../../program/version.ts'
import type { OfficeCalls } from '../api-thread/calls.ts'
import { type Desk, startDesk } from '../api-thread/start.ts'
import { DiskRoomWatch } from '../host/disk-room.ts'
import type { Alerts } from '../status/alerts.ts'
import { ChainWatch } from '../status/chain-watch.ts'
import { nodeAlerts } from '../status/node-alerts.ts'
import { countSubmission, renderMetrics } from '../status/node-metrics.ts'
import { nodeService } from '../status/node-service.ts'
import type { NodeParts } from './parts.ts'

export interface StatusPart {
  readonly alerts: Alerts
  readonly chain: ChainWatch
  /** Opens the API. */
  listen(): Promise<Desk['address']>
  start(): void
  stop(): Promise<void>
}

export function statusPart(node: NodeParts): StatusPart {
  const { config, log, clock, notices, application, metrics, store, refusals, genesisState } = node.base
  const { membership } = node.identity
  const { mempool, submissions, turns } = node.transactions
  const { control, member, clocks, bridge } = node.control
  const { links, greetings } = node.peers
  const { state } = node
  const disk = new DiskRoomWatch(config.dataFolder)
  const chain = new ChainWatch({ state, ...clock })
  const engine = () => node.engine
  const watched = { control, member, membership, disk, clocks }
  const { alerts, webhook } = nodeAlerts({ config, clock, state, ...watched, engine, chain, bridge, metrics, log })
  const service = nodeService({
    config,
    state,
    store,
    application,
    hash: sha256,
    commitExecuted: node.machine.driver.commitExecuted,
    links,
    mempool,
    submissions,
    now: clock.now,
    authorityConnected: () => control.connected,
    member,
    metrics: () => renderMetrics(metrics, state(), { links, mempool, ...watched }),
    submitted: (outcome, ms) => countSubmission(metrics, outcome, ms),
    progress: () => chain.progress(),
    reasons: () => alerts.reasons(),
    version: VERSION,
    peers: () => membership.book.peers(),
    notices,
    greetings,
  })
  let used = performance.eventLoopUtilization()
  const office: OfficeCalls = {
    ...officeOf(service, turns, reportTo(log)),
    log: async (level, fields, sentence) => log[level](fields, sentence),
    refused: async (request) => refusals.refused(request),
    certificateExpires: async (atSeconds) => metrics.set('baton_api_certificate_expires_seconds', atSeconds),
    async load() {
      const { utilization } = performance.eventLoopUtilization(used)
      used = performance.eventLoopUtilization()
      return { isBusy: utilization > LIMITS.indexBusyPart, room: disk.room }
    },
  }
  let desk: Desk | null = null
  return {
    alerts,
    chain,
    async listen() {
      const { api, listen, advertise, dataFolder, indexTransactions, fetchHistory, genesis } = config
      const clusters = genesis.clusters.map(({ cluster }) => cluster)
      const network = { clusters, genesisResult: genesisState.tip.result }
      const settings = { api, listen, advertise, dataFolder, indexTransactions, fetchHistory, ...network }
      desk = await startDesk(settings, office, node.fail)
      return desk.address
    },
    start() {
      alerts.start()
      refusals.start()
    },
    async stop() {
      alerts.stop()
      disk.stop()
      refusals.stop()
      await Promise.all([desk?.stop(), webhook?.stop()])
    },
  }
}
