/** The runs of `restore.qnt` (RG2, RG13, RC3), and their expected results. */
import type { Mutant, SpecRun } from './runs.ts'

const INVARIANT = 'nothingReplacedWithoutConsent'
/** The length of `ROUND` in the spec. */
const ROUND_STEPS = 23

const run = (name: string, init: string): SpecRun => {
  return { spec: 'restore', name, init, step: 'step', samples: 400, steps: 5 * ROUND_STEPS, traces: 0 }
}
const defect = (name: string, start: string, what: string): Mutant<string> => {
  return { name, defect: what, start, step: 'step', steps: 2 * ROUND_STEPS, breaks: [INVARIANT] }
}

export const RESTORE_MODEL = {
  spec: 'restore',
  runs: [run('any disaster', 'init'), run('after a rare disaster', 'initAfterFaults')],
  invariants: [INVARIANT],
  witnesses: [
    'holdsAfterRestore',
    'holdsAfterTwoRestores',
    'twoRegistriesDecide',
    'witnessesEndRecovery',
    'operatorConsents',
    'markIsKept',
    'foundedAgain',
    'limitReached',
  ],
  mutants: [
    defect('founderSuffices', 'withStandby', 'RG2: an empty founder gets epoch 1 again, as in 0.6.0'),
    defect('forgetfulWitness', 'withStandby', 'RC3: a member that has forgotten is a witness, as in 0.6.0'),
    defect('unheardIsNone', 'oldMaster', 'RT11: a node that is not heard yet has no later copy, as in 0.6.0'),
    defect('votesNotAdopted', 'emptiedMaster', "RC4: after an order, nobody asks for the cluster's votes, as in 0.6.0"),
    defect('onlyOwnTokenCompared', 'refounded', 'RG2: a second founding goes unnoticed from its second epoch on'),
    defect('emptiedPeerAnswers', 'twoSwitches', 'RG2: an emptied node says that there is no higher token'),
    defect('promiseIgnored', 'twoRegistries', 'RG13: a node obeys the earlier registry'),
    defect('syncSetSuffices', 'unseenMaster', 'RG13: only the sync set must promise'),
    defect('versionDecides', 'backAtFirst', 'RG13: the highest version wins, whatever its token'),
    defect('markNotSigned', 'midRecovery', 'RG13: a restore loses the mark of a recovering grant'),
    defect('markNotStored', 'secondRestore', 'RG13: a second restore forgets an emptied node'),
    defect('emptiedIgnored', 'emptiedStandby', 'RG13: an emptied node starts no recovery'),
    defect('emptiedUntilTold', 'emptiedAndTold', 'RG13: an emptied node speaks for its disk before it has re-synced'),
    defect('emptiedAttachesEarly', 'emptiedStandby', 'RG13: an emptied node re-syncs under the adopted grant'),
    defect('fencedOutsideIgnored', 'fencedThird', 'RG13: a fenced node outside the sync set starts no recovery'),
    defect('aloneGoesOn', 'loneMaster', 'RG13: the only member restores beside an emptied node'),
    defect('onlyRestartedWait', 'oldMaster', 'RT11: after a restore, a master that has not restarted votes at once'),
    defect(
      'onlyBlocksFetched',
      'oldMaster',
      'RT11: after a restore, the open vote of a node that promised is not read',
    ),
    defect('laterCopyCounts', 'emptiedFollower', 'RC3: what an emptied node has copied counts as its log'),
    defect('fallbackAfterFence', 'fencedMaster', 'RC3: a mark that a fence has extended allows the fallback'),
    defect('orderedWitness', 'noWitnesses', "RC3: a master that votes by an operator's order is a witness"),
    defect('supersededWitness', 'noWitnesses', 'RC3: a master that has a successor is a witness'),
    defect('orderOutlivesLoss', 'afterOrder', "RC4: an operator's order also ends a later recovery"),
    defect('laterNodeUnnamed', 'laterCopy', 'assumption: the founder names every node'),
    defect('backupNotFrozen', 'loneMaster', 'assumption: a backup of a registry starts frozen'),
    defect('replacedRegistryReached', 'twoRegistries', 'assumption: a lost promise leads to no replaced registry'),
    defect('lengthNotKnown', 'together', "assumption: a registry that decides knows the log's length"),
  ],
} as const
