/** What is wrong with the links and the mastership of a node. One of these problems often explains another, so they are judged together. */

import {
  type ClusterId,
  compareTokens,
  formatToken,
  type Instant,
  type NodeId,
  type UnixMs,
} from '@baton/shared/base/ids'
import { isoDate } from '@baton/shared/base/iso-date'
import { unheldFor } from '@baton/shared/core/mastership/guard/held'
import { holdsVote, waitLine } from '@baton/shared/core/mastership/registry/operators/explain-wait'
import { holdsOnly } from '@baton/shared/core/node/delivery/told'
import { isLeading, type NodeState } from '@baton/shared/core/node/state'
import type { HealthReason } from '@baton/shared/formats/health'
import { says } from '@baton/shared/formats/messages'
import type { PauseView, QuarantineView } from '@baton/shared/formats/registry-view'
import type { Wait } from '@baton/shared/formats/wait'
import type { NodeAlertCode } from '@baton/shared/insight/alerts'
import { hasTrait } from '@baton/shared/insight/alerts'
import { describeLostSide, describeSplit } from '@baton/shared/insight/describe-split'
import type { Voting } from '@baton/shared/insight/voting'
import { votes } from '@baton/shared/insight/voting'
import { isFault } from '@baton/shared/insight/well'
import type { Split } from '@baton/shared/wire/split'
import type { Health } from '../../api/node-service.ts'
import { type HeardLinks, isMasterUnheard, whyNoQuorum } from './cut-off.ts'
import { lateNodes, needsEveryNode, waitOf } from './wait.ts'

export interface Reason extends HealthReason {
  readonly code: NodeAlertCode
}

export interface HealthPorts {
  readonly state: NodeState
  readonly links: HeardLinks
  /** Null: the network has no control plane. */
  readonly authorityConnected: boolean | null
  /** Why the control plane refuses this node; null when it does not, or does not answer. */
  readonly authorityRefuses: string | null
  /** RG8: why the control plane can grant nothing, although it answers. */
  readonly frozen?: string | null
  readonly whyAuthorityDown?: string | undefined
  /** ID8: why this node is revoked, or null. A revoked master still votes: see `revokedMaster`. */
  readonly revoked: string | null
  /** MB43: why the member of this node has left, or null. */
  readonly departure?: string | null
  /** Why the chain has stalled, or null. */
  readonly chainAlert: string | null
  /** What the control plane has told of a split. Undefined: nothing. */
  readonly split: Split | null | undefined
  /** MJ1: whether a majority of the arbiter nodes is in reach, and if not, why; null: the authority keeps the registry. */
  readonly majority: { readonly up: boolean; readonly why: string; readonly isReplaced?: boolean } | null
  readonly now: Instant
  readonly wallNow: UnixMs
  readonly patienceMs: number
}

export function healthOf(said: readonly Reason[], isFollower = false): Health {
  const isWarning = ({ code }: Reason) => !isFault(code, isFollower)
  const reasons = said.filter((one) => !isWarning(one))
  return { healthy: reasons.length === 0, reasons, warnings: said.filter(isWarning) } as Health
}

/** SG10: the master of a validator is healthy exactly while the validator votes. Its other problems are then warnings. */
export function validatorHealth(said: readonly Reason[], voting: Voting): Health {
  const isVoting = votes(voting) && !said.some(({ code }) => code === 'stalled')
  return isVoting ? ({ healthy: true, reasons: [], warnings: said } as Health) : healthOf(said)
}

/** The problems that the current state shows. */
export function reasonsOf(ports: HealthPorts): readonly Reason[] {
  const { state, split, revoked, departure = null } = ports
  if (departure !== null) return [{ code: 'former-member', why: explainDeparture(departure) }]
  const own = ownReasons(ports)
  if (!split || revoked !== null) return own
  if (whyNoQuorum(state, ports.links) === null) {
    return split.state === 'continues' ? [{ code: 'split', why: describeSplit(split) }, ...own] : own
  }
  const cause: Reason =
    split.state === 'side-lost'
      ? { code: 'side-lost', why: `${describeLostSide(split)}: run baton status` }
      : { code: 'cut-off', why: describeSplit(split) }
  return [cause, ...own.filter(({ code }) => !hasTrait(code, 'sign-of-cut'))]
}

/** What the node sees without the control plane. */
function ownReasons(ports: HealthPorts): readonly Reason[] {
  const { state, majority, now, patienceMs, chainAlert } = ports
  const reasons: Reason[] = []
  const { election, guard, config, log } = state
  const { view } = election
  const self = config.election.node
  const say = (code: NodeAlertCode, why: string, cause?: Reason['cause']) =>
    reasons.push({ code, why, ...(cause && { cause }) })
  const noQuorum = whyNoQuorum(state, ports.links)
  // A revoked node has no links, and sees no block.
  if (chainAlert !== null && ports.revoked === null) say('chain-stands', chainAlert)
  const untold = ports.split === undefined ? '. Only the control plane can tell which, and it has not' : ''
  if (noQuorum !== null && ports.revoked === null) say('no-quorum', `${noQuorum}${untold}`)
  const wait = waitOf(state, now)
  if (majority?.up === false)
    say('no-majority', `${majority.why}: a failover has to wait`, majority.isReplaced ? 'key-replaced' : undefined)
  if (election.own === null) say('no-master', 'no master of this cluster is known yet')
  if (ports.revoked !== null) say('revoked', explainRevoked(ports.revoked))
  else if (ports.authorityConnected === false) {
    const { authorityRefuses } = ports
    const what =
      authorityRefuses === null
        ? 'the control plane is out of reach'
        : `the control plane refuses this node (${authorityRefuses})`
    const unless = authorityRefuses === null ? ', unless a linked node reaches it' : ''
    const waits = election.own === null ? 'without it no node can become master' : `a failover has to wait${unless}`
    const then = majority === null ? waits : 'the arbiter nodes of this cluster continue without it'
    const cause = authorityRefuses === null && ports.whyAuthorityDown ? ` (${ports.whyAuthorityDown})` : ''
    say('authority-down', `${what}: ${then}${cause}`, authorityRefuses === null ? undefined : 'refused')
  }
  const hasNoOwnLog = guard.last.index === 0 || says(log.resync, 'backup')
  if (log.resync !== null) say('resync', log.resync, hasNoOwnLog ? 'log-lost' : undefined)
  const waits = wait === null ? null : reasonOfWait(wait, config.election.cluster)
  if (waits !== null) reasons.push(waits)
  if (unheldFor(guard, now) >= patienceMs && waits?.code !== 'stalled') reasons.push(reasonOfStall(state, now))
  const isAsking = wait?.kind === 'token' || wait?.kind === 'grant'
  if (guard.role.kind === 'following' && !isAsking && (!guard.role.attached || isMasterUnheard(state, now))) {
    say('not-following', 'this node does not receive its master’s log')
  }
  if (election.role.kind === 'frozen') {
    const [known, other] = election.role.nodes
    const doubted = 'the grant of this node contradicts what the masters of its cluster have signed'
    say('token-conflict', known === other ? doubted : 'two nodes were granted the same token')
  }
  const barred = quarantineOf(state)
  if (barred !== null) say('quarantined', explainBar(barred))
  const order = view?.orders.find(({ node }) => node === self)
  if (order !== undefined && isLeading(state)) {
    say('order-waits', `this master must be replaced (${order.why}), and continues until another node can take over`)
  }
  if (guard.role.kind === 'leading' && guard.policy.syncReplicas > 0) {
    const standbys = guard.role.required.syncSet.filter((node) => node !== self)
    const why =
      standbys.length === 0 ? 'this master is alone in its sync set' : 'the standby of this master has wrong results'
    if (standbys.every((node) => holdsOnly(state, node, now)))
      say('no-standby', `${why}: no node can take over without data loss`)
  }
  const frozen = ports.frozen ?? view?.frozen ?? whyOutdated(ports)
  if (frozen !== null) say('cluster-frozen', frozen)
  const pause = view?.pause ?? null
  if (pause !== null && ports.wallNow < pause.until) say('paused', explainPause(pause, config.election.cluster))
  return reasons
}

/** A view follows its grant long before this. */
const VIEW_MS = 10_000

/** RG8: a control plane that has begun empty cannot know that the chain names later masters. */
function whyOutdated({ state: { election }, authorityConnected, majority, now }: HealthPorts): string | null {
  const { view, own, ownSince } = election
  if (view === null || own === null || !authorityConnected || majority !== null || now - ownSince < VIEW_MS) return null
  if (compareTokens(view, own.token) >= 0) return null
  return `the registry has forgotten epoch ${formatToken(own.token)}, so it needs baton restore freeze ${view.cluster}`
}

const CODE_OF_WAIT: Readonly<Record<Wait['kind'], NodeAlertCode>> = {
  token: 'restarted',
  master: 'restarted',
  grant: 'returning',
  logs: 'returning',
  copies: 'returning',
  answers: 'returning',
  blocks: 'returning',
  'every-node': 'needs-every-node',
  recovery: 'recovering',
}

function reasonOfWait(wait: Wait, cluster: ClusterId): Reason {
  const code = wait.kind === 'every-node' && holdsVote(wait) ? 'stalled' : CODE_OF_WAIT[wait.kind]
  return { code, why: waitLine(wait, code === 'restarted' ? 'this node' : 'this master', cluster) }
}

function reasonOfStall(state: NodeState, now: Instant): Reason {
  // SP1.
  if (state.log.keeping?.isTold === true && state.log.keeping.quorumSince === null) {
    const why =
      'this master hears neither its standby nor enough other masters, so it cannot vote. It keeps the standby, in case the network is split'
    return { code: 'stalled', why }
  }
  const nodes = lateNodes(state, now)
  const why = 'the sync set does not confirm new log entries, so this master cannot vote'
  if (nodes.length === 0) return { code: 'stalled', why }
  return { code: 'stalled', why: `${why}: it waits for ${nodes.join(', ')}`, nodes }
}

function explainPause({ by, why, until }: PauseView, cluster: ClusterId): string {
  const end = `until ${isoDate(until)}, or until baton resume ${cluster}`
  return `${by} has paused switches (${why}): no other node becomes master, not even if the master is lost, ${end}`
}

function explainDeparture(why: string): string {
  return `${why}. This node gets no more blocks, takes no transactions, and serves the chain as it was. Stop it when that is not needed any more`
}

function explainRevoked(why: string): string {
  const effect = 'No other node accepts its links, and it cannot become master'
  return `this node is revoked: ${why}. ${effect}. If this is a mistake, give it a new key (baton key rotate, baton node certify, baton key install)`
}

/** The recorded sync set, as far as this node knows it. */
export function syncSetOf(state: NodeState): readonly NodeId[] {
  const { role } = state.guard
  if (role.kind === 'leading' && !needsEveryNode(state)) return role.required.syncSet
  return state.election.view?.syncSet ?? []
}

/** Why this node may not be elected (RG9); null when it is not quarantined. */
export function quarantineOf({ election, config }: NodeState): QuarantineView | null {
  const { view } = election
  const { node } = config.election
  if (view === null || !view.bars.includes(node)) return null
  return view.quarantine.find((barred) => barred.node === node) ?? unnamed(node)
}

function explainBar({ cause, why, order, evicted, verified }: QuarantineView): string {
  const what = evicted ? 'evicted' : 'barred from election'
  const end = evicted
    ? 'an operator must clear it'
    : verified === null
      ? 'it is verifying itself'
      : `it has verified itself up to height ${verified}, an operator must clear it`
  return `${what} by order ${order} (${cause}: ${why}); ${end}`
}

/** A restored registry may have no reason for a bar. */
function unnamed(node: NodeId): QuarantineView {
  const why = 'the registry does not say why'
  return { node, order: 'unknown', cause: 'operator', why, at: 0 as never, evicted: false, verified: null }
}
