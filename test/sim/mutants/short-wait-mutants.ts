/** Defects of the ways that shorten the wait of a write: GU2 and FL10. */
import { type Mutant, mutant } from './mutant.ts'

const FINAL = 'node/heights/final.ts'
const PASS_ON = 'node/log/pass-on.ts'

export const SHORT_WAIT_MUTANTS: readonly Mutant[] = [
  mutant(
    'certificate-enough-for-few',
    'a network that tolerates no fault answers clients before the decision is held',
    FINAL,
    'faultsTolerated(votersOf(state, height).length) === 0 || ',
    '',
  ),
  mutant(
    'certificate-of-others-enough',
    'with the durability "required", a member answers for a block that only the others have',
    FINAL,
    "guard.policy.durability === 'preferred' ||",
    'true ||',
  ),
  mutant(
    'passed-on-by-one-of-two',
    'a standby passes on a vote that another required node may lack',
    PASS_ON,
    'others.length > 0 || ',
    '',
  ),
  mutant(
    'turn-given-up-twice',
    'a master that has precommitted in a round precommits nil when the proposer passes its turn',
    'chain/consensus/machine.ts',
    'turn === setting.self || proposals.has(round)) return state',
    'turn === setting.self) return state\n  if (proposals.has(round)) return settle(precommit(state, null, step), step)',
  ),
]
