/** The run of `restore.qnt` (RG13), and its expected results. */
import type { Mutant, SpecRun } from './runs.ts'

const defect = (name: string, what: string, start: string, breaks: string, step = 'calm'): Mutant<string> => {
  return { name, defect: what, start, step, steps: 80, breaks: [breaks] }
}

export const RESTORE_MODEL = {
  spec: 'restore',
  runs: [
    { spec: 'restore', name: 'restores', init: 'init', step: 'step', samples: 300, steps: 150, traces: 0 },
  ] satisfies SpecRun[],
  invariants: ['electableHasWhatIsHeld', 'leaderHasWhatIsHeld', 'oneRegistryPerGeneration', 'noEndedRecoveryRestarts'],
  witnesses: [
    'holdsAfterRestore',
    'twoRegistriesDecide',
    'restoredTwice',
    'grantAfterPromise',
    'restoreAndEmptiedDisk',
    'restoreAndFallback',
  ],
  mutants: [
    defect('backupNotFrozen', 'RG8: a backup decides, as in 0.5.0', 'removalRecorded', 'leaderHasWhatIsHeld', 'step'),
    defect(
      'endNotShown',
      'RG13: only the grant tells of a recovery, as in 0.5.0',
      'afterRecovery',
      'noEndedRecoveryRestarts',
    ),
    defect('promiseIgnored', 'RG13: a node obeys the earlier registry', 'removalRecorded', 'leaderHasWhatIsHeld'),
    defect('syncSetSuffices', 'RG13: only the sync set must promise', 'hiddenMaster', 'leaderHasWhatIsHeld'),
    defect('emptiedIgnored', 'RG13: an emptied node starts no recovery', 'emptiedMaster', 'leaderHasWhatIsHeld'),
    defect('promisedTwice', 'RG13: a generation is promised twice', 'withStandby', 'oneRegistryPerGeneration', 'step'),
  ],
} as const
