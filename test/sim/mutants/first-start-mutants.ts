/** Defects in how a cluster gets its first master (RG2, EL5). */
import { type Mutant, mutant } from './mutant.ts'

/** Only the founder could recover such a cluster (RG6). */
const ALONE = { focus: ['firstStart'], network: [4, 1], safetyMs: 500 } as const

export const FIRST_START_MUTANTS: readonly Mutant[] = [
  {
    ...mutant(
      'challenges-forgotten',
      'a restarted founder does not remember the challenges that it has answered',
      'node/open.ts',
      'challenges: stored.own === null ? stored.challenges : []',
      'challenges: []',
      ALONE,
    ),
    stalls: true,
  },
  {
    ...mutant(
      'last-challenge-only',
      'a founder remembers only the challenge of its last session',
      'election/authority.ts',
      '.slice(-LIMITS.challengesKept)',
      '.slice(-1)',
      ALONE,
    ),
    stalls: true,
  },
  mutant(
    'first-grant-taken-with-a-log',
    'a restarted founder takes its first grant for a new one, although its log already has entries under it',
    'node/open.ts',
    'challenges: stored.own === null ? stored.challenges : []',
    'challenges: stored.challenges',
    { focus: ['restart', 'cutEdge'], network: [1, 2], safetyMs: 8_000 },
  ),
  mutant(
    'first-epoch-granted-anew',
    'the registry grants epoch 1 again when the founder returns with another nonce, although it may have lost its disk',
    'registry/machine.ts',
    'memberSeen: (state, input) => registerNode(state, input.member),',
    `memberSeen: (state, input, context) => {
      const seen = registerNode(state, input.member)
      if (state.registry.epoch !== 1 || input.member.node !== state.registry.founder) return seen
      return found(seen.state as never, input.member, input.nonce, context)
    },`,
    { focus: ['restart', 'cutEdge'], network: [1, 2], safetyMs: 8_000 },
  ),
]
