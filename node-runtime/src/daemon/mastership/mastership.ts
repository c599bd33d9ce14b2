/** The arbiter of this cluster and the session with the control plane, and what this node reports to it. */

import type { NodeId } from '@baton/shared/base/ids'
import { relaysReshapes } from '@baton/shared/core/mastership/election/reporting'
import { shortestRecoverAfterMs } from '@baton/shared/core/node/policies'
import { shownBy } from '@baton/shared/core/node/restart/registry-memory'
import { reportEveryMs } from '@baton/shared/core/node/results/reporting'
import { policiesOf } from '@baton/shared/trust/policy-changes'
import type { ControlLink } from '@baton/shared/wire/control-link'
import { IdentityClient } from '../../setup/identity/identity-client.ts'
import type { Engine } from '../engines/engine.ts'
import { ClockWatch } from '../host/clock-watch.ts'
import type { Membership } from '../membership/membership.ts'
import type { TwinWatch } from '../membership/twins/twin-watch.ts'
import type { Node } from '../node.ts'
import type { ArbiterNode } from './arbiter/arbiter-node.ts'
import { openArbiterNode } from './arbiter/open-arbiter-node.ts'
import type { Arbiter } from './authority/arbiter.ts'
import { AuthorityBridge } from './authority/authority-bridge.ts'
import { Carrier } from './authority/carrier.ts'
import { ClaimRelay } from './authority/claim-relay.ts'
import { reportFindings } from './authority/findings-reporter.ts'
import { keepEvents } from './authority/kept-events.ts'
import { pollMasters } from './authority/master-poll.ts'
import { reportResults } from './authority/result-reporter.ts'
import { sessionIdentity } from './authority/session-identity.ts'
import { controlLink } from './control-link/control-link.ts'
import { NO_CONTROL_LINK } from './control-link/no-control-link.ts'
import { watchControlPlane } from './control-link/probe.ts'

export interface MastershipFeature {
  readonly control: ControlLink
  readonly bridge: AuthorityBridge
  /** MJ1; null: the authority keeps the registry. */
  readonly arbiterNode: ArbiterNode | null
  readonly arbiter: Arbiter
  readonly clocks: ClockWatch
  stop(): Promise<void>
}

export function openMastership(
  node: Node,
  membership: Membership,
  twins: TwinWatch,
  engine: Engine,
): MastershipFeature {
  const { config, log, clock, notices, identity, credentials, metrics, state, enqueue, send } = node
  const { privateKey } = identity.keys
  const { cluster } = config
  const clocks = new ClockWatch(node)
  const linked = () => node.links().open()
  const relay = new ClaimRelay({
    trust: notices.trust,
    cluster,
    certificate: () => membership.certificate,
    linked,
    send,
  })
  const carrier = new Carrier({
    cluster,
    now: clock.now,
    linked,
    send,
    isRevoked: (certificate) => notices.revocations.of(certificate) !== null,
    carry: (...request) => control.carry(...request),
  })
  const arbiterNode = openArbiterNode(node, {
    membership,
    toEdge: (notice) => control.send(notice.t === 'report' ? { ...notice, engine: engine.report() } : notice),
    engines: engine.reports,
  })
  const bridge = new AuthorityBridge({
    genesis: notices.trust,
    privateKey,
    credentials,
    enqueue,
    cluster,
    shown: () => shownBy(state()),
    relay: (kind, statement) => relay.ask(kind, statement),
    relaysReshapes: () => relaysReshapes(state().election, clock.now()),
    log,
    notices: () => membership.notices(),
    onNotices: (taken) => membership.takeNotices(taken, null),
    onChanges: (table) => membership.changes.directoryHas(table),
    onUnknown: () => void membership.changes.directory?.introduce(notices.inOrder()),
    onClusterNodes: (nodes) => membership.onClusterNodes(nodes),
    arbiterNode,
    twins: twins.authority,
    engine: engine.report,
  })
  const control =
    config.authorityUrl === null
      ? NO_CONTROL_LINK
      : controlLink({
          authorityUrl: config.authorityUrl,
          identity: sessionIdentity(
            config,
            identity,
            () => membership.certificate,
            () => ({ instance: twins.instance(), state: state() }),
          ),
          clock,
          handler: bridge,
          onTime: clocks.heard,
        })
  bridge.attach(control)
  const everyMs = () => reportEveryMs(shortestRecoverAfterMs(policiesOf(notices.trust)))
  reportResults(node, control, everyMs)
  reportFindings(node, control, everyMs())
  pollMasters(node, control)
  bridge.onEvents = keepEvents(node, control, () => bridge.signsRecords)
  const { authorityUrl } = config
  if (authorityUrl !== null && arbiterNode === null) {
    const atAddress = new IdentityClient(authorityUrl, config.genesis.network)
    watchControlPlane(node, authorityUrl, control, async () =>
      membership.takeNotices(await atAddress.notices(), authorityUrl),
    )
  }

  // A carrier waits for the control plane, which must not hold up the link.
  const inBackground = (from: NodeId, handled: Promise<void>) =>
    void handled.catch((error: unknown) => node.refused(from, 'INTERNAL', String(error)))
  node.onPeer('relayClaim', (from, message) => inBackground(from, carrier.onRequest(from, message)))
  node.onPeer('relayReply', (from, message) => inBackground(from, relay.onReply(from, message)))
  node.onPeer('arbiter', (from, { message }) => arbiterNode?.onPeer(from, message))
  node.on('linkOpened', (peer) => arbiterNode?.linkOpened(peer))
  node.on('linkClosed', (peer) => arbiterNode?.linkClosed(peer))
  const isInReach = () => arbiterNode?.up ?? control.connected
  node.status('arbiter', () => ({ kind: arbiterNode === null ? 'edge' : 'majority', inReach: isInReach() }))
  node.status('authority', () => {
    const { answeredAt } = state().election.authority
    return {
      connected: control.connected,
      heardMsAgo: answeredAt === null ? null : Math.round(clock.now() - answeredAt),
      site: control.site,
    }
  })
  if (config.authorityUrl === null) metrics.omit('baton_authority_connected')
  node.on('metrics', () => {
    metrics.set('baton_authority_connected', Number(control.connected))
    metrics.set('baton_arbiter_reachable', Number(isInReach()))
  })
  return {
    control,
    bridge,
    arbiterNode,
    arbiter: arbiterNode ?? bridge,
    clocks,
    stop() {
      arbiterNode?.stop()
      return control.stop()
    },
  }
}
