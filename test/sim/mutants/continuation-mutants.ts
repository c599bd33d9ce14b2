/** Defects of giving up blocks (RC5). */
import { type Mutant, mutant } from './mutant.ts'

const KNOWN = 'membership/known-members.ts'

const DEFECTS: readonly Mutant[] = [
  mutant(
    'late-member-signs-nothing',
    'a member that recovers late votes for a block that does not name its token',
    'node/heights/height.ts',
    'return isOmitted ?',
    'return isOmitted && tokens.length === 0 ?',
  ),
  mutant(
    'given-up-changes-stay',
    'a continuation voids no change',
    KNOWN,
    'if (first === undefined) return',
    'if (known) return',
  ),
  mutant(
    'given-up-change-returns',
    'a proof from the given-up chain is taken again',
    KNOWN,
    ' && givenUpBy(continuationsOf(known), mark) === null',
    '',
  ),
  mutant(
    'one-member-gives-up',
    'the only founder undoes what it has decided with later members',
    KNOWN,
    'return signed >= needed',
    'return signed >= 0',
  ),
  mutant(
    'continuation-voids-itself',
    'a continuation also rolls back the blocks that follow from it',
    '../formats/members/continuation.ts',
    'compareTokens(named, signer) < 0',
    'compareTokens(named, signer) <= 0',
  ),
  mutant(
    'continuation-voids-the-past',
    'a continuation also gives up earlier blocks',
    '../formats/members/continuation.ts',
    'block.height > height && ',
    '',
  ),
  mutant(
    'given-up-chain-unnoticed',
    'a node does not compare its chain with a continuation',
    'node/log/given-up-chain.ts',
    'if (by !== null) markGivenUp',
    'if (by === undefined) markGivenUp',
  ),
  mutant(
    'foreign-continuation-stops',
    'a node acts on a continuation whose kept block is not its own',
    'node/log/given-up-chain.ts',
    'own === null || own === block ? null :',
    'own !== undefined ? null :',
  ),
  mutant(
    'given-up-master-leads',
    'a master goes on although it knows that its chain is given up',
    'node/after-step.ts',
    '  stopIfGivenUp(step)\n',
    '',
  ),
]

export const CONTINUATION_MUTANTS = DEFECTS.map((defect) => ({ ...defect, givingUp: true }))
