/** The arbiter of this cluster and the session with the control plane, and what this node reports to it. */
import { shownBy } from '@baton/shared/core/node/log/recorded-reshape'
import { reportEveryMs } from '@baton/shared/core/node/results/reporting'
import type { ControlLink } from '@baton/shared/ports/control-link'
import { controlLink } from '../../adapters/control-link.ts'
import type { MemberBridge } from '../arbiter/member-bridge.ts'
import { openMember } from '../arbiter/open-member.ts'
import { AuthorityBridge } from '../authority/authority-bridge.ts'
import { ClaimRelay } from '../authority/claim-relay.ts'
import { type FindingsReporter, findingsReporter } from '../authority/findings-reporter.ts'
import { masterPoll } from '../authority/master-poll.ts'
import { type ResultReporter, resultReporter } from '../authority/result-reporter.ts'
import { sessionIdentity } from '../authority/session-identity.ts'
import { ClockWatch } from '../host/clock-watch.ts'
import type { NodeParts } from './parts.ts'

export interface ControlPart {
  readonly control: ControlLink
  readonly bridge: AuthorityBridge
  readonly relay: ClaimRelay
  /** MJ1; null: the authority keeps the registry. */
  readonly member: MemberBridge | null
  readonly clocks: ClockWatch
  readonly results: ResultReporter
  readonly findings: FindingsReporter
  stop(): Promise<void>
}

export function controlPart(node: NodeParts): ControlPart {
  const { config, log, clock, notices, identity, credentials, metrics } = node.base
  const { membership, twins } = node.identity
  const { state, enqueue } = node
  const { privateKey } = identity.keys
  const clocks = new ClockWatch(clock)
  const engine = () => node.engine?.report()
  const relay = new ClaimRelay({
    certificate: () => membership.certificate,
    peers: () => node.peers.links.open().filter((peer) => peer.cluster === config.cluster),
    send: (to, message) => node.peers.wire.send(to, message),
    isRevoked: (other) => membership.isRevoked(other),
    bring: (claim, certificate) => control.relay(claim, certificate),
  })
  const member = openMember({
    config,
    identity,
    notices,
    membership,
    credentials,
    state,
    clock,
    metrics,
    log,
    enqueue,
    send: (to, message) => node.peers.wire.send(to, message),
    toEdge: (notice) => control.send(notice.t === 'report' ? { ...notice, engine: engine() } : notice),
    refused: (...refused) => node.peers.refused(...refused),
    fail: node.fail,
  })
  const bridge = new AuthorityBridge({
    genesis: notices.trust,
    privateKey,
    credentials,
    enqueue,
    shown: () => shownBy(state()),
    relay: (claim) => relay.ask(claim),
    log,
    notices: () => membership.notices(),
    onNotices: (taken) => membership.takeNotices(taken, null),
    onMembers: (members) => membership.onMembers(members),
    members: member,
    twins: twins.authority,
    engine,
  })
  const control = controlLink({
    authorityUrl: config.authorityUrl,
    identity: sessionIdentity(config, identity, () => membership.certificate, twins.instance),
    clock,
    handler: bridge,
    onTime: clocks.heard,
  })
  bridge.attach(control)
  const everyMs = reportEveryMs(node.base.core.election.recoverAfterMs)
  const results = resultReporter({ state, now: clock.now, everyMs, control, privateKey })
  const findings = findingsReporter({ state, everyMs, control, privateKey })
  const poll = masterPoll(control)
  return {
    control,
    bridge,
    relay,
    member,
    clocks,
    results,
    findings,
    stop() {
      member?.stop()
      poll.stop()
      results.stop()
      findings.stop()
      return control.stop()
    },
  }
}
