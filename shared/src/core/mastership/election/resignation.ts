/** The clean switch: seal, sign, hand over. */

import { formatToken, type Ms, type NodeId, sameToken } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { reject, setState, setTimer } from '../../../base/step.ts'
import { successor } from './candidates.ts'
import type { CurrentStep } from './current-step.ts'
import { become } from './current-step.ts'
import type { Input } from './inputs.ts'
import { endMastership } from './mastership.ts'

/**
 * SG4: a master whose engine cannot take part gains nothing by claiming its place back, so it waits this many `masterTtl` for an able successor.
 * One that has no grant by then cannot get one, and the cluster needs a master.
 */
const GIVE_WAY_TTLS = 5

export function onResign(step: CurrentStep, { to, leaving, why: reason = 'as requested' }: Input<'resign'>): void {
  const { role } = step.state
  if (role.kind === 'resigning') {
    setState(step, { role: { ...role, leaving: role.leaving || leaving } })
    return
  }
  if (role.kind !== 'master') {
    if (leaving) become(step, { kind: 'stopped' }, 'this node is shutting down')
    else reject(step, { code: 'NOT_MASTER', why: 'only the master can resign' })
    return
  }
  const { node: heir, why } = successor(step, to, leaving)
  if (heir !== null) {
    startResigning(step, heir, leaving, leaving ? 'this node is shutting down' : reason)
    return
  }
  if (!leaving) {
    reject(step, { code: 'NOT_ELECTABLE', why })
    return
  }
  // No node can take over, so this one may resume at its token when it is back (RG2).
  step.events.push({ kind: 'noSuccessor', why })
  endMastership(step, 'stopping', null)
  become(step, { kind: 'stopped' }, 'this node is shutting down without a successor')
}

export function startResigning(step: CurrentStep, to: NodeId, leaving: boolean, why: string): void {
  const { role } = step.state
  if (role.kind !== 'master') return
  const { token } = role
  become(
    step,
    { kind: 'resigning', token, to, reason: why, leaving, phase: 'sealing', resignation: null, since: step.now },
    `hands over to ${to}: ${why}`,
  )
  setTimer(step, 'handover', step.state.config.masterTtlMs)
  step.send.push({ kind: 'sealGuard', token })
}

/**
 * The guard releases nothing more under the token. Only now may the resignation be signed.
 *
 * With a resignation, the arbiter grants the next epoch without asking whether this master is alive (RG3), and the statement cannot be
 * taken back: the successor may present it at any time while the token is the recorded one. If this master still wrote entries, it would be
 * deposed in the middle of its work, with clients that wait for it. So it never acts under this token again, even if nobody takes over. It
 * then claims the next epoch itself, which also makes the statement worthless.
 */
export function onSealed(step: CurrentStep, { token }: Input<'sealed'>): void {
  const { role, config, log } = step.state
  if (role.kind !== 'resigning' || role.phase !== 'sealing' || !sameToken(role.token, token)) return
  const to = successor(step, role.to, role.leaving).node ?? successor(step, null, role.leaving).node
  if (to === null) {
    step.events.push({ kind: 'noSuccessor', why: `${role.to} is no longer reachable` })
    giveUp(step)
    return
  }
  setState(step, { role: { ...role, to, phase: 'signing' } })
  const { network, cluster, node } = config
  const why = role.reason.slice(0, LIMITS.whyCharacters)
  const unable = role.leaving || log.engineBehind === true ? ({ unable: true } as const) : {}
  step.send.push({ kind: 'signResignation', resignation: { network, cluster, ...token, node, to, why, ...unable } })
}

export function onResignationSigned(step: CurrentStep, { token, resignation }: Input<'resignationSigned'>): void {
  const { role } = step.state
  if (role.kind !== 'resigning' || role.phase !== 'signing' || !sameToken(role.token, token)) return
  setState(step, { role: { ...role, phase: 'handingOver', resignation } })
  sendHandover(step)
}

/** Repeated every tick until a higher grant is seen: the message may have been lost with its link. */
export function sendHandover(step: CurrentStep): void {
  const { role, peers } = step.state
  if (role.kind !== 'resigning' || role.resignation === null || !peers.get(role.to)?.linkUp) return
  const { to, token, resignation } = role
  step.send.push({ kind: 'peer', peer: to, message: { t: 'handover', token, resignation } })
}

export function onHandoverOverdue(step: CurrentStep): void {
  const { role, config, log } = step.state
  if (role.kind !== 'resigning') return
  const givesWay = log.engineBehind === true && !role.leaving && successor(step, role.to).node !== null
  const limitMs = config.masterTtlMs * (givesWay ? GIVE_WAY_TTLS : 1)
  const leftMs = role.since + limitMs - step.now
  if (leftMs > 0) {
    // Also because timers run on another clock, and may fire too early by this one.
    setTimer(step, 'handover', Math.min(leftMs, config.masterTtlMs) as Ms)
    return
  }
  step.events.push({ kind: 'noSuccessor', why: `${role.to} has not taken over within ${limitMs} ms` })
  giveUp(step)
}

/** The token is spent. This node acts again only under a new grant, which it claims as `own` (RG3). */
function giveUp(step: CurrentStep): void {
  const { role } = step.state
  if (role.kind !== 'resigning') return
  endMastership(step, role.leaving ? 'stopping' : 'resigned', null)
  become(step, role.leaving ? { kind: 'stopped' } : { kind: 'follower' }, 'no node took over')
}

/** The master has resigned in favor of this node. Its signed resignation is all the evidence that a claim needs. */
export function onHandover(step: CurrentStep, { from, token, to, resignation }: Input<'handover'>): void {
  const { own, config } = step.state
  if (own === null || own.node !== from || !sameToken(own.token, token)) {
    reject(step, { code: 'PEER_UNEXPECTED', why: `${from} resigns ${formatToken(token)}, which it does not hold` })
    return
  }
  if (to !== config.node) {
    reject(step, { code: 'PEER_UNEXPECTED', why: `a resignation in favor of ${to}` })
    return
  }
  if (step.state.handedOver === null) setState(step, { handedOver: { token, resignation } })
}
