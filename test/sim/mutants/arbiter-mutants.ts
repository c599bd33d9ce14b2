/** Defects of the register that arbiter nodes keep (MJ1). */
import { type Mutant, mutant } from './mutant.ts'

const DEFECTS: readonly Mutant[] = [
  mutant(
    'told-before-decided',
    'an arbiter node reports a decision with one acceptance too few',
    'mastership/arbiter/proposer.ts',
    'if (signatures.size < needed) return',
    'if (signatures.size < needed - 1) return',
  ),
  mutant(
    'minority-decides',
    'half of the arbiter nodes, rounded down, count as a majority',
    'mastership/arbiter/ballot.ts',
    'return Math.floor(nodes.length / 2) + 1',
    'return Math.floor(nodes.length / 2)',
  ),
  mutant(
    'lower-ballot-taken-up',
    'a proposal builds on the value with the lowest ballot',
    'mastership/arbiter/quorum.ts',
    'if (isAbove(accepted.ballot, base?.ballot ?? null)) base = accepted',
    'if (base === null || !isAbove(accepted.ballot, base.ballot)) base = accepted',
  ),
  mutant(
    'accepts-below-its-promise',
    'an arbiter node accepts a ballot below the one it has promised',
    'mastership/arbiter/acceptor.ts',
    'if (seat.promised !== null && compareBallots(ballot, seat.promised) < 0) {',
    'if (seat.promised !== null && ballot.counter < 0) {',
  ),
  {
    name: 'lost-disk-votes',
    what: 'an arbiter node that lost its disk votes as if it had never promised anything',
    patches: [
      {
        file: 'shared/src/core/mastership/arbiter/machine.ts',
        find: "votingStatus: { kind: 'asking', told: new Map() },",
        replace: "votingStatus: seat.accepted === null ? { kind: 'fresh' } : { kind: 'asking', told: new Map() },",
      },
      {
        file: 'shared/src/core/mastership/arbiter/acceptor.ts',
        find: "if (votingStatus.kind === 'asking' || (votingStatus.kind === 'fresh' && !founding)) {",
        replace: "if (votingStatus.kind === 'asking') {",
      },
      {
        file: 'shared/src/core/mastership/arbiter/quorum.ts',
        find: 'const founded = held.length >= majority',
        replace: 'const founded = held.length > 0 && promises.size >= majority',
      },
    ],
    wants: { focus: ['wipe', 'rivals', 'cut'], network: [1, 3] },
  },
  mutant(
    'votes-at-its-start',
    'an arbiter node votes right after its start, whatever its disk holds',
    'mastership/arbiter/machine.ts',
    "votingStatus: { kind: 'asking', told: new Map() },",
    "votingStatus: seat.accepted === null ? { kind: 'asking', told: new Map() } : { kind: 'seated' },",
    { focus: ['seatPutBack', 'rivals', 'cut'], network: [1, 3] },
  ),
  mutant(
    'older-value-taken',
    'a starting arbiter node keeps its own value, although others tell it of a newer one',
    'mastership/arbiter/memory.ts',
    'if (accepted === null || !isNewer(accepted, newest)) continue',
    'if (accepted === null || newest !== null) continue',
    { focus: ['seatPutBack', 'rivals', 'cut'], network: [1, 3] },
  ),
  mutant(
    'stored-view-shown',
    'a restarted arbiter node shows the view on its disk before it has read from a majority',
    'mastership/arbiter/machine.ts',
    'hasRead: false',
    'hasRead: true',
    { focus: ['forgottenPromise'], network: [1, 3], safetyMs: 16_000, commitMs: 15 },
  ),
]

export const ARBITER_MUTANTS: readonly Mutant[] = DEFECTS.map((defect) => ({ ...defect, ofArbiterNodes: true }))
