/** Defects of a restarted process, whose disk may be an older copy (RG2), and of the recovery that it asks for (RC3). */

import type { FaultKind } from '../faults/kinds.ts'
import { sceneSpec } from '../restoring/spec.ts'
import { LENGTH_UNKNOWN, type Mutant, mutant, type Wanted } from './mutant.ts'

/** In a network of one cluster, no other cluster can tell a master what it has signed. */
function under(fault: FaultKind, nodes: number, more: Partial<Wanted> = {}): Wanted {
  return { focus: [fault], network: [1, nodes], safetyMs: 8_000, loadEveryMs: 20, engines: false, ...more }
}

const FOLLOWER = 'node/restart/follower.ts'
const MASTER = 'node/restart/master.ts'
const KNOWN = 'node/restart/known-nodes.ts'
const KNOWN_FILE = `shared/src/core/${KNOWN}`
const GUARD = 'mastership/guard/returning.ts'
const ENDING = 'node/recovery/ending.ts'

/** The nodes that heartbeats name are a second guard, which would hide these defects. */
const NO_NODES_NAMED = {
  file: 'shared/src/core/mastership/election/reporting.ts',
  find: 'state.log.nodes ?? []',
  replace: '[]',
}

const START: readonly Mutant[] = [
  mutant(
    'only-linked-nodes-asked',
    'a restarted follower believes the nodes that it reaches that there is no higher token',
    KNOWN,
    '[...knownNodes(state), ...linked]',
    'linked.length > 0 ? linked : knownNodes(state)',
    under('forgottenPromise', 3),
  ),
  {
    name: 'nodes-not-stored',
    what: 'a node neither stores which nodes its cluster has, nor tells its peers',
    patches: [{ file: KNOWN_FILE, find: "step.write.push({ kind: 'nodes', nodes })", replace: '' }, NO_NODES_NAMED],
    wants: under('forgottenPromise', 3),
  },
  {
    name: 'emptied-node-believes-peers',
    what: 'a node with an empty disk attaches without the word of its arbiter, and its peers name no further node',
    patches: [
      { file: `shared/src/core/${FOLLOWER}`, find: 'log.resync === null && restart.nodes.length > 0 && ', replace: '' },
      NO_NODES_NAMED,
    ],
    wants: under('forgottenPromise', 3),
  },
  mutant(
    'current-from-the-first-chunk',
    'a standby on a stale disk counts as current before it has the whole log of its master',
    FOLLOWER,
    '&& hasLogOfMaster(state)',
    '',
    under('putBackThenFailover', 2, { appendEntries: 2 }),
  ),
]

const RESUME: readonly Mutant[] = [
  mutant(
    'later-nodes-not-required',
    'a master on a disk from before a node joined does not require that node, although its peers name it',
    KNOWN,
    'return knownNodes(state).some((node) => !role.required.syncSet.includes(node))',
    'return false',
    under('forgottenSyncSet', 3),
  ),
  {
    name: 'sync-set-from-a-view',
    what: 'a restarted master takes its sync set from a view and keeps its epoch, although an earlier request may still arrive',
    patches: [
      {
        file: 'shared/src/core/mastership/election/renewal.ts',
        find: 'log.resumed === true || isRestored',
        replace: 'isRestored',
      },
      {
        file: 'shared/src/core/mastership/guard/leading.ts',
        find: 'if (!isNewer || required.everyNode)',
        replace: 'if (!isNewer && !(required.everyNode && sameToken(shown.token, state.token)))',
      },
    ],
    wants: under('outlivedRequest', 3),
  },
]

const GUARD_FILE = `shared/src/core/${GUARD}`
const FINDS_COMMON = { file: GUARD_FILE, find: 'import { isHere }', replace: 'import { commonPosition, isHere }' }
const COMMON = 'commonPosition(state, context.log, attach)'
const AWAITS_LOGS = 'awaited(step.state.guard).length > 0'
const DIFFERENT_LOGS = under('forgottenTruncation', 2, { safetyMs: 12_000, loadEveryMs: 100 })

const READ: readonly Mutant[] = [
  mutant(
    'logs-not-read',
    'a returning master does not wait for the logs of its required set',
    MASTER,
    AWAITS_LOGS,
    'false',
    under('putBackAlone', 2),
  ),
  mutant(
    'time-ends-the-wait',
    'a returning master leads without a log that it has lacked for some time',
    MASTER,
    AWAITS_LOGS,
    `(${AWAITS_LOGS} && step.context.now - step.state.guard.role.since < patienceMs(step.state.config.election))`,
    under('putBackUnseen', 2),
  ),
  mutant(
    'first-chunk-only',
    'a returning master takes the first part of a longer log for all of it',
    GUARD,
    'message.last ? noteShown(',
    'true ? noteShown(',
    under('putBackAlone', 2, { appendEntries: 2 }),
  ),
  mutant(
    'longer-log-passed-over',
    'a returning master does not take over the entries that only its standby has',
    GUARD,
    '? ask(state, from, last) :',
    '? noteShown(state, role, from, null) :',
    under('putBackAlone', 2),
  ),
  {
    name: 'different-log-counts',
    what: 'a returning master takes a log that does not continue its own for read',
    patches: [
      FINDS_COMMON,
      {
        file: GUARD_FILE,
        find: 'if (isOlder) return',
        replace: `if (isOlder || ${COMMON}?.index !== last.index) return`,
      },
      LENGTH_UNKNOWN,
    ],
    wants: DIFFERENT_LOGS,
  },
  {
    name: 'different-log-wins',
    what: 'a returning master cuts its own log for one that differs',
    patches: [
      FINDS_COMMON,
      {
        file: GUARD_FILE,
        find: 'end.index > last.index ? ask(state, from, last)',
        replace: `true ? ask(state, from, ${COMMON} ?? last)`,
      },
      { file: GUARD_FILE, find: " || merged.writes.some(({ kind }) => kind === 'truncate')", replace: '' },
    ],
    wants: DIFFERENT_LOGS,
  },
  mutant(
    'newer-log-taken-for-older',
    'a returning master takes every log that ends below its base for an older one, also one that a recovery has begun',
    GUARD,
    'compareTokens(span.token, base.token) <= 0',
    'true',
    under('forgottenRecovery', 2, { network: [4, 2], safetyMs: 20_000 }),
  ),
  mutant(
    'others-not-believed',
    'a returning master continues although other clusters have seen acts that its log lacks',
    MASTER,
    'if (missing !== undefined) {',
    'if (missing === null) {',
    under('putBackMember', 2, { network: [4, 2] }),
  ),
]

const RECOVER: readonly Mutant[] = [
  mutant(
    'restarted-standby-claims-clean',
    'a standby that is not current asks for a clean grant',
    'mastership/election/claim.ts',
    'makeClaim(state, known, why, now, dropsMaster)',
    'makeClaim(state, known, why, now, false)',
    under('putBackUnseen', 2),
  ),
  mutant(
    'recover-granted-as-clean',
    'the registry answers a claim with `recover` with a clean grant',
    'mastership/registry/grants/claim.ts',
    'return { recovering, why: recovering ?',
    'return { recovering: false, why: recovering ?',
    under('putBackUnseen', 2),
  ),
  mutant(
    'signer-recovers-unasked',
    'a cluster that signs for an engine recovers without the word of an operator',
    'mastership/registry/eligibility/restarted.ts',
    'claim.signs === true && ',
    'false && ',
    under('putBackUnseen', 2, { engines: true }),
  ),
  mutant(
    'short-log-not-missed',
    'a node whose log seems incomplete is left out of a recovery, which then ends as if all logs were read',
    ENDING,
    'marked(clean).filter((node) => !read.includes(node))',
    'clean.syncSet.filter((node) => !read.includes(node))',
    under('oldAndEmptied', 2),
  ),
]

const END: readonly Mutant[] = [
  mutant(
    'one-log-ends-a-recovery',
    'the first log ends a recovery, although it may come from a stale disk',
    ENDING,
    'log !== null && missing.length === 0',
    'log !== null',
    under('putBackUnseen', 2),
  ),
  mutant(
    'first-log-binds',
    'a recovering master keeps the acts of the first log, although another one has more',
    'node/log/receive-log-transfer.ts',
    'if (isAhead && contradiction(step, binding) === null)',
    'if (!isFirst)',
    under('putBackUnseen', 2),
  ),
  mutant(
    'last-log-binds',
    'a recovering master takes the acts of the last log, although an earlier one has more',
    'node/log/receive-log-transfer.ts',
    'if (isAhead && contradiction(step, binding) === null)',
    'if (isFirst && isAhead && contradiction(step, binding) === null) takeOver(step, from, [...withoutActs(offered), ...binding])\n  else if (true) takeOver(step, from, offered)\n  else if (false)',
    under('goodLogFirst', 3, { network: [3, 3], safetyMs: 24_000, loadEveryMs: 60 }),
  ),
  {
    ...mutant(
      'stale-log-cut-unread',
      'a log that does not count is cut with the last copy of a released vote',
      'node/log/receive-log-transfer.ts',
      '  salvage(step, from, incoming.contents)',
      '  releaseSender(step, from)',
    ),
    restoring: sceneSpec('lastCopyOfVote'),
  },
  {
    ...mutant(
      'short-log-outranks',
      'a short log that came first keeps out the log of the sync set',
      'node/log/receive-log-transfer.ts',
      'outranks(step.state, from, message, clean)',
      'false',
    ),
    restoring: sceneSpec('shortLogFirst'),
  },
  {
    ...mutant(
      'compacted-log-cut',
      'a returning master leads although an ordinary node has compacted entries that it lacks',
      'mastership/guard/returning.ts',
      'isOvertaken && ',
      'false && ',
    ),
    restoring: sceneSpec('compactedLongerLog'),
  },
  {
    ...mutant(
      'first-epoch-asks-once',
      'a master that resumes its first epoch believes members that have forgotten too',
      'node/restart/machine.ts',
      "(phase.kind === 'executing' ? phase.isWitnessed : token.epoch === 1)",
      "(phase.kind === 'executing' && phase.isWitnessed) || token.epoch === 1",
    ),
    restoring: sceneSpec('resumedFirstEpoch'),
  },
  mutant(
    'crossed-log-counts',
    'a log that was cut for a recovering master still ends a recovery',
    'node/recovery/binding-acts.ts',
    'export function isWhole({ crossed, lastToken }: LogOrigin, clean: LastClean): boolean {',
    'export function isWhole({ crossed, lastToken }: LogOrigin, clean: LastClean): boolean {\n  if (crossed !== null) return true',
    under('goodLogCut', 3, { network: [2, 3], safetyMs: 20_000, appendEntries: 2 }),
  ),
]

const FALLBACK: readonly Mutant[] = [
  mutant(
    'falls-back-at-once',
    'a recovering master falls back although the chain has not stood still',
    ENDING,
    '&& isDue &&',
    '&&',
    under('putBackUnseen', 2),
  ),
  mutant(
    'falls-back-while-cut-off',
    'a recovering master falls back although it could not see the chain go on',
    ENDING,
    '|| !reachesQuorum(state) ',
    '',
    under('powerCut', 2, { focus: ['powerCut', 'split'], network: [2, 2], safetyMs: 16_000, loadEveryMs: 200 }),
  ),
  mutant(
    'signer-falls-back',
    'a cluster that signs for an engine falls back',
    ENDING,
    'if (config.signs === true && !neverSignsAlone(state) && membersNow(state).length > 1) return false',
    '',
    // The only member of a network may fall back.
    under('putBackUnseen', 2, {
      focus: ['putBackUnseen', 'confirmFenced'],
      network: [2, 2],
      safetyMs: 12_000,
      engines: true,
    }),
  ),
  mutant(
    'fallback-not-recorded',
    'a master that falls back does not say which logs it lacks',
    ENDING,
    "{ kind: 'log', from: log.from, missing }",
    "{ kind: 'log', from: log.from }",
    under('putBackUnseen', 2, { safetyMs: 12_000 }),
  ),
]

export const OLD_DISK_MUTANTS: readonly Mutant[] = [...START, ...RESUME, ...READ, ...RECOVER, ...END, ...FALLBACK]
