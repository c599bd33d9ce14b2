/**
 * RG2, RC3: asks the masters of the other clusters which acts of this one they have seen, since this log may come from a stale disk. They
 * answer in `seen-acts.ts`.
 */

import type { Instant } from '../../../base/ids.ts'
import { patienceMs } from '../../../formats/genesis/waits.ts'
import { type CurrentStep, sendTo } from '../current-step.ts'
import type { NodeInput } from '../io.ts'
import { type NodeState, tipHeight } from '../state.ts'
import { isQuorumWith, otherVotersBut } from '../voters.ts'
import { clusterLedBy } from './masters.ts'
import type { ActAnswers, ActQuestions } from './types.ts'

/** A master is asked again after as long as the wait has lasted, within these bounds. After a power cut, the others are sure of their answers very soon. */
const ASK_AGAIN_MS = { least: 50, most: 500 }

/** Asks the masters of all clusters but `done`. */
export function askForActs(step: CurrentStep, known: ActAnswers, done = known.answered): ActAnswers {
  const { config } = step.state
  const { masterships, links } = step.state.peers
  const { now } = step.context
  const asked = new Map(known.asked)
  const pauseAfter = (at: Instant) => Math.min(ASK_AGAIN_MS.most, Math.max(ASK_AGAIN_MS.least, at - known.since))
  for (const [cluster, { node }] of masterships) {
    if (cluster === config.election.cluster || done.has(cluster) || !links.has(node)) continue
    const at = asked.get(node)
    if (at === undefined || now - at >= pauseAfter(at)) {
      asked.set(node, now)
      sendTo(step, node, { t: 'wantActs', height: tipHeight(step.state) })
    }
  }
  return { ...known, asked }
}

export function noWitnesses(now: Instant): ActAnswers {
  return { since: now, asked: new Map(), answered: new Set(), sure: new Set(), seen: [] }
}

/** Takes in the first answer of each cluster's master, and its first one as a witness. The driver has verified the signatures of the acts. */
export function hearActs(state: NodeState, known: ActAnswers, input: Extract<NodeInput, { kind: 'acts' }>): ActAnswers {
  const cluster = clusterLedBy(state, input.from)
  if (cluster === null || (input.doubt ? known.answered : known.sure).has(cluster)) return known
  const sure = input.doubt ? known.sure : new Set(known.sure).add(cluster)
  return { ...known, answered: new Set(known.answered).add(cluster), sure, seen: [...known.seen, ...input.acts] }
}

/**
 * True if all voters have answered, or more than two thirds have and `patience` has passed. The others get that time because one of
 * them may be the only one that has seen an act.
 */
export function hasAnswers(state: NodeState, now: Instant, { since, answered }: ActQuestions): boolean {
  if (otherVotersBut(state, answered).length === 0) return true
  return now - since >= patienceMs(state.config.election) && isQuorumWith(state, answered)
}
