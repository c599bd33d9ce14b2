/** Defects of what a cluster signs for a foreign engine (SG1 to SG3). */
import { type Mutant, mutant, type Wanted } from './mutant.ts'

const HELD = "writeEntry(step, { kind: 'signature', state }, { kind: 'signature', request, date })\n}\n\n/** SG3"
const OTHER_SIGNER: Wanted = { focus: ['otherSigner'], network: [2, 2], engines: true }

const GATE = 'mastership/signer/sign-gate.ts'
const OF_FENCE = [
  mutant(
    'no-fence',
    'a master that is alone in its sync set signs, so that the other nodes cannot fence it',
    'mastership/guard/held.ts',
    "if (state.policy.durability === 'required' && role.required.syncSet.length < 2) return role.held",
    '',
  ),
  mutant(
    'no-abstention',
    'a recovering master signs as soon as it has fenced its predecessor',
    GATE,
    'height < until || !(date > fence.seen.at)',
    'false',
  ),
  mutant(
    'fence-not-awaited',
    'a recovering master waits for the chain before it has fenced its predecessor',
    GATE,
    'fence.seen === null && !hasFenced',
    'false',
  ),
  mutant(
    'old-blocks-end-abstention',
    'blocks from before the fence count as a chain that has moved',
    GATE,
    ' || !(date > fence.seen.at)',
    '',
  ),
].map((defect): Mutant => ({ ...defect, by: 'SG1 one signature for each height, round and step' }))

const RELEASE = 'mastership/signer/release.ts'
const OF_COMMANDS = [
  mutant(
    'release-trusts-own-log',
    'release believes a node that it was the last master',
    RELEASE,
    'unknown.length > 0 && !hasStoppedLast',
    'false',
  ),
  mutant(
    'release-ignores-other-states',
    'release reads only the log of its own node',
    RELEASE,
    'states.map(({ last }) => last)',
    '[own.last]',
  ),
  mutant(
    'stops-last-unheard',
    'a master that was cut off marks that it has stopped last',
    RELEASE,
    'standbys.every((node) => stopped.has(node)) && (!othersCanRecover || stopped.size > 0)',
    'true',
  ),
  mutant(
    'confirmation-obeyed',
    'the cluster signs after an order while the chain shows another signer',
    GATE,
    'isDeclared && hasRecentVote(read) && !view.isStalled()',
    'false',
  ),
  mutant(
    'first-signature-unordered',
    'a cluster that has never signed needs no order if the chain shows no vote of the validator',
    GATE,
    "if (isFirst) return { kind: 'not-adopted' }",
    '',
  ),
  mutant(
    'order-checked-once',
    'a master does not read the chain again while it waits for a declared height',
    GATE,
    'if (isOnlyNamed(state)) return false',
    '',
  ),
]

const ofShares = (name: string, what: string, file: string, find: string, replace: string) =>
  mutant(name, what, `mastership/signer/shares/${file}.ts`, find, replace)
const OF_SHARES = [
  ofShares('nonce-used-twice', 'a holder keeps a nonce that has signed', 'giver', 'this.#nonces.delete(split)', ''),
  {
    name: 'holder-trusts-master',
    what: 'a holder gives its part for whatever its master asks',
    patches: ['if (objection !== null) return objection', ' ?? this.#record.objection(entry)'].map((find) => ({
      file: 'shared/src/core/mastership/signer/shares/giver.ts',
      find,
      replace: '',
    })),
  },
  ofShares(
    'no-echo',
    'a holder does not ask the other holders',
    'giver',
    '(node) => node !== self && node !== from',
    '() => false',
  ),
  ofShares('echo-believed', 'a holder takes an entry on the word of one node', 'record', 'vouched.by !== from && ', ''),
  ofShares(
    'earlier-master-not-awaited',
    'a new master signs before the earlier one has ended',
    'collector',
    'if (this.#awaitsHolders(job)) return',
    '',
  ),
]

export const SIGNER_MUTANTS: readonly Mutant[] = [
  ...[...OF_FENCE, ...OF_COMMANDS, ...OF_SHARES].map((defect) => ({ ...defect, validator: true })),
  mutant(
    'signs-a-place-twice',
    'another vote for the same height, round and step is signed',
    'mastership/signer/sign-rules.ts',
    'if (last !== null && order <= 0)',
    'if (last !== null && order < 0)',
  ),
  mutant(
    'lock-of-engine-forgotten',
    'a new master signs for another block than its predecessor has precommitted',
    'mastership/signer/sign-rules.ts',
    'const earlierLock = lock?.height === height && compareTokens(lock.token, token) < 0 ? lock : null',
    'const earlierLock = lock?.height === height && compareTokens(lock.token, token) > 0 ? lock : null',
  ),
  mutant(
    'signature-before-its-record',
    'a signature leaves before its entry is held',
    'node/log/sign-for-engine.ts',
    HELD,
    `writeEntry(step, { kind: 'signature', state }, null)
  step.send.push({ kind: 'signature', token: step.state.guard.token, request, date })\n}\n\n/** SG3`,
  ),
  mutant(
    'chain-read-once',
    'a master looks for another signer only before its first signature',
    'mastership/signer/sign-gate.ts',
    'this.#isHistoryChecked && isNext && ',
    'this.#isHistoryChecked && ',
    OTHER_SIGNER,
  ),
  mutant(
    'fenced-signer-ends-with-the-chain',
    'a stopped signer is taken to have signed nothing above the last block',
    'mastership/signer/sign-gate.ts',
    '(yield* readChain()).height + 1',
    '(yield* readChain()).height',
    OTHER_SIGNER,
  ),
]
