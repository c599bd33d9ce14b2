/** Defects of the decision which blocks must stay. */
import { type Mutant, mutant, type Wanted } from './mutant.ts'

const FILE = 'chain/retention/needed-blocks.ts'
const DROPPING: Wanted = { focus: [], network: [4, 1], safetyMs: 5_000, rules: 4, activation: undefined, blocksKept: 2 }

const OF_LAST_COPY: readonly Mutant[] = [
  mutant(
    'last-copy-on-short-disk',
    'the last copy goes when the disk is short',
    FILE,
    'forItself, firstWithoutCopy,',
    'forItself, isDiskShort ? Infinity : firstWithoutCopy,',
  ),
  mutant(
    'dropping-peer-counts',
    'the blocks of a peer count as a copy although that peer drops them too',
    'chain/retention/copies.ts',
    '...(lasts ? [{ from: first, to: height }] : []),',
    '{ from: first, to: height },',
  ),
]

const DEFECTS: readonly Mutant[] = [
  ...OF_LAST_COPY.map((defect): Mutant => ({ ...defect, by: 'RT6 the last copy of a block stays' })),
  {
    ...mutant(
      'dropped-before-archived',
      'a node drops blocks that its archive lacks',
      FILE,
      'Math.min(flushed, unarchived)',
      'flushed',
    ),
    by: 'AR1 a block stays until it is archived',
  },
]

export const RETENTION_MUTANTS: readonly Mutant[] = DEFECTS.map((defect) => ({ ...defect, wants: DROPPING }))
