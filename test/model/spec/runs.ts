/** The runs of the spec: their start, their steps, and their expected results. */

import type { Spec } from './quint.ts'

/** Names in `baton.qnt`. All are checked in every state of every run. */
export const INVARIANTS = [
  'oneHolderPerEpoch',
  'tokensNeverFall',
  'logsKeepPromises',
  'cleanGrantsStayInTheSyncSet',
  'theMarkStays',
  'requiredCoversRecorded',
  'heldIsOnEveryElectableNode',
  'heldStaysInTheSyncSet',
  'masterHasWhatIsHeld',
  'heldIsNeverLost',
  'noTruncationBelowHeld',
  'noTwoVotesAtOneHeight',
] as const
export type Invariant = (typeof INVARIANTS)[number]

/** States that the runs together must reach. A model in which nothing happens would keep every invariant. */
export const WITNESSES = [
  'threeEpochsTwoCrashes',
  'twoMastersAtOnce',
  'oneVoteUnderTwoEpochs',
  'unheldIsDropped',
  'staleRequest',
  'votesAfterRecovery',
  'endsByAllLogs',
  'endsByTheHeight',
  'predecessorVotesUnseen',
  'secondRecoveringEpoch',
  'votesAfterPutBack',
  'votesWithEveryNode',
  'readsWhatItLacks',
  'logIsNotShown',
  'readsOrdinaryNode',
  'promiseForgotten',
  'restartRecovers',
  'endsWithAnOldLog',
  'endsByInheritedLog',
  'claimOutlives',
  'reshapeOutlives',
  'twoOldDisks',
  'passedBeforeAcknowledged',
  'passedAfterAddition',
  'passedForReplacedMaster',
] as const

export interface SpecRun {
  readonly spec: Spec
  readonly name: string
  /** Actions of the spec. */
  readonly init: string
  readonly step: string
  readonly samples: number
  readonly steps: number
  /** Number of traces that are kept and replayed on the real machines. */
  readonly traces: number
}

export const RUNS: readonly SpecRun[] = [
  { spec: 'baton', name: 'everything', init: 'init', step: 'step', samples: 80, steps: 60, traces: 40 },
  { spec: 'baton', name: 'switches', init: 'init', step: 'switching', samples: 80, steps: 60, traces: 40 },
  { spec: 'baton', name: 'the sync set lost', init: 'lost', step: 'step', samples: 60, steps: 60, traces: 40 },
  { spec: 'baton', name: 'an unseen predecessor', init: 'ahead', step: 'unseen', samples: 100, steps: 30, traces: 40 },
  { spec: 'baton', name: 'old disks', init: 'copied', step: 'restoring', samples: 140, steps: 50, traces: 60 },
  {
    spec: 'baton',
    name: 'old disks without arbiter',
    init: 'copied',
    step: 'withoutArbiter',
    samples: 200,
    steps: 25,
    traces: 20,
  },
  { spec: 'baton', name: 'nodes apart', init: 'prepared', step: 'apart', samples: 300, steps: 25, traces: 20 },
  { spec: 'baton', name: 'passed votes', init: 'offered', step: 'passingAmongAll', samples: 60, steps: 60, traces: 20 },
  {
    spec: 'baton',
    name: 'passed in switches',
    init: 'offered',
    step: 'passingInSwitches',
    samples: 150,
    steps: 25,
    traces: 20,
  },
  { spec: 'baton', name: 'passed and put back', init: 'passed', step: 'restoring', samples: 40, steps: 50, traces: 20 },
]

export interface Mutant<Name extends string = Invariant> {
  readonly name: string
  /** The rule that the defect breaks, in words. */
  readonly defect: string
  readonly start: string
  readonly step: string
  readonly steps: number
  /** At least one of these must be found broken. */
  readonly breaks: readonly Name[]
}

/** Defects that the spec has by name (`s.mutant`). Each must be found within `MUTANT_SAMPLES` runs. */
export const MUTANTS: readonly Mutant[] = [
  {
    name: 'grantOutsideAsClean',
    defect: 'RG6: a node outside the sync set is granted without the recovering mark',
    start: 'withStandby',
    step: 'step',
    steps: 60,
    breaks: ['cleanGrantsStayInTheSyncSet'],
  },
  {
    name: 'markLostAtNextClaim',
    defect: 'RG6: the next grant of a recovering cluster is clean',
    start: 'syncSetLost',
    step: 'step',
    steps: 60,
    breaks: ['theMarkStays', 'noTwoVotesAtOneHeight'],
  },
  {
    name: 'removalCountsWhenAsked',
    defect: 'RG4: a master stops counting a node before the registry has recorded its removal',
    start: 'withStandby',
    step: 'step',
    steps: 60,
    breaks: ['requiredCoversRecorded', 'heldIsOnEveryElectableNode'],
  },
  {
    name: 'additionCountsWhenRecorded',
    defect: 'RG4: a requested addition does not count until the registry shows it',
    start: 'withStandby',
    step: 'step',
    steps: 60,
    breaks: ['requiredCoversRecorded', 'heldIsOnEveryElectableNode'],
  },
  {
    name: 'addedBeforeItHasTheLog',
    defect: 'RG4: the addition of a standby is requested before it has acknowledged the whole log',
    start: 'withStandby',
    step: 'step',
    steps: 60,
    breaks: ['heldIsOnEveryElectableNode', 'heldIsNeverLost'],
  },
  {
    name: 'votesAtNextHeight',
    defect: 'RC2: a recovering master votes at H+1',
    start: 'predecessorAhead',
    step: 'unseen',
    steps: 30,
    breaks: ['noTwoVotesAtOneHeight'],
  },
  {
    name: 'endBeforeHeld',
    defect:
      'RC3: the end of recovery is recorded before the block of H+1 is held, so that a successor may work below it',
    start: 'blockUnheld',
    step: 'apart',
    steps: 30,
    breaks: ['noTwoVotesAtOneHeight'],
  },
  {
    name: 'debtForgotten',
    defect:
      'GU3: a node that promised a recovering epoch and still has its log follows the next clean epoch as if no recovery lay between',
    start: 'predecessorOwes',
    step: 'unseen',
    steps: 30,
    breaks: ['noTruncationBelowHeld'],
  },
  {
    name: 'cleanGrantAfterRestart',
    defect: 'RG2: a restarted standby gets a clean grant',
    start: 'bothCopied',
    step: 'apart',
    steps: 25,
    breaks: ['noTwoVotesAtOneHeight'],
  },
  {
    name: 'removalWhileReturning',
    defect: 'RG2: a returning master removes a node that has not shown its log',
    start: 'bothCopied',
    step: 'apart',
    steps: 25,
    breaks: ['noTwoVotesAtOneHeight'],
  },
  {
    name: 'syncSetFromDisk',
    defect: 'RG2: a restarted master requires only the sync set on its disk',
    start: 'copiedAlone',
    step: 'withoutArbiter',
    steps: 25,
    breaks: ['noTwoVotesAtOneHeight'],
  },
  {
    name: 'syncSetFromView',
    defect:
      'RG2: a restarted master takes its sync set from a view, while a request of its earlier process is on its way',
    start: 'additionOutlives',
    step: 'apart',
    steps: 25,
    breaks: ['noTwoVotesAtOneHeight'],
  },
  {
    name: 'followerBelievesItsDisk',
    defect: 'RG2: a restarted follower attaches to the master of the epoch on its disk',
    start: 'copiedBeforeItsGrant',
    step: 'withoutArbiter',
    steps: 25,
    breaks: ['noTwoVotesAtOneHeight'],
  },
  {
    name: 'oneLogEndsRecovery',
    defect: 'RC3: the first whole log of the mark ends a recovery',
    start: 'oldLogReadFirst',
    step: 'apart',
    steps: 25,
    breaks: ['noTwoVotesAtOneHeight'],
  },
  {
    name: 'higherTokenWins',
    defect: 'RG2: of two logs that differ, a returning master takes the one that ends in the higher epoch',
    start: 'copiedWithItsBarrier',
    step: 'restoring',
    steps: 50,
    breaks: ['noTwoVotesAtOneHeight'],
  },
  {
    name: 'endBeforeBarrierHeld',
    defect: 'RC3: a master ends a recovery by the logs that its predecessor has read, before its own barrier is held',
    start: 'recoveryPutBack',
    step: 'apart',
    steps: 25,
    breaks: ['noTwoVotesAtOneHeight'],
  },
  {
    name: 'endingNotSpared',
    defect: 'the assumption: a put-back spares only the mark, although the end of the recovery is on its way',
    start: 'endOnItsWay',
    step: 'apart',
    steps: 25,
    breaks: ['noTwoVotesAtOneHeight'],
  },
  {
    name: 'acknowledgedNotSpared',
    defect:
      'the assumption: a put-back spares only what is held, not what the master will hold when an acknowledgement arrives',
    start: 'ackOnItsWay',
    step: 'apart',
    steps: 25,
    breaks: ['noTwoVotesAtOneHeight'],
  },
  {
    name: 'passedBeforeStored',
    defect: 'GU2: a standby passes on a vote whose entry it has not stored',
    start: 'withStandby',
    step: 'passingInSwitches',
    steps: 25,
    breaks: ['noTwoVotesAtOneHeight'],
  },
  {
    name: 'passedByOneOfTwo',
    defect: 'GU2: a master offers a vote to one of two standbys',
    start: 'withTwoStandbys',
    step: 'passingInSwitches',
    steps: 30,
    breaks: ['noTwoVotesAtOneHeight'],
  },
  {
    name: 'offeredBeforeSynced',
    defect: 'GU2: a master offers a vote before its own fsync',
    start: 'withStandby',
    step: 'passingInSwitches',
    steps: 25,
    breaks: ['heldIsOnEveryElectableNode'],
  },
  {
    name: 'passedNotSpared',
    defect: 'the assumption: a put-back need not spare a vote that was passed on, if its acknowledgement was lost',
    start: 'passedUnacknowledged',
    step: 'restoring',
    steps: 50,
    breaks: ['noTwoVotesAtOneHeight'],
  },
]

export const MUTANT_SAMPLES = 1_000
