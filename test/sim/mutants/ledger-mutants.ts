/** Defects of version 4 of the ledger rules, and of the trial of blocks. */
import { type Mutant, mutant, type Wanted } from './mutant.ts'

const CALM: Wanted = { focus: [], network: [4, 1], safetyMs: 16_000, hasRival: true }

export const LEDGER_MUTANTS: readonly Mutant[] = [
  mutant(
    'places-by-key',
    'a member gets new places for open changes with each new key',
    'chain/execution/member-actions.ts',
    'if (this.#sharesPlaces && signers.some(',
    'if (part === 0 && signers.some(',
    CALM,
  ),
  mutant(
    'work-without-limit',
    'a transaction may read and write as much as it likes',
    'chain/execution/work.ts',
    'return this.spent > this.#limit',
    'return false',
    CALM,
  ),
  mutant(
    'work-for-free',
    'the quota counts only the bytes of a transaction',
    'ledger/owned/quotas.ts',
    'used + Math.min(more, left)',
    'used',
    CALM,
  ),
  mutant(
    'unpaid-in-blocks',
    'refused actions about members are proposed and prevoted',
    'chain/blocks/trial.ts',
    'return outcome.ok ? null : {',
    'return outcome !== null ? null : {',
    CALM,
  ),
  mutant(
    'module-by-one-vote',
    'one member alone changes the module',
    'chain/execution/module-votes.ts',
    'if (same < quorum(voters.length))',
    'if (same < 1)',
    CALM,
  ),
  mutant(
    'module-one-height-late',
    'the earlier module also executes the first height of the new one',
    'chain/execution/module-votes.ts',
    'first.from > chain.tip.height + 1',
    'first.from > chain.tip.height',
    CALM,
  ),
  mutant(
    'bucket-splits-once',
    'a child of a new branch stays a bucket, however full it is',
    'chain/state/branch.ts',
    'this.#isTooFull(own, depth + 1)',
    'own.length < 0',
    CALM,
  ),
  mutant(
    'date-goes-back-at-once',
    'the date goes back as soon as it is ahead of the clocks',
    'node/heights/block-date.ts',
    'tip.time > clock + LIMITS.dateWrongMs',
    'tip.time > clock',
    { focus: ['stepClock'], network: [4, 1] },
  ),
]
