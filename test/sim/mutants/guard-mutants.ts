/** Defects of the replicated log and of what it releases. */
import { type Mutant, mutant } from './mutant.ts'

export const GUARD_MUTANTS: readonly Mutant[] = [
  mutant(
    'released-before-held',
    'an entry counts as held when only the master has it on disk: the guard is switched off',
    'mastership/guard/held.ts',
    'for (const node of requiredOthers(state.policy, role)) {',
    'for (const node of [] as NodeId[]) {',
  ),
  mutant(
    'shrink-before-recorded',
    'a node stops counting as soon as its removal is requested',
    'mastership/guard/sync-set.ts',
    'return ask(state, withoutAddition(role), staying, now)',
    'return ask(state, { ...withoutAddition(role), required: { ...role.required, syncSet: staying } }, staying, now)',
  ),
  mutant(
    'abandoned-addition',
    'the master gives up an addition whose answer does not come, and stops waiting for the node',
    'mastership/guard/sync-set.ts',
    'if (!askAgain && now < reshaping.againAt) return nothing(role)',
    `if (!askAgain && now < reshaping.againAt) return nothing(role)
    if (required.pending.length > 0) return nothing({ ...role, reshaping: null, required: { ...required, pending: [] } })`,
    { focus: ['whileAdding', 'resign', 'slowEdge'], network: [1, 2], safetyMs: 8_000, loadEveryMs: 60 },
  ),
  mutant(
    'standby-before-it-has-the-log',
    'a node is added before it has acknowledged the log from before its addition',
    'mastership/guard/sync-set.ts',
    'if (follower.acked.index < from) return nothing(role)',
    '',
  ),
  mutant(
    'pending-not-required',
    'a pending addition does not count until the registry shows it',
    'mastership/guard/held.ts',
    '[...new Set([...syncSet, ...pending])]',
    '[...syncSet]',
  ),
  mutant(
    'acknowledged-before-sync',
    'a follower acknowledges entries before they are on disk',
    'node/log/run-guard.ts',
    "!== 'asking') step.send.push(send)",
    "!== 'asking') step.stream.push(send)",
  ),
  mutant(
    'body-missing',
    'a vote is recorded without the body of its block',
    'node/heights/run-consensus.ts',
    'if (block !== null) logBody(step, block)',
    '',
  ),
  mutant(
    'acknowledged-before-held',
    'clients get an answer when a decided block is written, not when it is held',
    'node/log/log-entries.ts',
    `  keepDecided(step, {`,
    `  step.send.push({ kind: 'heldHeight', height: certificate.height })
  keepDecided(step, {`,
  ),
  mutant(
    'required-durability-ignored',
    'a master continues alone although two disks are required',
    'mastership/guard/held.ts',
    "if (state.policy.durability === 'required' && role.required.syncSet.length < 2) return role.held",
    '',
  ),
  mutant(
    'common-position-guessed',
    "a follower's whole log is taken to match the master's",
    'mastership/guard/log.ts',
    'if (isHere(ends, log, span.last)) return span.last',
    'if (span.last.index <= ends.last.index) return span.last',
  ),
  mutant(
    'older-view-counts',
    'an older state of the registry replaces a newer one',
    'mastership/guard/leading.ts',
    'shown.version > required.version',
    'shown.version !== required.version',
  ),
]
