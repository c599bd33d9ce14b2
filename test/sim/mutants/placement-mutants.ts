/** Defects of the placement of masters. Each leaves a chain standing or slow that need not be, under faults that stay. */
import { type Mutant, mutant } from './mutant.ts'

const SINGLE_MOVE = 'mastership/placement/single-move.ts'

const STALL = 'shared/src/core/mastership/election/stall.ts'

const PLANNER = 'mastership/registry/planner'

const ALL: readonly Mutant[] = [
  mutant(
    'no-single-move',
    'a fitter standby never replaces an unfit master',
    SINGLE_MOVE,
    'if (!isUnfit(master.fitness) || !isBelow(master.fitness, standby.fitness)) return null',
    'if (standby.turn >= 0) return null',
  ),
  mutant(
    'move-for-nothing',
    'a standby replaces an unfit master although it is no fitter',
    SINGLE_MOVE,
    ' || !isBelow(master.fitness, standby.fitness)) return null',
    ') return null',
  ),
  mutant(
    'no-side',
    'the directory chooses no side',
    'mastership/placement/witness.ts',
    'if (side !== null) return { side, among,',
    'if (side?.length === 0) return { side, among,',
  ),
  mutant(
    'grant-drops-for-nothing',
    'a grant always removes the old master',
    'mastership/registry/grants/granting.ts',
    'wantsToKeep(state, input.claim, context) &&',
    'false &&',
  ),
  mutant(
    'master-drops-for-nothing',
    'a master removes its silent standby without the answers of a quorum',
    'node/log/keep-standby.ts',
    'if (isFirm || config.signs === true) return true',
    'if (isFirm || now - since >= 1_000) return true',
  ),
  mutant(
    'slow-standby-stays',
    'a master does not prefer a fast node to a slow one',
    'node/log/sync-candidates.ts',
    'slow?.isSevere === true ? 1 : 0,',
    '0,',
  ),
  mutant(
    'slow-master-stays',
    'the figures of a master do not explain its late votes',
    'node/delivery/faults.ts',
    'const slow = slownessNow(state, master)',
    'const slow = slownessNow(state, state.config.election.node)',
  ),
  mutant(
    'failing-height-not-timed',
    'no wait counts at a height that keeps failing, although f members are absent',
    'node/delivery/arrivals.ts',
    'Math.max(0, f - otherVotersBut(state, new Set(active)).length)',
    'f',
  ),
  mutant(
    'votes-not-timed',
    'no master tells another member that its votes are late',
    'node/delivery/watch.ts',
    '  tellLateVotes(step, measured)\n',
    '',
  ),
  mutant(
    'result-not-compared',
    'a standby does not hold a wrong result against its master',
    'node/delivery/faults.ts',
    'if (height === null) return null',
    'if (height === null || height >= 0) return null',
  ),
  mutant(
    'api-not-probed',
    'a standby does not hold a silent API against its master',
    'node/delivery/watch.ts',
    'isUnserved(state, master, now) ? notServing(master) : null',
    'isUnserved(state, node, now) ? notServing(master) : null',
  ),
  mutant(
    'engine-not-compared',
    'a standby does not compare the engine of its master with its own',
    'node/delivery/engine-faults.ts',
    'if (own.problem !== null || chain === null',
    'if (own.problem === null || chain === null',
  ),
  mutant(
    'errors-not-kept',
    'the arbiter forgets each error with the next',
    `${PLANNER}/errors.ts`,
    'const { counts = {}, score = 0 } = known ?? {}',
    'const { counts = {} } = known ?? {}\n  const score = 0',
  ),
  mutant(
    'failure-forgotten',
    'a node that has failed as master need not wait',
    `${PLANNER}/memory.ts`,
    '(at + pauseAfter(times, LIMITS.failureWait)) as UnixMs',
    'at',
  ),
  mutant(
    'trial-not-undone',
    'a new master that does worse than the old one gets three errors, like any other',
    `${PLANNER}/errors.ts`,
    ' || severity > (runningTrial(registry, wallClock)?.severity ?? 2)',
    '',
  ),
  mutant(
    'wrong-node-holds-no-log',
    'a master that needs a second disk refuses a node with wrong results',
    'node/delivery/told.ts',
    'word?.holdsOnly === true',
    'word?.at === -1',
  ),
  {
    name: 'resigns-after-a-stall',
    what: 'a master resigns after a stall that is over',
    patches: [
      {
        file: STALL,
        find: "from './known.ts'",
        replace: "from './known.ts'\nimport { startResigning } from './resignation.ts'",
      },
      {
        file: STALL,
        find: '  if (!authority.linkUp) return\n',
        replace: `  const heir = registry(step.state)?.syncSet.find((node) => node !== config.node)
  if (heir !== undefined) return startResigning(step, heir, false, 'it has stalled')\n`,
      },
    ],
  },
  mutant(
    'link-without-trial',
    'a link opens on a path that loses large packets',
    '../base/limits.ts',
    'linkTrialBytes: 2_000',
    'linkTrialBytes: 0',
  ),
]

/** Where a defect shows soon. */
const SITUATIONS: Readonly<Record<string, Partial<Mutant>>> = {
  // The directory makes up for a missing single move, except in clusters with their own arbiter.
  'no-single-move': { ofArbiterNodes: true },
  'move-for-nothing': { staying: { clusters: 2, strikes: ['partedSites'] } },
  // Two masters must move, and neither gains anything alone.
  'no-side': { staying: { clusters: 5, strikes: ['deadMember', 'partedSites'] } },
  'slow-standby-stays': { staying: { strikes: ['slowNode'] } },
  'slow-master-stays': { staying: { strikes: ['slowNode'] } },
  'failing-height-not-timed': { staying: { clusters: 4, nodes: 2, ailments: ['maintenance', 'narrowUplink'] } },
  'votes-not-timed': { staying: { clusters: 4, nodes: 2, ailments: ['maintenance', 'lossyUplink'] } },
  'result-not-compared': { staying: { clusters: 4, nodes: 2, ailments: ['maintenance', 'wrongResults'] } },
  'api-not-probed': { staying: { clusters: 1, nodes: 2, ailments: ['hungApi'] } },
  'engine-not-compared': { staying: { clusters: 1, nodes: 2, ailments: ['failingEngine'] } },
  'errors-not-kept': { staying: { clusters: 1, nodes: 2, ailments: ['hungApi'] } },
  'failure-forgotten': { staying: { clusters: 1, nodes: 2, ailments: ['allVotesLost'] } },
  'trial-not-undone': { staying: { clusters: 2, nodes: 2, ailments: ['narrowUplink'] } },
  'wrong-node-holds-no-log': {
    staying: { clusters: 3, nodes: 2, durability: 'required', ailments: ['wrongResults', 'restart'] },
  },
  'resigns-after-a-stall': { staying: { clusters: 1, nodes: 2, ailments: ['commonStalls'] } },
  'link-without-trial': { staying: { clusters: 3, strikes: ['lostHost'] } },
}

export const PLACEMENT_MUTANTS: readonly Mutant[] = ALL.map((each) => ({
  ...each,
  staying: {},
  ...SITUATIONS[each.name],
}))
