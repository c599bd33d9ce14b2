/** RG2: the phases of a returning master. While it lacks a log, the election asks for a recovery (`election/renewal.ts`). */

import { type ClusterId, compareTokens, type Instant, type NodeId, type Token } from '../../../base/ids.ts'
import { patienceMs } from '../../../formats/genesis/waits.ts'
import type { Proposal, Vote } from '../../../formats/votes/messages.ts'
import { awaited } from '../../mastership/guard/returning.ts'
import type { CurrentStep } from '../current-step.ts'
import { startCatchUp } from '../log/fetch-blocks.ts'
import { runGuard } from '../log/run-guard.ts'
import { askForActs, hasAnswers, hearActs, noWitnesses } from '../peers/act-questions.ts'
import { awaitsCopy, unheardPromises } from '../peers/later-copies.ts'
import { highestPeerHeight } from '../peers/peer-heights.ts'
import { isLogged, mustRecover, provesStale } from '../recovery/binding-acts.ts'
import { hasWitnesses } from '../recovery/ending.ts'
import { logReach } from '../recovery/reach.ts'
import { decidedElsewhere } from '../results/results.ts'
import { type NodeState, tipHeight } from '../state.ts'
import { hasLeft, isQuorumWith, otherVotersBut } from '../voters.ts'
import type { Restart, RestartInput, Verdict } from './types.ts'

type Phase<Name extends Restart['kind']> = Extract<Restart, { readonly kind: Name }>
type Input<Name extends RestartInput['kind']> = Extract<RestartInput, { readonly kind: Name }>
type Returning = Phase<'reading' | 'checking' | 'executing'>

/** A `return-waits` event is raised this often. */
const TELL_MS = 3_000

export function beginReading(step: CurrentStep, _: Restart, { required }: Input<'return'>): Restart {
  runGuard(step, { kind: 'return', required })
  return { kind: 'reading', toldAt: step.context.now }
}

/** The logs that this master must read, or else recover. */
export function lackedLogs({ restart: { phase }, guard }: NodeState): readonly NodeId[] {
  return phase.kind === 'reading' ? awaited(guard) : []
}

/** No time ends this phase: a log that is not read may have a vote that this disk has lost. A master that lacks one asks for a recovery. */
export function readLogs(step: CurrentStep, phase: Phase<'reading'>): Restart | Verdict {
  if (awaited(step.state.guard).length > 0 || !isSettled(step.state)) return waits(step, phase)
  const reach = logReach(step.state)
  return { kind: 'checking', reach, witnesses: noWitnesses(step.context.now), toldAt: phase.toldAt }
}

export function hearWitness({ state }: CurrentStep, phase: Phase<'checking'>, input: Input<'acts'>): Restart {
  return { ...phase, witnesses: hearActs(state, phase.witnesses, input) }
}

/** No guarantee rests on this phase. It catches most cases in which every disk of the sync set is old. */
export function checkActs(step: CurrentStep, phase: Phase<'checking'>): Restart | Verdict {
  const witnesses = askForActs(step, phase.witnesses)
  const { state } = step
  const { now } = step.context
  const isAnswered = hasLeft(state) || hasAnswers(state, now, witnesses)
  const isLate = now - witnesses.since >= patienceMs(state.config.election)
  const hasHeardAll = isAnswered && !awaitsArbiter(state, now)
  if (!isSettled(state) || !(hasHeardAll || isLate)) return waits(step, { ...phase, witnesses })
  const missing = missingAct(state, witnesses.seen)
  if (missing !== undefined) {
    const what = `${'type' in missing ? missing.type : 'proposal'} at height ${missing.height}, round ${missing.round}`
    return { kind: 'giveUp', why: `its log lacks a ${what}, which another cluster has seen` }
  }
  const { answered } = witnesses
  const isWitnessed = isQuorumWith(state, witnesses.sure)
  const { reach, toldAt } = phase
  if (isAnswered) return { kind: 'executing', reach, height: decidedElsewhere(state), answered, isWitnessed, toldAt }
  // MB24: the voters that do not answer may have left. Only the blocks show that.
  startCatchUp(step, highestPeerHeight(state))
  return waits(step, { ...phase, witnesses })
}

/**
 * The arbiter knows how long this log has been. So a master that resumes by its disk first gives it time to answer the claim. If no other member holds
 * what this log may lack, it also gives the arbiter time to link.
 */
function awaitsArbiter(state: NodeState, now: Instant): boolean {
  const { guard, election, config } = state
  if (guard.role.kind !== 'returning' || !guard.role.required.everyNode) return false
  if (election.authority.linkUp && election.view !== null) return election.view.frozen === null
  const isOnlyWitness = config.keepsRecords === true || !hasWitnesses(state)
  return isOnlyWitness && now - guard.role.since < patienceMs(config.election)
}

/** Such a master may lead only by a grant. It keeps its log while it waits for that, and steps down if it leads already. */
export function resumesFromStaleDisk({ guard: { role }, election }: NodeState): boolean {
  return (
    election.hasStaleDisk && election.role.kind === 'master' && 'required' in role && role.required.everyNode === true
  )
}

export function executeBlocks(step: CurrentStep, phase: Phase<'executing'>): Restart | Verdict {
  const tip = tipHeight(step.state)
  startCatchUp(step, phase.height)
  // The last block must be on disk before it can be written into the log.
  const isStored = tip === 0 || step.context.chain.block(tip) !== null
  const lacksNone = !awaitsCopy(step.state, step.context.now) && unheardPromises(step.state).length === 0
  const isDone =
    (tip >= phase.height && lacksNone && !awaitsLongerLog(step.state, step.context.now)) || hasLeft(step.state)
  if (!isDone || !isStored || !isSettled(step.state) || resumesFromStaleDisk(step.state)) return waits(step, phase)
  const stale = mustRecover(step.state) ? null : whyStale(step.state, phase.reach)
  if (stale !== null) return { kind: 'giveUp', why: stale }
  if (hasLeft(step.state) || isQuorumWith(step.state, phase.answered)) return { kind: 'lead' }
  // MB24: these blocks have changed the voters.
  return { kind: 'checking', reach: phase.reach, witnesses: noWitnesses(step.context.now), toldAt: phase.toldAt }
}

function whyStale(state: NodeState, reach: number): string | null {
  const { role, last } = state.guard
  if (role.kind === 'returning' && role.overtakenBy !== undefined && role.overtakenBy.base > last.index)
    return `the log of ${role.overtakenBy.node} begins after the logs of its sync set end`
  if (!provesStale(state, reach)) return null
  return `the logs of its sync set end at block ${reach}, but a copy has block ${tipHeight(state)}`
}

/**
 * Whether a linked node may have a longer log, which this master would cut unread. The time for a node begins with its first link, and again with each chunk
 * that arrives.
 */
function awaitsLongerLog({ guard: { role, last }, election, peers, config }: NodeState, now: Instant): boolean {
  if (role.kind !== 'returning') return false
  return [...election.peers].some(([node, { linkUp, heartbeat }]) => {
    const since = Math.max(role.since, peers.copyEnds.get(node)?.since ?? 0)
    const mayBeLonger = linkUp && !role.shown.has(node) && (heartbeat?.durableIndex ?? Infinity) > last.index
    return mayBeLonger && now - since < patienceMs(config.election)
  })
}

/** Decided heights are executed first. Acts at those heights bind nothing any more, and may come from a predecessor without a log (RC3). */
function isSettled({ log: { decided, unverified, resync } }: NodeState): boolean {
  return decided.size === 0 && unverified.size === 0 && resync === null
}

function waits(step: CurrentStep, phase: Returning): Restart | Verdict {
  const { guard, log } = step.state
  const { now } = step.context
  if (log.resync !== null) return { kind: 'giveUp', why: log.resync }
  if (now - phase.toldAt < TELL_MS) return phase
  const clusters = silentClusters(step.state, phase)
  step.events.push({ kind: 'return-waits', token: guard.token, logs: awaited(guard), clusters })
  return { ...phase, toldAt: now }
}

/** The clusters whose answer a returning master waits for. */
export function silentClusters(state: NodeState, phase: Restart): readonly ClusterId[] {
  return phase.kind === 'checking' ? otherVotersBut(state, phase.witnesses.answered) : []
}

/** An act of this cluster above the tip that others have seen and this log lacks. */
function missingAct(state: NodeState, seen: readonly (Vote | Proposal)[]): Vote | Proposal | undefined {
  const tip = tipHeight(state)
  const since = logBegins(state)
  const binds = (act: Vote | Proposal) => act.height > tip && (since === null || compareTokens(act, since) >= 0)
  return seen.find((act) => binds(act) && !isLogged(state.log.acts, act))
}

/** RC2: the newest token at which this log began without the entries of earlier masters; null if it has them all. */
function logBegins({ peers: { masterships }, config, log: { crossed, recovered } }: NodeState): Token | null {
  const own = masterships.get(config.election.cluster)
  const tokens = [crossed, recovered, own?.recovering ? own : null].filter((token) => token !== null)
  return tokens.sort((a, b) => compareTokens(b, a))[0] ?? null
}
