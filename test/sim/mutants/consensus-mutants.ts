/** Defects of consensus, of certificates and of the chain. */
import { type Mutant, mutant } from './mutant.ts'

const certificateVotes = mutant(
  'old-token-in-certificate',
  'a certificate counts votes under a token lower than that of the block',
  'chain/consensus/certificate.ts',
  'return entry !== undefined && compareTokens(vote, entry) < 0',
  'return entry === null',
)

const executedAgain = mutant(
  'executed-twice',
  'a block may contain a transaction that was executed before',
  'chain/blocks/validate-block.ts',
  // biome-ignore lint/suspicious/noTemplateCurlyInString: source text
  "if (reader.transaction(id) !== null) return refuse('transactions', `${id} was executed before`)",
  '',
)

export const CONSENSUS_MUTANTS: readonly Mutant[] = [
  mutant(
    'record-without-owner',
    'any key may change any record under version 2 of the rules',
    'ledger/owned/owned-records.ts',
    // biome-ignore lint/suspicious/noTemplateCurlyInString: source text
    'if (!acting.signers.mayWrite(current.writers)) return unauthorized(`the writers of ${key}`)\n  }',
    '}',
  ),
  mutant(
    'earlier-creators-forgotten',
    'when version 2 begins, a record belongs to its last writer',
    'chain/execution/earlier-records.ts',
    'if (version === 1) found.set(',
    'if (version > 0) found.set(',
    { focus: [], network: [4, 1], loadEveryMs: 20, rules: 1, activation: { rules: 4, from: 25 } },
  ),
  mutant(
    'lock-does-not-travel',
    'a new master does not take over the lock of its predecessor',
    'chain/consensus/resume.ts',
    'locked = { round: content.round, block: content.block }',
    'locked = null',
  ),
  mutant(
    'own-votes-forgotten',
    'a new master does not take over the votes of its predecessor',
    'chain/consensus/resume.ts',
    'acts = withVote(acts, content.round, content.type, content.block)',
    '',
  ),
  mutant(
    'quorum-too-small',
    'half of the clusters can decide',
    '../base/quorum.ts',
    'return Math.floor((clusters * 2) / 3) + 1',
    'return Math.floor(clusters / 2)',
  ),
  mutant(
    'lock-ignored',
    'a new block gets a prevote despite a lock',
    'chain/consensus/rules.ts',
    'const acceptable = judged.valid && (locked === null || locked.block === block)',
    'const acceptable = judged.valid',
    { focus: ['clogOneWay', 'bridge', 'ring'], network: [4, 1], loadEveryMs: 50 },
  ),
  mutant(
    'precommit-without-polka',
    'a block gets a precommit after the first prevotes',
    'chain/consensus/rules.ts',
    'const { quorum, total } = votesOfRound(state.votes, round).prevote\n      // L36',
    `const { total, counts } = votesOfRound(state.votes, round).prevote
      const quorum = counts.find(({ block }) => block !== null)?.block
      // L36`,
  ),
  {
    ...certificateVotes,
    patches: [
      ...certificateVotes.patches,
      {
        file: 'shared/src/core/chain/blocks/check-certificate.ts',
        find: 'if (compareTokens(vote, entry) < 0) continue',
        replace: '',
      },
    ],
  },
  {
    ...executedAgain,
    patches: [
      ...executedAgain.patches,
      {
        file: 'shared/src/core/chain/blocks/build-proposal.ts',
        find: 'if (!fits || reader.transaction(signed.id) !== null) continue',
        replace: 'if (!fits) continue',
      },
    ],
  },
  mutant(
    'conflicting-result-accepted',
    'a block that builds on a different result gets votes',
    'chain/blocks/validate-block.ts',
    'if (header.result !== tip.result) {',
    'if (header.height < 0) {',
  ),
  mutant(
    'repeated-vote-counts-again',
    'a vote that is repeated under a later token counts twice',
    'chain/consensus/tally.ts',
    'return { tally: withSlot(tally, position, renewed), outcome: RENEWED }',
    'return { tally: counted(withSlot(tally, position, renewed), vote.block, quorum), outcome: RENEWED }',
  ),
  mutant(
    'any-date-accepted',
    'a block gets prevotes however far it is dated ahead',
    'node/heights/block-date.ts',
    'time <= clock + LIMITS.blockAheadMs',
    'time > 0',
    { focus: ['stepClock'], network: [4, 1] },
  ),
  withLatePrevote(
    mutant(
      'own-proposal-forgotten',
      'a new master does not take over the proposals of its predecessor, and makes new ones',
      'node/heights/height.ts',
      '.filter((act) => act.content.height === height)',
      ".filter((act) => act.content.height === height && act.content.kind === 'vote')",
      { focus: ['killProposer'], network: [2, 3], loadEveryMs: 20 },
    ),
  ),
]

/** No defect: a proposer prevotes only when its proposal is signed. Otherwise both entries are held together, and the prevote hides a forgotten proposal. */
function withLatePrevote(defect: Mutant): Mutant {
  const find = 'return state.locked === null ? prevote(proposed, block, step) : proposed'
  const patch = { file: 'shared/src/core/chain/consensus/machine.ts', find, replace: 'return proposed' }
  return { ...defect, patches: [...defect.patches, patch] }
}
