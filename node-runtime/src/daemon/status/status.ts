/** What clients and operators see of a node: its status, health and alerts, and the record of availability. */

import { messageOf } from '@baton/shared/base/errors'
import type { Log } from '@baton/shared/base/log'
import { isLeading } from '@baton/shared/core/node/state'
import type { DiagnosisSummary } from '@baton/shared/formats/diagnosis-summary'
import { patienceMs } from '@baton/shared/formats/genesis/waits'
import { withoutMaster } from '@baton/shared/insight/cluster-outcome'
import { summaryOf } from '@baton/shared/insight/describe-diagnosis'
import { diagnose } from '@baton/shared/insight/diagnosis'
import type { Overview } from '@baton/shared/insight/overview'
import type { NodeService } from '../../api/node-service.ts'
import type { Copies } from '../chain/retention/copies.ts'
import type { BlockRepair } from '../chain/snapshots/block-repair.ts'
import type { Engine } from '../engines/engine.ts'
import type { DiskRoomWatch } from '../host/disk-room.ts'
import type { Links } from '../links/links.ts'
import type { MastershipFeature } from '../mastership/mastership.ts'
import type { Membership } from '../membership/membership.ts'
import type { Node } from '../node.ts'
import { AlertWebhook } from './alert-webhook.ts'
import { alertByEvents } from './alerts.ts'
import { AvailabilityRecorder } from './availability/recorder.ts'
import type { NoteObstacle } from './background-work.ts'
import { answerCanStop } from './can-stop.ts'
import { ChainWatch } from './chain-watch.ts'
import { whyNoQuorum } from './cut-off.ts'
import { watchDistances } from './distance-watch.ts'
import { reasonsOf } from './health.ts'
import { nodeService } from './node-service.ts'
import type { Disks } from './readiness.ts'
import { keepSeenPeers } from './seen-peers.ts'
import { watchSplits } from './split-watch.ts'
import { watchTakeover } from './takeover.ts'

export interface Status {
  /** For the API. */
  readonly service: NodeService
  readonly availability: AvailabilityRecorder
  stop(): Promise<void>
}

interface Features {
  readonly membership: Membership
  readonly links: Links
  readonly engine: Engine
  readonly mastership: MastershipFeature
  readonly disk: DiskRoomWatch
  readonly isFull: Disks['isFull']
  readonly copies: Pick<Copies, 'stopObstacle'>
  readonly repair: BlockRepair
}

export function openStatus(node: Node, features: Features): Status {
  const { membership, links, engine, mastership, disk, isFull, copies, repair } = features
  const { config, log, clock, state } = node
  const { control, arbiterNode, bridge } = mastership
  const { greetings, transport } = links
  const splits = watchSplits(node, greetings, control)
  watchDistances(node, mastership)
  const continuesBeyond = () =>
    whyNoQuorum(state(), transport) !== null && node.readStatus('split')?.state === 'continues'
  const chain = new ChainWatch({ state, continuesBeyond, ...clock })
  node.on('event', (event) => chain.observe(event))
  node.status('chain', () => chain.progress())
  node.on('metrics', () => node.metrics.set('baton_block_due', Number(chain.isBlockDue())))

  alertByEvents(node)
  node.alerts.watchAll(() => {
    const { refusal } = bridge
    // A node that was off when its key was revoked has no notice of it. Then only the control plane says so.
    const revokedThere = refusal?.code === 'CERTIFICATE_REVOKED' ? refusal.why : null
    return reasonsOf({
      state: state(),
      links: transport,
      authorityConnected: config.authorityUrl === null ? null : control.connected,
      frozen: bridge.frozen,
      whyAuthorityDown: control.whyDown,
      authorityRefuses: control.isRefused ? (refusal?.why ?? null) : null,
      revoked: isLeading(state()) ? null : (membership.revocation() ?? revokedThere),
      departure: membership.departure(),
      chainAlert: chain.alert(),
      split: node.readStatus('split'),
      majority: arbiterNode,
      now: clock.now(),
      wallNow: clock.wallNow(),
      patienceMs: patienceMs(state().config.election),
    })
  })
  const note: NoteObstacle = (why) => node.work.note('webhook', why)
  const webhook = config.alerts === null ? null : new AlertWebhook({ ...config.alerts, note, log })

  const availability = new AvailabilityRecorder(node, chain)
  const operators = arbiterNode?.operators ?? null
  const askToStop = answerCanStop(
    node,
    engine,
    disk,
    () => copies.stopObstacle,
    () => bridge.frozen !== null,
  )
  const disks = { isStopped: () => disk.isStopped, isFull }
  const sources = {
    membership,
    greetings,
    seenPeers: keepSeenPeers(node, membership.book, greetings.apiAddresses),
    engine,
    operators,
    availability,
    repair,
    chain,
    askToStop,
    disks,
    takeover: watchTakeover(node),
  }
  const service = nodeService(node, sources)
  if (config.authorityUrl === null) node.on('metrics', () => measureFailover(node, service.overview()))
  node.on('alert', (message) => webhook?.post({ ...message, diagnosis: diagnosisOf(service, log) }))
  return {
    service,
    availability,
    async stop() {
      splits.close()
      await webhook?.stop()
    },
  }
}

/** The control plane exports this gauge, so the nodes of a network without one do it themselves. */
function measureFailover({ config: { cluster }, metrics }: Node, overview: Overview): void {
  const own = overview.clusters.find((facts) => facts.cluster === cluster)
  const can = own !== undefined && withoutMaster(overview, own).outcome === 'fails-over'
  metrics.set('baton_cluster_can_fail_over', Number(can), { cluster })
}

/** An explanation that fails must cost neither the alert nor the node. */
function diagnosisOf(service: NodeService, log: Log): DiagnosisSummary | undefined {
  try {
    return summaryOf(diagnose(service.overview()))
  } catch (error) {
    log.warn({ event: 'diagnosis-failed' }, `an alert is posted without a diagnosis: ${messageOf(error)}`)
    return undefined
  }
}
