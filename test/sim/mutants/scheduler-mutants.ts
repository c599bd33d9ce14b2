/** Defects of the order in which a node commits and sends. */
import { type Mutant, mutant } from './mutant.ts'

const FILE = 'node/step-scheduler.ts'

export const SCHEDULER_MUTANTS: readonly Mutant[] = [
  {
    ...mutant(
      'sent-before-commit',
      'the outputs of a batch leave when its commit begins, not when it ends',
      FILE,
      'return this.#uncommitted.length > 0',
      `const needsCommit = this.#uncommitted.length > 0
      this.committed()
      return needsCommit`,
    ),
    by: 'GU2 signs only what is held',
  },
  mutant(
    'later-step-passes-commit',
    'a step without a promise of its own does not wait for the promise of an earlier step',
    FILE,
    'this.#uncommitted.length > 0 || step.write.some(isPromise)',
    'step.write.some(isPromise)',
  ),
]
