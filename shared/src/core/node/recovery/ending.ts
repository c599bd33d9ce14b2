/** RC3: what ends a recovery. The proof is held, so it is valid for a successor as well. */

import { type ClusterId, compareTokens, type Instant, type NodeId, sameToken } from '../../../base/ids.ts'
import { patienceMs } from '../../../formats/genesis/waits.ts'
import type { Acts } from '../../../formats/peer-messages.ts'
import type { LastClean } from '../../../formats/registry-view.ts'
import { holdsBarrier, unheldFor } from '../../mastership/guard/held.ts'
import type { RecoveredBy } from '../../mastership/registry/messages.ts'
import type { TransferMark } from '../log/types.ts'
import { hasAnswers } from '../peers/act-questions.ts'
import { awaitsCopy, namedToken, unheardPromises, withholdsFirstBlock } from '../peers/later-copies.ts'
import { reachesQuorum } from '../peers/masters.ts'
import { policyIn } from '../policies.ts'
import { decidedElsewhere } from '../results/results.ts'
import { isLeading, type NodeState, tipHeight } from '../state.ts'
import { isQuorumWith, membersNow, otherVotersBut } from '../voters.ts'
import { bindingActs, isLogged, logsRead, provesStale } from './binding-acts.ts'
import { neverSignsAlone } from './fence.ts'
import type { Recovery } from './types.ts'

/** Null while the recovery lasts. */
export function recoveredBy(state: NodeState, now: Instant): RecoveredBy | null {
  const { recovery, election, config } = state
  if (recovery === null) return null
  const log = isOvertaken(state) ? null : witnessedLog(state, now)
  const missing = missingLogs(state)
  if (log !== null && missing.length === 0) return { kind: 'log', from: log.from }
  // WL4: no block of Baton's own chain outdates the records of an engine.
  if (config.keepsRecords === true) return null
  const tip = tipHeight(state)
  const { horizon, heldHeight, stillSince } = recovery
  if (horizon !== null && tip > horizon && heldHeight > horizon && isFenced(recovery))
    return { kind: 'height', height: tip }
  // Up to the last tick only: after a stall of this process, other inputs may come before the election has noticed it.
  const isDue = election.lastTickAt - Math.max(stillSince, election.awakeSince) >= config.election.recoverAfterMs
  return log !== null && isDue && awaitsFallback(state, now) ? { kind: 'log', from: log.from, missing } : null
}

/**
 * Whether an archive or a peer has supplied blocks that all logs which were read should have had. Only other members could then tell how far the chain had come.
 * The end marks show it also to a master that has restarted since, and to a successor.
 */
function isOvertaken(state: NodeState): boolean {
  const last = heldLog(state)
  return last !== null && !hasWitnesses(state) && provesStale(state, last.reach)
}

/**
 * MB23: a held block names this master's token, so its predecessor starts no later height. The block of H + 1 does that for a voter, but voters
 * refuse no block for the sake of an observer.
 */
function isFenced({ namedAt, heldHeight }: Recovery): boolean {
  return namedAt !== null && heldHeight >= namedAt
}

/** The mark: the logs that count. The grant has it too, so that a master reads its own log before any further grant. */
export function lastClean({ election: { view, grant }, guard }: NodeState): LastClean | null {
  if (view !== null && sameToken(view, guard.token)) return view.lastClean
  return grant !== null && sameToken(grant.mastership, guard.token) ? (grant.lastClean ?? null) : null
}

/** The nodes of the last clean sync set whose logs are not read. Any of them may have the only disk that is not old. */
export function missingLogs(state: NodeState): readonly NodeId[] {
  const clean = lastClean(state)
  if (clean === null) return []
  const read = logsRead(state, clean).map(({ from }) => from)
  return marked(clean).filter((node) => !read.includes(node))
}

export function marked({ syncSet, short = [] }: LastClean): readonly NodeId[] {
  return [...syncSet, ...short]
}

/**
 * The last log that was read and does not seem incomplete, once all are held; null before. What an earlier master held counts only with the
 * barrier of this one: a master in between may have cut it from a node of the sync set.
 */
export function heldLog(state: NodeState): TransferMark | null {
  const { role } = state.guard
  const clean = lastClean(state)
  if (clean === null || role.kind !== 'leading' || role.held < role.barrier) return null
  const read = logsRead(state, clean)
  const believed = read.findLast(({ from }) => clean.syncSet.includes(from))
  const isHeld = read.every(({ index, height }) => index <= role.held && height <= tipHeight(state))
  return believed !== undefined && isHeld ? believed : null
}

/** That log, if it has every act above the tip that the other clusters have seen, and no copy has later blocks (RT11). */
function witnessedLog(state: NodeState, now: Instant): TransferMark | null {
  const witnesses = state.recovery?.witnesses ?? null
  if (witnesses === null || !hasAnswers(state, now, witnesses)) return null
  if (awaitsCopy(state, now) || unheardPromises(state).length > 0) return null
  const acts = bindingActs(state)
  const lacksNone = witnesses.seen.every((act) => act.height <= tipHeight(state) || isLogged(acts, act))
  return lacksNone ? heldLog(state) : null
}

/** Whether the cluster may end a recovery with some logs missing. A signer that cannot fence (SG9) leaves that to its operator, unless no other member has its votes. */
export function mayFallBack(state: NodeState): boolean {
  const { config } = state
  if (lacksEvidence(state)) return false
  if (config.signs === true && !neverSignsAlone(state) && membersNow(state).length > 1) return false
  return policyIn(config, config.election.cluster)?.recovery === 'automatic'
}

/**
 * Whether nothing could show that the logs at hand are behind. Other members can, by the votes that they hold. Without them, the arbiter must have heard
 * one of these logs to its end. The votes of a signer do not depend on this recovery (SG10). Nobody else has the records of an engine (WL4).
 */
export function lacksEvidence(state: NodeState): boolean {
  if (state.config.keepsRecords === true || state.recovery?.hasStaleLog) return true
  const mark = lastClean(state)
  if (mark === null || mark.needsAll || hasWitnesses(state)) return mark?.needsAll === true
  const isHeard = ({ from }: TransferMark) => mark.syncSet.includes(from) && !mark.unheard?.includes(from)
  return (
    mark.needsWitnesses === true ||
    (mark.unheard !== undefined && state.config.signs !== true && !logsRead(state, mark).some(isHeard))
  )
}

/** Whether the time for the fallback runs: a log is at hand, and this master would see it if the chain went on. */
export function awaitsFallback(state: NodeState, now: Instant): boolean {
  if (!mayFallBack(state) || isOvertaken(state) || !reachesQuorum(state) || decidedElsewhere(state) > tipHeight(state))
    return false
  const { sure = new Set<ClusterId>() } = state.recovery?.witnesses ?? {}
  return witnessedLog(state, now) !== null && (!lastClean(state)?.needsWitnesses || isQuorumWith(state, sure))
}

/** Whether other members get the votes of this cluster. Those that a signer gives to its engine do not reach them. */
export function hasWitnesses(state: NodeState): boolean {
  return state.config.signs !== true && otherVotersBut(state, new Set()).length > 0
}

/**
 * RC3: whether this node knows all that its cluster has seen of the others. Who has forgotten is no witness: two members that have lost the same blocks
 * would otherwise confirm each other. An operator's order replaces what this cluster has promised, not what it has seen.
 */
function isWitness(state: NodeState, now: Instant): boolean {
  // A master that cannot hold an entry may have been replaced.
  const holds = holdsBarrier(state.guard) && unheldFor(state.guard, now) < patienceMs(state.config.election)
  if (!holds || isOverruled(state) || withholdsFirstBlock(state, now)) return false
  const mark = lastClean(state)
  return state.recovery === null || (heldLog(state) !== null && !mark?.needsAll && !mark?.needsWitnesses)
}

/** What this node says of itself with the acts that it has seen. */
export function doubtOfWitness(state: NodeState, now: Instant): Acts['doubt'] {
  if (isWitness(state, now)) return undefined
  return isLeading(state) && state.recovery === null && isOverruled(state) ? 'overruled' : 'unsure'
}

/** RC4: an operator has ended a recovery of this cluster, and no block since names its master. */
export function isOverruled(state: NodeState): boolean {
  const { overruled } = state.election.view ?? state.restart.view ?? {}
  return overruled != null && compareTokens(overruled, namedToken(state)) > 0
}
