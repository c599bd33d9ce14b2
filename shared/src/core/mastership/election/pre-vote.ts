/** EL3, the pre-vote: before a claim, a candidate asks its peers. A reachable peer that hears the master prevents the claim. */

import {
  compareTokens,
  formatToken,
  type Instant,
  type LogIndex,
  type Ms,
  type NodeId,
  sameToken,
  type Token,
} from '../../../base/ids.ts'
import { reject, setState, setTimer } from '../../../base/step.ts'
import { patienceMs } from '../../../formats/genesis/waits.ts'
import type { Inform, PreVote } from '../../../formats/peer-messages.ts'
import { barToCandidacy, comesBefore, hasWholeLog, ownCandidate, peerCandidate } from './candidates.ts'
import { sendClaim } from './claim.ts'
import { isMasterUnfit } from './comparison.ts'
import type { CurrentStep } from './current-step.ts'
import { become } from './current-step.ts'
import { heardSyncSetAt, hearsMaster } from './detection.ts'
import type { Input } from './inputs.ts'
import { NO_TOKEN, registry } from './known.ts'
import { isStalled } from './reporting.ts'
import type { ElectionState, Suspicion } from './types.ts'

/** Starts a round. Without a linked peer to ask, sends the claim at once. */
export function askPeers(step: CurrentStep, why: Suspicion): void {
  const { state, now } = step
  const master = state.own?.node
  const peers = [...state.peers].filter(([node, peer]) => peer.linkUp && node !== master).map(([node]) => node)
  if (peers.length === 0) {
    sendClaim(step, why, now)
    return
  }
  const { attempt } = state.counters
  setState(step, { counters: { ...state.counters, attempt: attempt + 1 } })
  const answers = new Map(peers.map((peer) => [peer, null]))
  become(step, { kind: 'preVoting', why, attempt, askedAt: now, answers }, `asks its peers (reason: ${why.kind})`)
  setTimer(step, 'preVote', state.config.heartbeatMs)
  const message = {
    t: 'preVote',
    token: state.own?.token ?? NO_TOKEN,
    attempt,
    durableIndex: state.log.durableIndex,
    lost: why.kind === 'lost',
  } as const
  for (const peer of peers) step.send.push({ kind: 'peer', peer, message })
}

export function onPreVoteAnswer(step: CurrentStep, { from, message }: Input<'preVoteAnswer'>): void {
  const { role, own } = step.state
  const current = role.kind === 'preVoting' && message.attempt === role.attempt && role.answers.has(from)
  if (!current || !sameToken(message.token, own?.token ?? NO_TOKEN)) return
  if (!message.granted) step.events.push({ kind: 'preVoteRefused', by: from, why: message.why })
  const answers = new Map(role.answers).set(from, message.granted)
  setState(step, { role: { ...role, answers } })
  if ([...answers.values()].every((granted) => granted === true)) sendClaim(step, role.why, step.now)
}

/** The round is over. Peers that did not answer count as unreachable. If one refused, a new round starts. */
export function onRoundOver(step: CurrentStep): void {
  const { role, config } = step.state
  if (role.kind !== 'preVoting') return
  const leftMs = role.askedAt + config.heartbeatMs - step.now
  if (leftMs > 0) {
    // Timers run on another clock, and may fire too early by this one.
    setTimer(step, 'preVote', leftMs as Ms)
    return
  }
  if ([...role.answers.values()].includes(false)) {
    askPeers(step, role.why)
    return
  }
  sendClaim(step, role.why, step.now)
}

export function onPreVote(step: CurrentStep, { from, message }: Input<'preVote'>): void {
  const { state, now } = step
  const own = state.own?.token ?? NO_TOKEN
  if (compareTokens(message.token, own) > 0) {
    // EL5: this node answers only under a token that is on its disk. The grant is on its way, and the candidate waits for one heartbeat
    // only.
    reject(step, {
      code: 'PEER_UNEXPECTED',
      why: `${from} asks under ${formatToken(message.token)}, which is not known here`,
    })
    return
  }
  const why = objection(state, now, from, message)
  answer(step, from, message.token, message.attempt, why)
  if (compareTokens(message.token, own) < 0) inform(step, from)
  else if (why !== null && hearsMaster(state, now)) {
    const { token, attempt } = message
    setState(step, { declined: new Map(state.declined).set(from, { token, attempt }) })
  }
}

/**
 * Turns a "no" into a "yes" as soon as this node no longer hears the master. When a master is killed, its links to both nodes close within
 * milliseconds of each other. So the candidate that asked first need not wait a heartbeat to ask again.
 */
export function withdrawObjections(step: CurrentStep): void {
  const { state, now } = step
  if (state.declined.size === 0 || state.role.kind === 'master' || hearsMaster(state, now)) return
  setState(step, { declined: new Map() })
  for (const [peer, { token, attempt }] of state.declined) {
    const { durableIndex } = peerCandidate(state, peer)
    const why = objection(state, now, peer, { token, durableIndex, lost: false })
    if (why === null && state.peers.get(peer)?.linkUp) answer(step, peer, token, attempt, why)
  }
}

function answer(step: CurrentStep, peer: NodeId, token: Token, attempt: number, why: string | null): void {
  const message = { t: 'preVoteAnswer', token, attempt, granted: why === null, why: why ?? '' } as const
  step.send.push({ kind: 'peer', peer, message })
}

/** Why the candidate should not claim; null if it may. */
function objection(
  state: ElectionState,
  now: Instant,
  asker: NodeId,
  { token, durableIndex, lost }: Pick<PreVote, 'token' | 'durableIndex' | 'lost'>,
): string | null {
  const own = state.own?.token ?? NO_TOKEN
  const order = compareTokens(token, own)
  if (state.role.kind === 'frozen') return 'TOKEN_CONFLICT: the cluster is frozen'
  if (order < 0) return `LOWER_TOKEN: ${formatToken(own)} is known here`
  if (state.revoked.has(asker)) return `CERTIFICATE_REVOKED: the key of ${asker} is revoked (ID8)`
  if (state.role.kind === 'master') return isStalled(state, now) ? null : 'this node is the master'
  if (state.role.kind === 'resigning') return null
  // SP2: the arbiter decides whether the candidate is better than a master that cannot do its job.
  if (hearsMaster(state, now) && (lost || !isMasterUnfit(state))) return 'this node hears the master'
  if (lost && registry(state)?.syncSet.includes(state.config.node) && barToCandidacy(state, 'silence') === null) {
    return `${state.config.node} is in the sync set`
  }
  const heard = heardSyncSetAt(state)
  if (lost && heard !== null && now - heard < state.config.recoverAfterMs)
    return 'this node hears a node of the sync set (RG6)'
  if (ranksBefore(state, now, asker, durableIndex, lost ? 'lost' : 'silence'))
    return `${state.config.node} is the better candidate (EL4)`
  return null
}

/**
 * EL4: whether this node is the better candidate. It says so for `patience` only: if its own claims fail, it must not hold up the next
 * candidate.
 */
function ranksBefore(
  state: ElectionState,
  now: Instant,
  asker: NodeId,
  durableIndex: LogIndex,
  why: Suspicion['kind'],
): boolean {
  const { suspectedSince, config, role } = state
  // Outside the sync set, a node objects only while it runs for election itself, since each node finds the sync set lost at a different time.
  if (why === 'lost' && !('why' in role && role.why.kind === 'lost')) return false
  // RG6: a node with a complete log comes first, in the sync set or not.
  if (!hasWholeLog(state) && state.peers.get(asker)?.heartbeat?.electable === true) return false
  if (suspectedSince === null || now - suspectedSince > patienceMs(config)) return false
  if (!state.authority.linkUp || barToCandidacy(state, why) !== null) return false
  return comesBefore(state, ownCandidate(state), peerCandidate(state, asker, durableIndex))
}

/** NW1: the answer to a lower token is the higher grant. */
export function inform(step: CurrentStep, peer: NodeId): void {
  const { grant } = step.state
  if (grant === null) return
  const message: Inform = { t: 'inform', credentials: [grant.mastership.credential] }
  step.send.push({ kind: 'peer', peer, message })
}
