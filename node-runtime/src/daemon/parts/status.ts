/** What clients and operators see of a node: its status, metrics and alerts. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { NodeState } from '@baton/shared/core/node/state'
import { splitAnswerSchema } from '@baton/shared/wire/split-schema'
import type { NodeService } from '../../api/node-service.ts'
import { AuthorityHttp } from '../../platform/http/authority-http.ts'
import { VERSION } from '../../platform/program/version.ts'
import type { Mempool } from '../chain/transactions/mempool.ts'
import { DiskRoomWatch } from '../host/disk-room.ts'
import type { Membership } from '../membership/membership.ts'
import type { Alerts } from '../status/alerts.ts'
import type { AvailabilityRecorder } from '../status/availability/recorder.ts'
import { ChainWatch } from '../status/chain-watch.ts'
import { missesSite, whyNoQuorum } from '../status/cut-off.ts'
import { DistanceWatch } from '../status/distance-watch.ts'
import { nodeAlerts } from '../status/node-alerts.ts'
import { renderMetrics } from '../status/node-metrics.ts'
import { nodeService } from '../status/node-service.ts'
import { checkpointObstacle } from '../status/obstacles.ts'
import { SplitWatch } from '../status/split-watch.ts'
import type { Base } from './base.ts'
import type { ControlPart } from './control.ts'
import type { EnginePart } from './engine.ts'
import type { PeerPart } from './peers.ts'
import type { SnapshotPart } from './snapshots.ts'

const SPLIT_ANSWER_MS = 3_000

export interface StatusPart {
  readonly alerts: Alerts
  readonly chain: ChainWatch
  readonly disk: DiskRoomWatch
  /** For the API. */
  readonly service: NodeService
  start(): void
  stop(): Promise<void>
}

export interface StatusNeeds {
  readonly state: () => NodeState
  readonly commitExecuted: () => void
  readonly membership: Membership
  readonly mempool: Mempool
  readonly repair: SnapshotPart['repair']
  readonly control: Pick<ControlPart, 'control' | 'arbiterNode' | 'clocks' | 'bridge'>
  readonly peers: Pick<PeerPart, 'links' | 'greetings' | 'relayReport'>
  readonly engine: EnginePart
  readonly availability: AvailabilityRecorder
}

export function statusPart(base: Base, needs: StatusNeeds): StatusPart {
  const { config, log, clock, notices, application, metrics, store, refusals, work } = base
  const { state, commitExecuted, membership, mempool, repair, engine } = needs
  const { control, arbiterNode, clocks, bridge } = needs.control
  const { links, greetings, relayReport } = needs.peers
  const disk = new DiskRoomWatch(config.dataFolder)
  work.watch('checkpoint', () => checkpointObstacle(config.dataFolder))
  const http =
    config.authorityUrl === null ? null : new AuthorityHttp(config.authorityUrl, { answerMs: SPLIT_ANSWER_MS })
  if (http === null) metrics.omit('baton_authority_connected')
  const lacksQuorum = () => whyNoQuorum(state(), links) !== null
  const askSplit = () => http?.ask(splitAnswerSchema, `/v1/networks/${config.genesis.network}/split`)
  const splits = new SplitWatch({
    missing: () => (lacksQuorum() ? 'quorum' : missesSite(state(), greetings.sites, config.site) ? 'site' : null),
    ask: async () => (control.connected ? (await askSplit())?.split : undefined),
    now: clock.now,
  })
  const split = () => splits.told()
  const continuesBeyond = () => lacksQuorum() && split()?.state === 'continues'
  const chain = new ChainWatch({ state, continuesBeyond, ...clock })
  const { timing } = base
  const needsControlPlane = arbiterNode === null
  const distances = new DistanceWatch({ timing, links, control, needsControlPlane, now: clock.now })
  const watched = { links, control, arbiterNode, membership, disk, clocks, distances, engine, work, repair }
  const { alerts, webhook } = nodeAlerts({
    config,
    clock,
    state,
    ...watched,
    chain,
    splits,
    bridge,
    metrics,
    log,
  })
  const service = nodeService({
    config,
    state,
    store,
    application,
    hash: sha256,
    commitExecuted,
    links,
    relayReport,
    mempool,
    now: clock.now,
    authorityConnected: () => control.connected,
    arbiterNode,
    metrics: () => renderMetrics(metrics, state(), { mempool, store, relayReport, ...watched }),
    split,
    progress: () => chain.progress(),
    availability: needs.availability,
    roundTrips: () => distances.roundTrips(),
    engine,
    reasons: () => alerts.reasons(),
    version: VERSION,
    peers: () => membership.book.peers(),
    notices,
    takeNotice: (statement) => membership.takeNotice(statement),
    greetings,
    work,
    repair,
  })
  return {
    alerts,
    chain,
    disk,
    service,
    start() {
      alerts.start()
      splits.start()
      refusals.start()
    },
    async stop() {
      alerts.stop()
      splits.stop()
      http?.close()
      disk.stop()
      refusals.stop()
      await webhook?.stop()
    },
  }
}
