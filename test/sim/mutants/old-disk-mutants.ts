/** Defects of a returning master with an older copy of its disk (RG2, GU3). */
import type { FaultKind } from '../faults/kinds.ts'
import { type Mutant, mutant } from './mutant.ts'

const ONE: readonly FaultKind[] = ['putBackAlone']
const ALL: readonly FaultKind[] = ['putBackMember']
const wants = { focus: ONE, network: [4, 2], safetyMs: 8_000, loadEveryMs: 20 } as const
const ofArbiterNode = { ...wants, focus: ALL } as const
const ORDERED: readonly FaultKind[] = ['putBackOrdered']
const ofStandby = { ...wants, focus: ORDERED, network: [4, 3] } as const
/** The chain of three clusters waits for the recovering one, so only a log ends its recovery. */
const ofRecovery = { ...wants, focus: ['oldLogFirst'], network: [3, 3], safetyMs: 12_000 } as const

export const OLD_DISK_MUTANTS: readonly Mutant[] = [
  mutant(
    'comes-back-at-once',
    'a returning master leads right away, relying only on its own disk',
    'node/mastership/leadership.ts',
    'if (step.state.current) leadAgain(step, true)',
    'if (required !== null) leadAgain(step, true)',
    wants,
  ),
  mutant(
    'logs-not-seen',
    'a returning master does not wait for the logs of its sync set',
    'node/mastership/pursue-return.ts',
    'const complete = hasSeenLogs(guard) && (late || hasSeenPeers(step.state))',
    'const complete = true',
    wants,
  ),
  mutant(
    'first-chunk-only',
    'a returning master takes the first part of a longer log for all of it',
    'guard/returning.ts',
    'const step = message.last ? noteShown(next, role, from, end, context) : ask(next, from, end)',
    'const step = noteShown(next, role, from, end, context)',
    wants,
  ),
  mutant(
    'long-log-not-awaited',
    'a returning master leads after its usual wait although parts of a longer log still arrive',
    'guard/returning.ts',
    'role: { ...role, since: context.now } }',
    'role }',
    { ...ofStandby, network: [4, 2] },
  ),
  mutant(
    'closed-link-ends-the-wait',
    'a returning master leads at once when the link to a node closes that has not shown its log',
    'node/mastership/returning.ts',
    'new Set(returning.unlinked).add(peer)',
    'new Set<NodeId>()',
    { ...ofStandby, focus: ['putBackOrderedCut'], network: [4, 2] },
  ),
  mutant(
    'longer-log-passed-over',
    'a master does not take over the entries that only its standby has',
    'guard/returning.ts',
    'return ask(state, from, common)\n',
    'return noteShown(state, role, from, common, context)\n',
    wants,
  ),
  mutant(
    'others-not-believed',
    'a returning master continues although other clusters have seen acts that its log lacks',
    'node/mastership/pursue-return.ts',
    'return returning?.seen.find((act) => binds(act) && !isLogged(acts, act)) ?? null',
    'return returning?.seen.find((act) => binds(act) && !isLogged(acts, act) && act.height < 0) ?? null',
    ofArbiterNode,
  ),
  mutant(
    'whole-from-the-first-chunk',
    'a standby on an old disk counts as one that has followed its master before it has the whole log again',
    'node/log/resync.ts',
    '  const { current, resync, catchUp, decided } = step.state\n',
    `  const { role } = step.state.guard
  if (role.kind === 'following' && role.attached) step.state = { ...step.state, current: true }
  const { current, resync, catchUp, decided } = step.state\n`,
    ofStandby,
  ),
  mutant(
    'first-log-binds',
    'a recovering master keeps the first log that it gets, although another one has more acts',
    'node/recovery/longer-logs.ts',
    'more.size > fewer.size &&',
    'false &&',
    ofRecovery,
  ),
  mutant(
    'other-logs-not-awaited',
    'the first log ends a recovery at once, although it may come from an old disk',
    'node/recovery/longer-logs.ts',
    '>= 2 * patienceMs(config.election)',
    '>= 0',
    ofRecovery,
  ),
]
