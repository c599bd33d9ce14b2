/** The arbiter of this cluster and the session with the control plane, and what this node reports to it. */

import { relaysReshapes } from '@baton/shared/core/mastership/election/reporting'
import type { NodeInput } from '@baton/shared/core/node/io'
import { shownBy } from '@baton/shared/core/node/log/recorded-reshape'
import { shortestRecoverAfterMs } from '@baton/shared/core/node/policies'
import { reportEveryMs } from '@baton/shared/core/node/results/reporting'
import type { NodeState } from '@baton/shared/core/node/state'
import type { EngineReport } from '@baton/shared/formats/engine-report'
import { policiesOf } from '@baton/shared/trust/policy-changes'
import type { ControlLink } from '@baton/shared/wire/control-link'
import type { PeerLinks } from '@baton/shared/wire/peer-links'
import { ClockWatch } from '../host/clock-watch.ts'
import type { PeerInboxPorts } from '../links/peer-inbox.ts'
import type { PeerWire } from '../links/peer-wire.ts'
import type { ArbiterNode } from '../mastership/arbiter/arbiter-node.ts'
import { type ArbiterNodeParts, openArbiterNode } from '../mastership/arbiter/open-arbiter-node.ts'
import { AuthorityBridge } from '../mastership/authority/authority-bridge.ts'
import { Carrier } from '../mastership/authority/carrier.ts'
import { ClaimRelay } from '../mastership/authority/claim-relay.ts'
import { type FindingsReporter, findingsReporter } from '../mastership/authority/findings-reporter.ts'
import { masterPoll } from '../mastership/authority/master-poll.ts'
import { type ResultReporter, resultReporter } from '../mastership/authority/result-reporter.ts'
import { sessionIdentity } from '../mastership/authority/session-identity.ts'
import { controlLink } from '../mastership/control-link/control-link.ts'
import { NO_CONTROL_LINK } from '../mastership/control-link/no-control-link.ts'
import type { Membership } from '../membership/membership.ts'
import type { TwinWatch } from '../membership/twins/twin-watch.ts'
import type { Base } from './base.ts'

export interface ControlPart {
  readonly control: ControlLink
  readonly bridge: AuthorityBridge
  readonly onRelay: PeerInboxPorts['onRelay']
  /** MJ1; null: the authority keeps the registry. */
  readonly arbiterNode: ArbiterNode | null
  readonly clocks: ClockWatch
  readonly results: ResultReporter
  readonly findings: FindingsReporter
  stop(): Promise<void>
}

export interface ControlNeeds {
  readonly membership: Membership
  readonly twins: Pick<TwinWatch, 'authority' | 'instance'>
  readonly state: () => NodeState
  readonly enqueue: (input: NodeInput) => void
  readonly send: PeerWire['send']
  readonly linked: PeerLinks['open']
  /** Reports that a message of a peer was refused. */
  readonly refused: ArbiterNodeParts['refused']
  /** Undefined when the chain is Baton's own. */
  readonly engineReport: () => EngineReport | undefined
  readonly engines: ArbiterNodeParts['engines']
  readonly fail: (error: unknown) => void
}

export function controlPart(base: Base, needs: ControlNeeds): ControlPart {
  const { config, log, clock, notices, identity, credentials, metrics } = base
  const { membership, twins, state, enqueue, send, linked, refused, engineReport, fail } = needs
  const { privateKey } = identity.keys
  const clocks = new ClockWatch(clock)
  const { cluster } = config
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
  const arbiterNode = openArbiterNode({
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
    send,
    toEdge: (notice) => control.send(notice.t === 'report' ? { ...notice, engine: engineReport() } : notice),
    engines: needs.engines,
    refused,
    fail,
  })
  const bridge = new AuthorityBridge({
    genesis: notices.trust,
    privateKey,
    credentials,
    enqueue,
    shown: () => shownBy(state()),
    relay: (kind, statement) => relay.ask(kind, statement),
    relaysReshapes: () => relaysReshapes(state().election, clock.now()),
    log,
    notices: () => membership.notices(),
    onNotices: (taken) => membership.takeNotices(taken, null),
    onChanges: (changes) => membership.changes.directoryHas(changes),
    onClusterNodes: (nodes) => membership.onClusterNodes(nodes),
    arbiterNode,
    twins: twins.authority,
    engine: engineReport,
  })
  const control =
    config.authorityUrl === null
      ? NO_CONTROL_LINK
      : controlLink({
          authorityUrl: config.authorityUrl,
          identity: sessionIdentity(config, identity, () => membership.certificate, twins.instance),
          clock,
          handler: bridge,
          onTime: clocks.heard,
        })
  bridge.attach(control)
  const everyMs = () => reportEveryMs(shortestRecoverAfterMs(policiesOf(notices.trust)))
  const results = resultReporter({ state, now: clock.now, everyMs, control, privateKey })
  const findings = findingsReporter({ state, everyMs: everyMs(), control, privateKey })
  const poll = masterPoll(control)
  return {
    control,
    bridge,
    onRelay(from, message) {
      const handled = message.t === 'relayClaim' ? carrier.onRequest(from, message) : relay.onReply(from, message)
      handled.catch((error: unknown) => refused(from, 'INTERNAL', String(error)))
    },
    arbiterNode,
    clocks,
    results,
    findings,
    stop() {
      arbiterNode?.stop()
      poll.stop()
      results.stop()
      findings.stop()
      return control.stop()
    },
  }
}
