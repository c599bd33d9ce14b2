/** Defects of tokens, of elections, and of what survives a restart. */
import { type Mutant, mutant, withLengthUnknown } from './mutant.ts'

export const ELECTION_MUTANTS: readonly Mutant[] = [
  mutant(
    'token-not-persisted',
    'a new token takes effect without being written',
    'mastership/election/mastership.ts',
    "  step.write.push({ kind: 'ownToken', own })\n",
    '',
  ),
  mutant(
    'duplicate-grant-honoured',
    'any copy of a grant that names this node makes it master, also after a restart',
    'mastership/election/mastership.ts',
    'return asked !== null && isAsked(state, grant.nonce) && compareTokens(tokenOf(grant), asked.token) === 0',
    "return role.kind !== 'master'",
  ),
  mutant(
    'lower-token-accepted',
    'a node follows a grant below its known token',
    'mastership/election/mastership.ts',
    `  if (order < 0) {
    reject(step, { code: 'LOWER_TOKEN', why: \`grant \${formatToken(seen.token)}, known \${formatToken(own!.token)}\` })
    return
  }`,
    '  if (order < 0) adopt(step, seen, grant)',
  ),
  withLengthUnknown(
    mutant(
      'empty-disk-is-whole',
      'a node with an empty disk takes its log for complete',
      'node/mastership/mastership.ts',
      "markResync(step, 'it has no log of its cluster yet')",
      '',
      { focus: ['loseEveryDisk'], network: [4, 1], safetyMs: 6_000, loadEveryMs: 200 },
    ),
  ),
  withLengthUnknown(
    mutant(
      'resync-not-persisted',
      'a restart forgets that the node must re-sync',
      'node/log/resync.ts',
      "  step.write.push({ kind: 'resync', needed: true, why, ...(cause === 'chain' && { isDiskIntact: true }) })\n",
      '',
      { focus: ['loseEveryDisk', 'restart'], network: [4, 1], safetyMs: 6_000, loadEveryMs: 200 },
    ),
  ),
  mutant(
    'seal-forgotten',
    'a resigning master continues to lead',
    'node/mastership/run-election.ts',
    "      endLeading(step, send.token, 'resigning')\n",
    '',
  ),
  mutant(
    'foreign-token-not-logged',
    "the token of another cluster is used but not written to the cluster's own log",
    'node/mastership/mastership.ts',
    '  logToken(step, mastership)\n',
    '',
  ),
  mutant(
    'foreign-token-of-the-log-not-learned',
    'a follower does not learn the tokens of other clusters from its log',
    'node/log/interpret.ts',
    "if (from === 'master') learnToken(step, content.credential)",
    '',
  ),
  mutant(
    'known-token-falls',
    'any grant of another cluster replaces the known one',
    'node/mastership/mastership.ts',
    'if (order > 0) adopt(step, mastership)',
    'if (order !== 0) adopt(step, mastership)',
  ),
  mutant(
    'answers-unknown-token',
    'a node answers a pre-vote under a token that is not on its disk',
    'mastership/election/pre-vote.ts',
    'if (compareTokens(message.token, own) > 0) {',
    'if (compareTokens(message.token, own) > 9) {',
  ),
  mutant(
    'whole-too-early',
    'a re-syncing node reports its log as complete as soon as it follows',
    'node/log/resync.ts',
    'guard.last.index >= said.durableIndex',
    'true',
  ),
]
