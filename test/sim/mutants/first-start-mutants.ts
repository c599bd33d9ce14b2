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
      'stored.own === null ? stored.challenges : []',
      '[] as string[]',
      ALONE,
    ),
    stalls: true,
  },
  {
    ...mutant(
      'last-challenge-only',
      'a founder remembers only the challenge of its last session',
      'mastership/election/authority.ts',
      '.slice(-LIMITS.challengesKept)',
      '.slice(-1)',
      ALONE,
    ),
    stalls: true,
  },
  mutant(
    'first-grant-of-an-earlier-process',
    'a founder leads at once with a first grant that an earlier process has asked for',
    'mastership/election/mastership.ts',
    ' && !earlierChallenges.includes(grant.nonce)',
    '',
    { focus: ['forgottenFounding'], network: [1, 2], safetyMs: 4_000 },
  ),
  mutant(
    'first-epoch-granted-anew',
    'the registry grants epoch 1 again when the founder returns with another nonce, although it may have lost its disk',
    'mastership/registry/machine.ts',
    'memberSeen: (state, input) => registerNode(state, input.member),',
    `memberSeen: (state, input, context) => {
      const seen = registerNode(state, input.member)
      if (state.registry.epoch !== 1 || input.member.node !== state.registry.founder) return seen
      const founding = { nonce: input.nonce, firstNodes: [] }
      const registry = { ...seen.state.registry, status: 'unfounded', founding }
      return foundIfDue({ ...seen, state: { ...seen.state, registry } }, context)
    },`,
    { focus: ['restart', 'cutEdge'], network: [1, 2], safetyMs: 8_000 },
  ),
]
