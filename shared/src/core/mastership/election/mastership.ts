/** EL5, RG8: handles the grants of this node's cluster. */

import { compareTokens, formatToken, type Token } from '../../../base/ids.ts'
import { reject, setState } from '../../../base/step.ts'
import type { OwnToken } from '../store.ts'
import type { CurrentStep } from './current-step.ts'
import { become } from './current-step.ts'
import type { Input } from './inputs.ts'
import { isAsked, isPromisedAway, NO_TOKEN, nextToken } from './known.ts'
import type { StepDownReason } from './outputs.ts'
import type { KnownGrant } from './types.ts'

export function onGrantSeen(step: CurrentStep, input: Input<'grantSeen'>): void {
  const { kind: _, doubt = null, ...grant } = input
  const { config, own, role } = step.state
  const { mastership } = grant
  const seen: OwnToken = { token: tokenOf(grant), node: mastership.node }
  if (mastership.cluster !== config.cluster) {
    reject(step, { code: 'PEER_UNEXPECTED', why: `a grant of cluster ${mastership.cluster}` })
    return
  }
  if (role.kind === 'frozen') {
    reject(step, { code: 'TOKEN_CONFLICT', why: 'the cluster is frozen' })
    return
  }
  const order = own === null ? 1 : compareTokens(seen.token, own.token)
  if (order < 0) {
    reject(step, { code: 'LOWER_TOKEN', why: `grant ${formatToken(seen.token)}, known ${formatToken(own!.token)}` })
    return
  }
  if (order === 0 && own!.node !== seen.node) {
    freeze(step, own!, grant)
    return
  }
  const ours = isOurs(step, grant)
  if (order > 0) adopt(step, seen, grant)
  else if (step.state.grant === null) setState(step, { grant })
  if (ours && doubt !== null) distrust(step, seen, grant, doubt)
  else if (ours && (mastership.recovering || step.state.log.complete)) becomeMaster(step, grant)
  // EL6: without a complete log, a clean grant does not make this node master, since others would rely on entries that it lacks. It claims
  // again with the right evidence.
  else if (ours || order > 0) follow(step, seen)
}

function tokenOf({ mastership }: KnownGrant): Token {
  return { generation: mastership.generation, epoch: mastership.epoch }
}

/**
 * EL5: the write is durable before anything that this step or a later one sends.
 *
 * A grant is followed whichever node it names, also one whose key this node knows to be revoked (ID8). A node may hear of a revocation
 * before the arbiter does, so an honest grant can cross it, and each way of refusing that grant would do harm. If some nodes stayed at the
 * old token, no master could complete anything, because the registry has moved on. If they refused the entries of the new master, no
 * standby would become electable, and the revoked node would stay master because it was refused. If they refused its votes, they could
 * never join two clusters that have locked a block with such a vote (NW3). The order that follows every revocation ends this mastership
 * instead (RG9).
 */
function adopt(step: CurrentStep, own: OwnToken, grant: KnownGrant): void {
  step.write.push({ kind: 'ownToken', own })
  step.events.push({ kind: 'tokenSeen', own })
  setState(step, {
    own,
    ownSince: step.now,
    grant,
    unelectable: null,
    declined: new Map(),
    handedOver: null,
    suspectedSince: null,
    challenges: [],
  })
}

/**
 * EL5: true if the grant repeats, for the first time, the nonce of this process's claim or a challenge that this process answered as
 * founder.
 *
 * That a grant names this node is not enough. Grants are public, and peers pass them on, so one may have been made for an earlier process
 * of this node, which has led and voted under it. If the disk is an old copy, it shows nothing of that, and this process would vote a
 * second time under the same token. A nonce that only this process has drawn proves that no other process can have used the grant. Any
 * other copy only informs, and the node claims the next epoch.
 */
function isOurs({ state }: CurrentStep, grant: KnownGrant): boolean {
  const { asked, challenges, earlierChallenges, config, role } = state
  if (role.kind === 'stopped' || grant.mastership.node !== config.node) return false
  if (isPromisedAway(state, grant.mastership)) return false
  if (compareTokens(tokenOf(grant), nextToken(NO_TOKEN)) === 0) {
    return challenges.includes(grant.nonce) && !earlierChallenges.includes(grant.nonce)
  }
  return asked !== null && isAsked(state, grant.nonce) && compareTokens(tokenOf(grant), asked.token) === 0
}

function becomeMaster(step: CurrentStep, grant: KnownGrant): void {
  const token = tokenOf(grant)
  // If this node is master already, its work under the lower token ends first.
  endMastership(step, 'higherToken', { token, node: grant.mastership.node })
  // What the guard lacked under the lower token is no reason to claim again.
  const { resumed: _, lacks: __, ...log } = step.state.log
  setState(step, { asked: null, unsureSince: null, log })
  become(step, { kind: 'master', token, since: step.now }, `granted ${formatToken(token)}`)
  step.send.push({ kind: 'becomeMaster', grant })
}

function follow(step: CurrentStep, successor: OwnToken): void {
  const { role, asked } = step.state
  if (asked !== null && compareTokens(successor.token, asked.token) >= 0) setState(step, { asked: null })
  if (role.kind === 'stopped') return
  endMastership(step, role.kind === 'resigning' ? 'handedOver' : 'higherToken', successor)
  const why = `${successor.node} is master at ${formatToken(successor.token)}`
  if (role.kind === 'resigning' && role.leaving) become(step, { kind: 'stopped' }, why)
  else if (role.kind !== 'follower') become(step, { kind: 'follower' }, why)
}

/** Ends this node's mastership, if it has one. */
export function endMastership(step: CurrentStep, reason: StepDownReason, successor: OwnToken | null): void {
  const { role } = step.state
  if (role.kind !== 'master' && role.kind !== 'resigning') return
  step.send.push({ kind: 'stepDown', token: role.token, reason, successor })
  setState(step, { unsureSince: null })
}

/**
 * ID4: the arbiter has granted a clean mastership without the right to. This node does not become master, and with the token on disk it
 * does not answer under a lower one either. It does not enter recovery, because the same arbiter would record the end of that.
 */
function distrust(step: CurrentStep, { token, node }: OwnToken, grant: KnownGrant, why: string): void {
  endMastership(step, 'higherToken', null)
  step.events.push({ kind: 'grantDoubted', code: 'STATEMENT_INVALID', grant, why })
  setState(step, { asked: null, suspectedSince: null })
  become(step, { kind: 'frozen', token, nodes: [node, node] }, why)
  reject(step, { code: 'STATEMENT_INVALID', why })
}

/** RG8: two grants with one token prove fraud by the arbiter (ID4). The node stops, keeps both, and waits for an operator. */
function freeze(step: CurrentStep, known: OwnToken, other: KnownGrant): void {
  endMastership(step, 'tokenConflict', null)
  step.events.push({ kind: 'tokenConflict', code: 'TOKEN_CONFLICT', known, knownGrant: step.state.grant, other })
  const why = `${formatToken(known.token)} names ${known.node} and ${other.mastership.node}`
  setState(step, { asked: null, suspectedSince: null })
  become(step, { kind: 'frozen', token: known.token, nodes: [known.node, other.mastership.node] }, why)
  reject(step, { code: 'TOKEN_CONFLICT', why })
}
