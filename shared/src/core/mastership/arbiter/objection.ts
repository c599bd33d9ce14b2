/**
 * Rejects messages that a correct arbiter node never sends (MJ1). Arbiter nodes are trusted to fail only by stopping, but a faulty one must not be
 * able to stop the process of another, now or at its next start.
 */
import { compareTokens } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import type { Rejection } from '../../../base/step.ts'
import { brokenRegistry } from '../registry/invariants/invariants.ts'
import { type Ballot, highestBallot, isAbove } from './ballot.ts'
import type { ArbiterMessage } from './messages.ts'
import type { Accepted, ArbiterConfig, ArbiterState, RegisterValue } from './types.ts'

/** Why the message is rejected; null when it is accepted. */
export function objectionTo(state: ArbiterState, message: ArbiterMessage): Rejection | null {
  return objectionToBallots(state, message) ?? objectionToValues(state, message)
}

/**
 * Why `later` cannot follow the decided value `known`; null when it can. Every value that is accepted under a higher ballot is based on the decided
 * one (SPEC.md, "Why decisions never conflict").
 */
export function contradiction(known: RegisterValue, later: RegisterValue): Rejection | null {
  const [was, is] = [known.registry, later.registry]
  if (was.status !== 'founded') return null
  if (is.status !== 'founded') return unexpected('the cluster was founded, but a later value says that it was not')
  const order = compareTokens(is.lastGrant, was.lastGrant)
  if (order < 0) return { code: 'LOWER_TOKEN', why: 'a later value has a lower token' }
  if (is.version < was.version) return unexpected('a later value has an older version')
  if (order === 0 && is.lastGrant.node !== was.lastGrant.node)
    return unexpected('a later value names another master for the same token')
  return null
}

/**
 * Rejects ballots that are too high. No proposal could follow the highest possible ballot, and a correct node only ever adds one to the highest
 * ballot that it has seen. A starting node with an empty disk has seen none yet, so it accepts any ballot but the very highest.
 */
function objectionToBallots({ votingStatus, seat, counter }: ArbiterState, message: ArbiterMessage): Rejection | null {
  const named = highestBallot(ballotsIn(message))
  if (named === null) return null
  const hasSeenNone = votingStatus.kind === 'asking' && seat.promised === null
  const limit = hasSeenNone ? LIMITS.raisedNumber : Math.min(LIMITS.raisedNumber, counter + LIMITS.ballotLead)
  return named.counter <= limit
    ? null
    : unexpected(`the ballot ${named.counter} is too far above ${counter}, the highest seen`)
}

function ballotsIn(message: ArbiterMessage): readonly (Ballot | null)[] {
  switch (message.m) {
    case 'prepare':
    case 'accept':
    case 'accepted':
      return [message.ballot]
    case 'promise':
      return [message.ballot, message.accepted?.ballot ?? null]
    case 'refused':
      return [message.ballot, message.promised]
    case 'decided':
      return [message.decided.ballot]
    case 'memory':
      return [message.promised, message.accepted?.ballot ?? null]
    default:
      return []
  }
}

function objectionToValues({ config, decided }: ArbiterState, message: ArbiterMessage): Rejection | null {
  if (message.m === 'promise' && message.accepted !== null && !isAbove(message.ballot, message.accepted.ballot)) {
    return unexpected('a promise for a ballot that is not above the accepted one')
  }
  if (message.m === 'memory' && message.accepted !== null && isAbove(message.accepted.ballot, message.promised)) {
    return unexpected('the accepted ballot is above the promised one')
  }
  const named = acceptedIn(message)
  if (named === null) return null
  const { registry, proof } = named.value
  if (message.m === 'decided' && registry.status === 'founded' && proof === null) {
    return unexpected('a decided grant has no proof')
  }
  const broken = brokenValue(config, named.value)
  if (broken !== null) return unexpected(broken)
  // An answer to a starting node may show that a supposed decision was none (`memory.ts`).
  if (decided === null || message.m === 'memory' || !isAbove(named.ballot, decided.ballot)) return null
  return contradiction(decided.value, named.value)
}

function acceptedIn(message: ArbiterMessage): Accepted | null {
  switch (message.m) {
    case 'promise':
    case 'memory':
      return message.accepted
    case 'accept':
      return { ballot: message.ballot, value: message.value }
    case 'decided':
      return message.decided
    default:
      return null
  }
}

function brokenValue({ network, cluster, founder }: ArbiterConfig, { registry }: RegisterValue): string | null {
  if (registry.network !== network || registry.cluster !== cluster || registry.founder !== founder) {
    return 'the registry is of another cluster'
  }
  const epoch = registry.status === 'founded' ? registry.epoch : 0
  if (Math.max(registry.version, registry.generation, epoch) > LIMITS.raisedNumber)
    return 'a version, generation or epoch is too high'
  return brokenRegistry(registry)[0] ?? null
}

function unexpected(why: string): Rejection {
  return { code: 'PEER_UNEXPECTED', why }
}
