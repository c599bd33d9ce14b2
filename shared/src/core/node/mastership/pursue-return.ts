/** RG2: when a returning master leads again, and when it gives up. */

import { compareTokens, type Height, type Ms, type NodeId, sameToken, type Token, type Version } from '../../../ids.ts'
import type { Proposal, Vote } from '../../consensus/messages.ts'
import { awaited, hasSeenLogs } from '../../guard/returning.ts'
import type { ReturningRole } from '../../guard/state.ts'
import { setTimer } from '../../step.ts'
import { patienceMs } from '../../waits.ts'
import type { CurrentStep } from '../current-step.ts'
import { startCatchUp } from '../log/fetch-blocks.ts'
import { markResync } from '../log/resync.ts'
import { runGuard } from '../log/run-guard.ts'
import { askForActs, hasAnswers, isQuorum } from '../peers/act-questions.ts'
import { isLogged } from '../recovery/binding-acts.ts'
import { decidedElsewhere } from '../results/results.ts'
import { type NodeState, tipHeight } from '../state.ts'
import { leadAgain } from './leadership.ts'
import { runElection } from './run-election.ts'

const LOOK_MS = 100 as Ms

/** Called after every input of a returning master: asks, waits, then leads or gives up. */
export function pursueReturn(step: CurrentStep): void {
  tellWaiting(step)
  const { returning, resync, decided, unverified, config, guard } = step.state
  if (returning === null) return
  if (resync !== null) {
    giveUp(step, resync)
    return
  }
  countAddition(step)
  // EL5: the first grant of a cluster, for a challenge that an earlier process answered. That process may have added nodes since, and the
  // registry names them.
  if (step.state.storedOwn === null && !isShown(step.state)) return
  // Decided heights are executed first. Acts at those heights bind nothing any more, and may come from a predecessor without a log (RC3).
  if (decided.size > 0 || unverified.size > 0) return
  const { now } = step.context
  const heard = { ...returning, ...askForActs(step, returning) }
  const reachedAt = returning.reachedAt ?? (isQuorum(step.state, heard.answered) ? now : null)
  step.state = { ...step.state, returning: { ...heard, reachedAt } }
  setTimer(step, 'returning', LOOK_MS)
  const { role } = guard
  if (role.kind !== 'returning' || reachedAt === null || !hasAnswers(step.state, now, heard)) return
  // Before the other clusters answered, this node may have been cut off from all. And the guard's wait starts again with each part of a log.
  const late = now - Math.max(reachedAt, role.since) >= patienceMs(config.election)
  const missing = missingAct(step.state)
  const complete = hasSeenLogs(guard) && (late || hasSeenPeers(step.state))
  if (missing !== null) {
    // Until `late`, a node of the sync set may still show the missing act.
    if (complete || late) giveUp(step, `its log lacks ${described(missing)}, which another cluster has seen`)
  } else if (complete) {
    if (isBehind(step)) return
    step.state = { ...step.state, returning: null }
    leadAgain(step, returning.resumed)
  } else if (!role.mayRemove && (late || awaitsOnlyDead(config.election.node, role)))
    runGuard(step, { kind: 'mayRemove' })
}

/** Whether the hosts of all awaited nodes refuse connections. No log will come from them, so the master need not wait for the timeout. */
function awaitsOnlyDead(self: NodeId, role: ReturningRole): boolean {
  const nodes = awaited(self, role)
  return nodes.length > 0 && nodes.every((node) => role.dead.has(node))
}

/** RG4: a node that a log of this cluster names as added is required too. The disk of this node may be older than its addition. */
function countAddition(step: CurrentStep): void {
  if (step.state.addition === null) return
  const { generation, epoch, version, node } = step.state.addition
  const recorded = (version + 1) as Version
  runGuard(step, { kind: 'recorded', token: { generation, epoch }, version: recorded, syncSet: [node] })
}

/**
 * Whether all nodes of the cluster that were linked during the wait have shown their logs. One outside the required set may know more: a
 * new grant names the sync set without the previous master, and the sync set on an old disk may have changed since. Right after a start no
 * node is linked yet, so a restarted master expects all that the registry names.
 */
function hasSeenPeers(state: NodeState): boolean {
  const { links, config, guard, returning, election } = state
  const { role } = guard
  if (role.kind !== 'returning') return false
  if ([...(returning?.unlinked ?? [])].some((node) => !role.shown.has(node))) return false
  if (returning?.resumed === true) {
    const isAwaited = (node: NodeId) => node !== config.election.node && !role.shown.has(node)
    if (!isShown(state) || election.view?.members.some(({ node }) => isAwaited(node))) return false
  }
  return [...links].every(([node, cluster]) => cluster !== config.election.cluster || role.shown.has(node))
}

/** The other clusters do not report acts at heights that they had decided. So this node signs nothing there, and fetches those blocks first. */
function isBehind(step: CurrentStep): boolean {
  const { returning } = step.state
  if (returning === null) return false
  const decided = returning.decided ?? decidedElsewhere(step.state)
  step.state = { ...step.state, returning: { ...returning, decided } }
  const tip = tipHeight(step.state)
  if (tip < decided) startCatchUp(step, decided)
  // The last block must be on disk before it can be written into the log.
  return tip < decided || (tip > 0 && step.context.chain.block(tip) === null)
}

function isShown({ election: { view }, guard }: NodeState): boolean {
  return view !== null && view.frozen === null && sameToken(view, guard.token)
}

/** An act of this cluster above the tip that others have seen and this log lacks; null if there is none. */
function missingAct(state: NodeState): Vote | Proposal | null {
  const { returning, acts } = state
  const tip = tipHeight(state)
  const since = logBegins(state)
  const binds = (act: Vote | Proposal) => act.height > tip && (since === null || compareTokens(act, since) >= 0)
  return returning?.seen.find((act) => binds(act) && !isLogged(acts, act)) ?? null
}

/** RC2: the newest token at which this log began without the entries of earlier masters; null if it has them all. */
function logBegins({ masterships, config, crossed, recovered }: NodeState): Token | null {
  const own = masterships.get(config.election.cluster)
  const tokens = [crossed, recovered, own?.recovering ? own : null].filter((token) => token !== null)
  return tokens.sort((a, b) => compareTokens(b, a))[0] ?? null
}

/** EL6: this is an old disk. A node with a complete log takes over. */
function giveUp(step: CurrentStep, why: string): void {
  const { guard } = step.state
  step.state = { ...step.state, returning: null }
  step.events.push({ kind: 'log-outdated', token: guard.token, why })
  markResync(step, why)
  runElection(step, { kind: 'logLost' })
}

function tellWaiting(step: CurrentStep): void {
  const { returning, guard, config } = step.state
  const { now } = step.context
  if (returning === null || guard.role.kind !== 'returning' || now - returning.toldAt < TELL_MS) return
  step.state = { ...step.state, returning: { ...returning, toldAt: now } }
  const { cluster, node } = config.election
  const silent = config.clusters.filter((one) => one !== cluster && !returning.answered.has(one))
  const event = {
    kind: 'return-waits',
    token: guard.token,
    logs: awaited(node, guard.role),
    clusters: silent,
  } as const
  step.events.push(event)
}

/** A `return-waits` event is raised this often. */
const TELL_MS = 3_000

function described(act: Vote | Proposal): string {
  const what = 'type' in act ? `a ${act.type}` : 'a proposal'
  return `${what} at height ${act.height as Height}, round ${act.round}`
}
