/** Defects of the diagnosis, each with the check of `sim/diagnosis` that must catch it. */

import type { Check } from '../diagnosis/judge.ts'
import { mutant } from './mutant.ts'

const caughtBy = (check: Check, ...defect: Parameters<typeof mutant>) => ({ ...mutant(...defect), check })

export const DIAGNOSIS_MUTANTS = [
  caughtBy(
    'true',
    'member-lost-with-one-node',
    'A member counts as down when one of its nodes is.',
    '../insight/problems.ts',
    '!nodes.some(hasProcess)',
    '!nodes.every(hasProcess)',
  ),
  caughtBy(
    'true',
    'old-registry-believed',
    'A registry from a backup says who is master.',
    '../../../node-runtime/src/operator/console/local/merge.ts',
    '{ ...later, frozen, version }',
    'best',
  ),
  caughtBy(
    'complete',
    'ordinary-node-not-missed',
    'A dead node outside the sync set is no problem.',
    '../insight/problems.ts',
    "node.role !== 'master' &&",
    "node.role === 'standby' &&",
  ),
  caughtBy(
    'effective',
    'advice-for-one-cause',
    'To do has only the steps of the first problem.',
    '../insight/to-do.ts',
    'if (steps.length > 0) roots.push',
    'if (false) roots.push',
  ),
  caughtBy(
    'consistent',
    'restart-despite-warning',
    'A remedy may restart the nodes that must keep running.',
    '../insight/problems.ts',
    'mustRun: names(needed)',
    'mustRun: []',
  ),
  caughtBy(
    'warned',
    'resume-without-warning',
    'The command that ends a pause comes without its cause.',
    '../insight/steps.ts',
    ", undoes: 'pause'",
    '',
  ),
  caughtBy(
    'self-repairing',
    'eviction-waited-out',
    'An evicted node is left to Baton.',
    '../insight/remedies.ts',
    'return endEviction(cluster, node)',
    'return remedy([settle([cluster])])',
  ),
  caughtBy(
    'predictive',
    'forecast-without-priority',
    'An overview lacks the priorities.',
    '../insight/overview.ts',
    'role, priority, apiAddress',
    'role, apiAddress',
  ),
  caughtBy(
    'predictive',
    'explained-by-name',
    'The registry announces the successor with the lowest name.',
    'mastership/registry/operators/explain.ts',
    'successorsIn(registry, others)',
    'others.sort()',
  ),
]
