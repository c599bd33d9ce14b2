/**
 * What follows from the state of a node, whichever input has changed it. It is part of the step, so its writes are in the commit of their cause.
 * Each call returns at once when it has nothing to do, or else is made only if what it reads has changed.
 */

import type { CurrentStep } from './current-step.ts'
import { compareContinuations } from './log/given-up-chain.ts'
import { tendSilent } from './log/keep-standby.ts'
import { excuseRemoved } from './log/passed-sync-set.ts'
import { readOwnLog } from './log/receive-log-transfer.ts'
import { writeRead } from './log/records/writing.ts'
import { endResync } from './log/resync.ts'
import { offerCandidates } from './log/sync-candidates.ts'
import { releaseAck } from './log/withheld-ack.ts'
import { pursueRestart, stopIfGivenUp, tellLogStatus } from './mastership/run-election.ts'
import { tendFitness } from './peers/fitness.ts'
import { sayRecovered } from './recovery/recovery.ts'
import { keepNodes } from './restart/known-nodes.ts'
import { keepView } from './restart/registry-memory.ts'
import { compareWithMaster } from './results/other-than-master.ts'
import { sayDiffering } from './results/results.ts'
import { sayVerified } from './results/verified.ts'
import type { NodeState } from './state.ts'

export function afterStep(step: CurrentStep, before: NodeState): void {
  // First what this node is. A restarted process asks the nodes that it knows, and only a current one ends its re-sync.
  if (hasNewMembers(before, step.state)) keepNodes(step)
  if (step.state.election.view !== before.election.view) keepView(step, before.election.view === null)
  excuseRemoved(step)
  pursueRestart(step)
  compareContinuations(step)
  stopIfGivenUp(step)
  endResync(step)
  if (hasUrgentStatus(before, step.state)) tellLogStatus(step)

  if (mayHaveNewFitness(before, step.state)) tendFitness(step, before.peers.links)

  // Then what a master does, since it may have begun or ended to lead above. The candidates decide which standby is kept (SP1).
  readOwnLog(step)
  if (step.state.log.records.waitingRead !== null) writeRead(step)
  if (mayHaveNewCandidates(before, step.state)) offerCandidates(step)
  tendSilent(step)

  // Last the reports, which describe the state that the step leaves.
  releaseAck(step)
  sayRecovered(step)
  sayVerified(step)
  sayDiffering(step)
  compareWithMaster(step)
}

function hasNewMembers({ election: before }: NodeState, { election }: NodeState): boolean {
  return election.view !== before.view || election.revoked !== before.revoked
}

/** The election acts at once on these parts of the log status. It gets the others, which change with every entry, before its next input. */
function hasUrgentStatus(before: NodeState, { election, log, mastership, restart }: NodeState): boolean {
  if (restart.promised !== before.restart.promised) return true
  return election.log.restarted !== undefined || log.resync !== before.log.resync || mastership !== before.mastership
}

/** What depends on the time is found at the next tick of the election. */
function mayHaveNewFitness(before: NodeState, { election, peers, guard }: NodeState): boolean {
  const { links, masterships, fitness } = before.peers
  if (peers.links !== links || peers.masterships !== masterships || peers.fitness !== fitness) return true
  return election.lastTickAt !== before.election.lastTickAt || guard.role.kind !== before.guard.role.kind
}

/** The election changes with each of its ticks, so the end of a wait (EL8) is noticed too. A new master offers none before its first block. */
function mayHaveNewCandidates(before: NodeState, { election, log, chain, guard: { role } }: NodeState): boolean {
  if (chain !== before.chain && role.kind === 'leading' && role.candidates.length === 0) return true
  return election !== before.election || log.required !== before.log.required
}
