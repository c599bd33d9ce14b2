/**
 * SP1: a master keeps a silent standby in its sync set until the masters of a quorum have answered. Without them it gains nothing by the removal,
 * and the standby may be the one that can continue.
 */

import type { Instant, NodeId } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { patienceMs } from '../../../formats/genesis/waits.ts'
import { type CurrentStep, setLog } from '../current-step.ts'
import { askForActs } from '../peers/act-questions.ts'
import { clusterLedBy } from '../peers/masters.ts'
import { linkSilenceIn } from '../policies.ts'
import { isQuorumWith, otherVotersBut } from '../voters.ts'
import { runGuard } from './run-guard.ts'
import type { Keeping } from './types.ts'

/** The timer of the guard makes sure that there are steps while a standby is silent. */
export function tendSilent(step: CurrentStep): void {
  const { guard, election, recovery, log, peers } = step.state
  const { now } = step.context
  const silent = guard.role.kind === 'leading' ? guard.role.silent : []
  if (silent.length === 0) {
    if (log.keeping !== null) setLog(step, { keeping: null })
    return
  }
  const known = log.keeping ?? begin(now)
  // A recovering master does not vote, and asks the same question for another purpose (RC3).
  const heard = recovery === null ? askForActs(step, known) : null
  // The limit leaves the arbiter time to choose a side, once the silent links have closed. So time without the arbiter does not count.
  const since = election.authority.linkUp ? known.since : now
  const isReached = heard === null || (isQuorumWith(step.state, heard.answered) && now >= known.notBefore)
  if (isReached || now - since >= linkSilenceIn(step.state.config.policies) + LIMITS.splitKeepMs) {
    setLog(step, { keeping: null })
    runGuard(step, { kind: 'timer' }, { removesSilent: true })
    return
  }
  const isTold = known.isTold || now - since >= patienceMs(election.config)
  const awaited = new Map([...peers.masterships.values()].map(({ node }) => [node, known.awaited.get(node) ?? now]))
  setLog(step, { keeping: { ...heard, since, awaited, isTold } })
  if (isTold === known.isTold) return
  step.events.push({ kind: 'standby-kept', nodes: silent, clusters: otherVotersBut(step.state, heard.answered) })
}

/** The master of another cluster has answered. An answer that comes after the wait has ended is ignored. */
export function noteAnswer(step: CurrentStep, from: NodeId): void {
  const { election } = step.state
  const { keeping } = step.state.log
  const { now } = step.context
  const cluster = clusterLedBy(step.state, from)
  if (keeping === null || cluster === null || keeping.answered.has(cluster)) return
  // A late answer shows that a cut was mended. Links then come back one after the other, so that of the standby gets time too.
  const isLate = now - (keeping.awaited.get(from) ?? now) >= patienceMs(election.config)
  const notBefore = isLate ? ((now + LIMITS.splitRelinkMs) as Instant) : keeping.notBefore
  setLog(step, { keeping: { ...keeping, answered: new Set(keeping.answered).add(cluster), notBefore } })
}

function begin(now: Instant): Keeping {
  return { since: now, asked: new Map(), answered: new Set(), awaited: new Map(), notBefore: now, isTold: false }
}
