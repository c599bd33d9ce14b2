/** Defects of planned switchovers. */
import { type Mutant, mutant, type Wanted } from './mutant.ts'

const CLAIM = 'shared/src/core/mastership/registry/grants/claim.ts'
const SWITCHOVER = 'shared/src/core/mastership/registry/grants/switchover.ts'
const CANDIDATES = 'shared/src/core/mastership/election/candidates.ts'

/** Needs several patches: the claiming node, the check whether the switch is due, and the grant would each refuse it. */
const outside: Mutant = {
  name: 'planned-outside-the-sync-set',
  what: 'a planned switch to a node outside the sync set becomes due and is granted',
  patches: [
    {
      file: 'shared/src/core/mastership/election/detection.ts',
      find: 'registry(state)?.syncSet.includes(state.config.node) !== true',
      replace: 'registry(state) === null',
    },
    {
      file: CANDIDATES,
      find: "if (why !== 'lost' && !known.syncSet.includes(config.node)) return",
      replace: "if (why !== 'lost' && why !== 'planned' && !known.syncSet.includes(config.node)) return",
    },
    {
      file: SWITCHOVER,
      find: 'if (!registry.syncSet.includes(node)) return',
      replace: 'if (!registry.nodes.has(node)) return',
    },
    {
      file: CLAIM,
      find: "if (registry.syncSet.includes(claim.node) || claim.evidence.kind === 'lost') return null",
      replace:
        "if (registry.syncSet.includes(claim.node) || ['lost', 'planned'].includes(claim.evidence.kind)) return null",
    },
  ],
}

const barred: Mutant = {
  name: 'planned-past-a-bar',
  what: 'a planned switch to a barred node becomes due and is granted',
  patches: [
    {
      file: CANDIDATES,
      find: 'if (known.bars.includes(config.node) && !goesOn) return',
      replace: "if (known.bars.includes(config.node) && why !== 'own' && why !== 'planned') return",
    },
    {
      file: SWITCHOVER,
      find: 'const wrong = electionRefusal(registry, registered, wallClock)',
      replace: 'const wrong = electionRefusal(registry, registered, wallClock, [])',
    },
    {
      file: CLAIM,
      find: 'barsAgainst(registry, hearing, claim, context),',
      replace: "claim.evidence.kind === 'planned' ? [] : barsAgainst(registry, hearing, claim, context),",
    },
  ],
}

const ALL: readonly Mutant[] = [
  outside,
  barred,
  mutant(
    'planned-in-a-pause',
    'a planned switch is granted during a pause',
    'mastership/registry/grants/claim.ts',
    'const paused = pauseRefusal(',
    "const paused = claim.evidence.kind === 'planned' ? null : pauseRefusal(",
  ),
  mutant(
    'planned-before-its-time',
    'a planned switch is due before its time',
    'mastership/registry/grants/switchover.ts',
    'const dueIn = (switchover.due ? switchover.until : switchover.at) - wallClock',
    'const dueIn = switchover.due ? switchover.until - wallClock : 0',
  ),
  {
    name: 'planned-to-and-fro',
    what: 'a planned switch back does not wait for the settle time',
    patches: [
      {
        file: 'shared/src/core/mastership/registry/planner/limits.ts',
        find: "(evidence.kind === 'resigned' || evidence.kind === 'planned') && !isForced",
        replace: "evidence.kind === 'resigned' && !isForced",
      },
      { file: SWITCHOVER, find: 'settlingFor(holdsOf(registry), node, wallClock)', replace: 'null' },
    ],
  },
]

const WANTS: Wanted = { focus: ['switchover', 'switchoverDisturbed', 'order', 'kill'], network: [1, 3] }

const AWAY: Wanted = { focus: ['goHome'], network: [4, 2], safetyMs: 30_000, loadEveryMs: 500 }

const HOME: readonly Mutant[] = [
  mutant(
    'home-at-once',
    'a master goes home without waiting',
    'node/moves/way-home.ts',
    ' || view.now - memory.calmSince < waitMs(view)',
    '',
    AWAY,
  ),
  mutant(
    'all-go-home-together',
    'a master goes home in the slot of another cluster',
    'node/moves/way-home.ts',
    'if (!isItsSlot(memory, view)) return { memory, goes: null }',
    '',
    AWAY,
  ),
]

export const SWITCHOVER_MUTANTS: readonly Mutant[] = [...ALL.map((each) => ({ ...each, wants: WANTS })), ...HOME]
