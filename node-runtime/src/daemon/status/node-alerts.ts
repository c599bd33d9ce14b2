/** Raises the alerts of a running node, from its state, its links, its disk and its clock. */

import type { Clock } from '@baton/shared/base/clock'
import type { Log } from '@baton/shared/base/log'
import { isLeading, type NodeState } from '@baton/shared/core/node/state'
import { patienceMs } from '@baton/shared/formats/genesis/waits'
import type { ControlLink } from '@baton/shared/wire/control-link'
import type { Metrics } from '../../platform/metrics/metrics.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
import type { BlockRepair } from '../chain/snapshots/block-repair.ts'
import type { ClockWatch } from '../host/clock-watch.ts'
import type { DiskRoomWatch } from '../host/disk-room.ts'
import type { AuthorityBridge } from '../mastership/authority/authority-bridge.ts'
import type { Membership } from '../membership/membership.ts'
import { AlertWebhook } from './alert-webhook.ts'
import { Alerts } from './alerts.ts'
import type { BackgroundWork } from './background-work.ts'
import type { ChainWatch } from './chain-watch.ts'
import type { HeardLinks } from './cut-off.ts'
import type { DistanceWatch } from './distance-watch.ts'
import { engineReasons, type WatchedEngine } from './engine-reasons.ts'
import { type HealthPorts, reasonsOf } from './health.ts'
import type { SplitWatch } from './split-watch.ts'

export interface NodeAlertsParts {
  readonly config: NodeConfig
  readonly clock: Clock
  readonly state: () => NodeState
  readonly links: HeardLinks
  readonly control: Pick<ControlLink, 'connected'>
  readonly arbiterNode: HealthPorts['majority']
  readonly bridge: Pick<AuthorityBridge, 'refusal'>
  readonly membership: Pick<Membership, 'alert' | 'revokedMaster' | 'revocation' | 'departure'>
  readonly chain: Pick<ChainWatch, 'alert'>
  readonly splits: Pick<SplitWatch, 'told'>
  readonly disk: DiskRoomWatch
  readonly clocks: ClockWatch
  readonly distances: Pick<DistanceWatch, 'alert'>
  readonly engine: WatchedEngine
  readonly work: BackgroundWork
  readonly repair: Pick<BlockRepair, 'alert'>
  readonly metrics: Metrics
  readonly log: Log
}

export function nodeAlerts(parts: NodeAlertsParts): { readonly alerts: Alerts; readonly webhook: AlertWebhook | null } {
  const { config, clock, state, control, bridge, arbiterNode, membership, chain, disk, clocks, engine, metrics, log } =
    parts
  const note = (why: string | null) => parts.work.note('webhook', why)
  const webhook = config.alerts === null ? null : new AlertWebhook({ ...config.alerts, note, log })
  const alerts = new Alerts({
    network: config.genesis.network,
    cluster: config.cluster,
    node: config.node,
    reasons: () => [
      ...engineReasons(engine, isLeading(state())),
      ...reasonsOf({
        state: state(),
        links: parts.links,
        authorityConnected: config.authorityUrl === null ? null : control.connected,
        authorityRefuses: bridge.refusal?.why ?? null,
        revoked: isLeading(state()) ? null : (membership.revocation() ?? revokedIn(bridge.refusal)),
        departure: membership.departure(),
        chainAlert: chain.alert(),
        split: parts.splits.told(),
        majority: arbiterNode,
        now: clock.now(),
        wallNow: clock.wallNow(),
        patienceMs: patienceMs(state().config.election),
        certificateAlert: membership.alert(),
        revokedMaster: membership.revokedMaster(),
        stuck: parts.work.stuck(),
        damageAlert: parts.repair.alert(),
        diskAlert: disk.alert(),
        clockAlert: clocks.alert(),
        distanceAlert: parts.distances.alert(),
      }),
    ],
    state,
    now: clock.now,
    wallNow: clock.wallNow,
    metrics,
    log,
    post: (message) => webhook?.post(message),
  })
  return { alerts, webhook }
}

/** A node that was off when its key was revoked has no notice of it. Then only the control plane says so. */
function revokedIn(refusal: AuthorityBridge['refusal']): string | null {
  return refusal?.code === 'CERTIFICATE_REVOKED' ? refusal.why : null
}
