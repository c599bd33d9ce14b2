/** EL5, RG8: handles the grants of this node's cluster. */
import { compareTokens, formatToken, type Token } from '../../ids.ts'
import type { OwnToken } from '../../ports/node-store.ts'
import { NO_TOKEN, nextToken } from './known.ts'
import type { Turn } from './turn.ts'
import type { Input, KnownGrant, StepDownReason } from './types.ts'

export function onGrantSeen(turn: Turn, input: Input<'grantSeen'>): void {
  const { kind: _, doubt = null, ...grant } = input
  const { config, own, role } = turn.state
  const { mastership } = grant
  const seen: OwnToken = { token: tokenOf(grant), node: mastership.node }
  if (mastership.cluster !== config.cluster) {
    turn.reject('PEER_UNEXPECTED', `a grant of cluster ${mastership.cluster}`)
    return
  }
  if (role.kind === 'frozen') {
    turn.reject('TOKEN_CONFLICT', 'the cluster is frozen')
    return
  }
  const order = own === null ? 1 : compareTokens(seen.token, own.token)
  if (order < 0) {
    turn.reject('LOWER_TOKEN', `grant ${formatToken(seen.token)}, known ${formatToken(own!.token)}`)
    return
  }
  if (order === 0 && own!.node !== seen.node) {
    freeze(turn, own!, grant)
    return
  }
  const ours = isOurs(turn, grant)
  if (order > 0) adopt(turn, seen, grant)
  else if (turn.state.grant === null) turn.set({ grant })
  if (ours && doubt !== null) distrust(turn, seen, grant, doubt)
  else if (ours && (mastership.recovering || turn.state.log.complete)) becomeMaster(turn, grant)
  // EL6: without a complete log, a clean grant does not make this node master, since others would rely on records that it lacks. It claims
  // again with the right evidence.
  else if (ours || order > 0) follow(turn, seen)
}

export function tokenOf({ mastership }: KnownGrant): Token {
  return { generation: mastership.generation, epoch: mastership.epoch }
}

/** EL5: the write is durable before anything that this step or a later one sends. */
function adopt(turn: Turn, own: OwnToken, grant: KnownGrant): void {
  turn.write({ kind: 'ownToken', own })
  turn.event({ kind: 'tokenSeen', own })
  turn.set({
    own,
    ownSince: turn.now,
    grant,
    unelectable: null,
    declined: new Map(),
    handedOver: null,
    suspectedSince: null,
    challenges: [],
  })
}

/**
 * EL5: true if the grant repeats, for the first time, the nonce of this process's claim or a challenge that the founder answered. Any other
 * copy only informs.
 */
function isOurs(turn: Turn, grant: KnownGrant): boolean {
  const { asked, challenges, config, role } = turn.state
  if (role.kind === 'stopped' || grant.mastership.node !== config.node) return false
  if (compareTokens(tokenOf(grant), nextToken(NO_TOKEN)) === 0 && challenges.includes(grant.nonce)) return true
  return asked !== null && grant.nonce === asked.nonce && compareTokens(tokenOf(grant), asked.token) === 0
}

function becomeMaster(turn: Turn, grant: KnownGrant): void {
  const token = tokenOf(grant)
  // If this node is master already, its work under the lower token ends first.
  leaveOffice(turn, 'higherToken', { token, node: grant.mastership.node })
  turn.set({ asked: null, unsureSince: null })
  turn.become({ kind: 'master', token, since: turn.now }, `granted ${formatToken(token)}`)
  turn.send({ kind: 'becomeMaster', grant })
}

function follow(turn: Turn, successor: OwnToken): void {
  const { role, asked } = turn.state
  if (asked !== null && compareTokens(successor.token, asked.token) >= 0) turn.set({ asked: null })
  if (role.kind === 'stopped') return
  leaveOffice(turn, role.kind === 'resigning' ? 'handedOver' : 'higherToken', successor)
  const why = `${successor.node} is master at ${formatToken(successor.token)}`
  if (role.kind === 'resigning' && role.leaving) turn.become({ kind: 'stopped' }, why)
  else if (role.kind !== 'follower') turn.become({ kind: 'follower' }, why)
}

/** Ends this node's mastership, if it has one. */
export function leaveOffice(turn: Turn, reason: StepDownReason, successor: OwnToken | null): void {
  const { role } = turn.state
  if (role.kind !== 'master' && role.kind !== 'resigning') return
  turn.send({ kind: 'stepDown', token: role.token, reason, successor })
  turn.set({ unsureSince: null })
}

/**
 * ID4: the arbiter has granted a clean mastership without the right to. This node does not become master, and with the token on disk it
 * does not answer under a lower one either. It does not enter recovery, because the same arbiter would record the end of that.
 */
function distrust(turn: Turn, { token, node }: OwnToken, grant: KnownGrant, why: string): void {
  leaveOffice(turn, 'higherToken', null)
  turn.event({ kind: 'grantDoubted', code: 'STATEMENT_INVALID', grant, why })
  turn.set({ asked: null, suspectedSince: null })
  turn.become({ kind: 'frozen', token, nodes: [node, node] }, why)
  turn.reject('STATEMENT_INVALID', why)
}

/** RG8: two grants with one token prove fraud by the arbiter (ID4). The node stops, keeps both, and waits for an operator. */
function freeze(turn: Turn, known: OwnToken, other: KnownGrant): void {
  leaveOffice(turn, 'tokenConflict', null)
  turn.event({ kind: 'tokenConflict', code: 'TOKEN_CONFLICT', known, knownGrant: turn.state.grant, other })
  const why = `${formatToken(known.token)} names ${known.node} and ${other.mastership.node}`
  turn.set({ asked: null, suspectedSince: null })
  turn.become({ kind: 'frozen', token: known.token, nodes: [known.node, other.mastership.node] }, why)
  turn.reject('TOKEN_CONFLICT', why)
}
