/** The runs of the register of arbiter nodes (MJ1). The names are those of `majority.qnt` and `register.qnt`. */
import type { Mutant, SpecRun } from './runs.ts'

export const REGISTER_INVARIANTS = [
  'oneValuePerVersion',
  'oneTokenOneNode',
  'decidedIsTakenUp',
  'knownIsDecided',
  'promisesHold',
  'votesKeepPromises',
] as const
export type RegisterInvariant = (typeof REGISTER_INVARIANTS)[number]

export const REGISTER_WITNESSES = [
  'minorityTakenUp',
  'wipedIsReseated',
  'putBackCatchesUp',
  'rivalsBothEnd',
  'threeMasters',
  'twoDisksInTurn',
  'lateVote',
  'foundedAfterALoss',
] as const

export const REGISTER_RUNS: readonly SpecRun[] = [
  { spec: 'majority', name: 'a founded register', init: 'init', step: 'step', samples: 100, steps: 60, traces: 40 },
  { spec: 'majority', name: 'rivals', init: 'init', step: 'contending', samples: 80, steps: 60, traces: 40 },
  { spec: 'majority', name: 'a new register', init: 'empty', step: 'beginning', samples: 120, steps: 50, traces: 40 },
]

export const REGISTER_MUTANTS: readonly Mutant<RegisterInvariant>[] = [
  {
    name: 'promiseNotWritten',
    defect: 'MJ1: a promise is not on disk, and is lost with the process',
    start: 'founded',
    step: 'step',
    steps: 60,
    breaks: ['promisesHold'],
  },
  {
    name: 'lostDiskVotes',
    defect: 'MJ1: a node with a lost disk votes at once, instead of asking all others what it may have promised',
    start: 'founded',
    step: 'step',
    steps: 60,
    breaks: ['decidedIsTakenUp', 'promisesHold'],
  },
  {
    name: 'votesAtOnce',
    defect: 'MJ1: a node whose disk was put back to an earlier state votes right after its start',
    start: 'founded',
    step: 'step',
    steps: 60,
    breaks: ['decidedIsTakenUp', 'promisesHold'],
  },
  {
    name: 'olderIsTaken',
    defect: 'MJ1: a starting node takes the oldest value that it holds or is told of',
    start: 'founded',
    step: 'restoring',
    steps: 60,
    breaks: ['decidedIsTakenUp', 'oneValuePerVersion'],
  },
  {
    name: 'votesAddUp',
    defect: 'MJ1: votes of different ballots are added up',
    start: 'founded',
    step: 'contending',
    steps: 60,
    breaks: ['knownIsDecided'],
  },
  {
    name: 'lowestTakenUp',
    defect: 'MJ1: a proposal builds on the value with the lowest ballot, not the highest',
    start: 'founded',
    step: 'contending',
    steps: 60,
    breaks: ['oneValuePerVersion', 'decidedIsTakenUp'],
  },
  {
    name: 'toldBeforeDecided',
    defect: 'MJ1: a node reports a decision with one vote too few',
    start: 'founded',
    step: 'contending',
    steps: 60,
    breaks: ['knownIsDecided'],
  },
  {
    name: 'acceptsBelowPromise',
    defect: 'MJ1: a node accepts a ballot below the one it has promised',
    start: 'founded',
    step: 'contending',
    steps: 60,
    breaks: ['promisesHold'],
  },
  {
    name: 'oneHolderIsNoSeat',
    defect:
      'MJ1: a node with a lost disk starts empty when only one other disk has the first value, although that value may be decided',
    start: 'halfFounded',
    step: 'beginning',
    steps: 60,
    breaks: ['decidedIsTakenUp'],
  },
]
