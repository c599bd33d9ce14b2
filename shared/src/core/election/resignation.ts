/** The clean switch and the resignation of a stalled master (EL2): seal, sign, hand over. */
import { formatToken, type Ms, type NodeId, sameToken } from '../../ids.ts'
import { LIMITS } from '../../limits.ts'
import { successor } from './candidates.ts'
import { leaveOffice } from './mastership.ts'
import type { Turn } from './turn.ts'
import type { Input } from './types.ts'

export function onResign(turn: Turn, { to, leaving, why: reason = 'as requested' }: Input<'resign'>): void {
  const { role } = turn.state
  if (role.kind === 'resigning') {
    turn.set({ role: { ...role, leaving: role.leaving || leaving } })
    return
  }
  if (role.kind !== 'master') {
    if (leaving) turn.become({ kind: 'stopped' }, 'this node is shutting down')
    else turn.reject('NOT_MASTER', 'only the master can resign')
    return
  }
  const heir = successor(turn.state, turn.now, to)
  if (heir !== null) {
    startResigning(turn, heir, leaving, leaving ? 'this node is shutting down' : reason)
    return
  }
  const why = to === null ? 'no node of the sync set can take over' : `${to} cannot take over`
  if (!leaving) {
    turn.reject('NOT_ELECTABLE', why)
    return
  }
  // No node can take over, so this one may resume at its token when it is back (RG2).
  turn.event({ kind: 'noSuccessor', why })
  leaveOffice(turn, 'stopping', null)
  turn.become({ kind: 'stopped' }, 'this node is shutting down without a successor')
}

export function startResigning(turn: Turn, to: NodeId, leaving: boolean, why: string): void {
  const { role } = turn.state
  if (role.kind !== 'master') return
  const { token } = role
  turn.become(
    { kind: 'resigning', token, to, reason: why, leaving, phase: 'sealing', resignation: null, since: turn.now },
    `hands over to ${to}: ${why}`,
  )
  turn.timer('handover', turn.state.config.masterTtlMs)
  turn.send({ kind: 'sealGuard', token })
}

/** The guard releases nothing more under the token. Only now may the resignation be signed. */
export function onSealed(turn: Turn, { token }: Input<'sealed'>): void {
  const { role, config } = turn.state
  if (role.kind !== 'resigning' || role.phase !== 'sealing' || !sameToken(role.token, token)) return
  const to = successor(turn.state, turn.now, role.to) ?? successor(turn.state, turn.now, null)
  if (to === null) {
    turn.event({ kind: 'noSuccessor', why: `${role.to} is no longer reachable` })
    giveUp(turn)
    return
  }
  turn.set({ role: { ...role, to, phase: 'signing' } })
  const { network, cluster, node } = config
  const why = role.reason.slice(0, LIMITS.whyCharacters)
  turn.send({ kind: 'signResignation', resignation: { network, cluster, ...token, node, to, why } })
}

export function onResignationSigned(turn: Turn, { token, resignation }: Input<'resignationSigned'>): void {
  const { role } = turn.state
  if (role.kind !== 'resigning' || role.phase !== 'signing' || !sameToken(role.token, token)) return
  turn.set({ role: { ...role, phase: 'handingOver', resignation } })
  sendHandover(turn)
}

/** Repeated every tick until a higher grant is seen: the message may have been lost with its link. */
export function sendHandover(turn: Turn): void {
  const { role, peers } = turn.state
  if (role.kind !== 'resigning' || role.resignation === null || !peers.get(role.to)?.linkUp) return
  const { to, token, resignation } = role
  turn.send({ kind: 'peer', peer: to, message: { t: 'handover', token, resignation } })
}

export function onHandoverOverdue(turn: Turn): void {
  const { role, config } = turn.state
  if (role.kind !== 'resigning') return
  const leftMs = role.since + config.masterTtlMs - turn.now
  if (leftMs > 0) {
    // Timers run on another clock, and may fire too early by this one.
    turn.timer('handover', leftMs as Ms)
    return
  }
  turn.event({ kind: 'noSuccessor', why: `${role.to} has not taken over within ${config.masterTtlMs} ms` })
  giveUp(turn)
}

/** The token is spent. This node acts again only under a new grant, which it claims as `own` (RG3). */
function giveUp(turn: Turn): void {
  const { role } = turn.state
  if (role.kind !== 'resigning') return
  leaveOffice(turn, role.leaving ? 'stopping' : 'resigned', null)
  turn.become(role.leaving ? { kind: 'stopped' } : { kind: 'follower' }, 'no node took over')
}

/** The master has resigned in favor of this node. Its signed resignation is all the evidence that a claim needs. */
export function onHandover(turn: Turn, { from, token, to, resignation }: Input<'handover'>): void {
  const { own, config } = turn.state
  if (own === null || own.node !== from || !sameToken(own.token, token)) {
    turn.reject('PEER_UNEXPECTED', `${from} resigns ${formatToken(token)}, which it does not hold`)
    return
  }
  if (to !== config.node) {
    turn.reject('PEER_UNEXPECTED', `a resignation in favor of ${to}`)
    return
  }
  if (turn.state.handedOver === null) turn.set({ handedOver: { token, resignation } })
}
