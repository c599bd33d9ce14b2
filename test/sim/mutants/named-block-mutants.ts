/** Defects of the way in which a node gets a block that a message only names (FL7). */
import { sceneSpec } from '../restoring/spec.ts'
import { type Mutant, mutant } from './mutant.ts'

export const NAMED_BLOCK_MUTANTS: readonly Mutant[] = [
  mutant(
    'body-without-hash-check',
    "a neighbour's bytes are taken for the named block without a check of their hash",
    'node/peers/block-fetches.ts',
    'fetches.length > 0 && hash(bytes) === digest',
    'fetches.length > 0',
  ),
  {
    ...mutant(
      'slow-holder-named',
      'a proposer lists a slow node as a holder of its block',
      'node/peers/block-names.ts',
      '!answersSlowly(state, node)',
      'true',
    ),
    restoring: sceneSpec('slowHolder'),
  },
]
