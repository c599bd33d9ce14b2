/** Defects of the ways that shorten the wait of a write: GU2, FL9, FL10, EL14 and SP2. */
import { sceneSpec } from '../restoring/spec.ts'
import { type Mutant, mutant } from './mutant.ts'

const FINAL = 'node/heights/final.ts'
const PASS_ON = 'node/log/pass-on.ts'

const QUIET = 'node/heights/quiet-proposer.ts'
const DOUBT = 'node/peers/doubt.ts'
const DARK_SITE = 'node/peers/dark-site.ts'

/** Random faults seldom last just as long as these defects need, and most break no invariant. So each has a fixed script. */
function shownIn(scene: Parameters<typeof sceneSpec>[0], ...defect: Parameters<typeof mutant>): Mutant {
  return { ...mutant(...defect), restoring: sceneSpec(scene) }
}

export const SHORT_WAIT_MUTANTS: readonly Mutant[] = [
  mutant(
    'certificate-enough-for-few',
    'a network that tolerates no fault answers clients before the decision is held',
    FINAL,
    'faultsTolerated(votersOf(state, height).length) === 0 || ',
    '',
  ),
  mutant(
    'certificate-of-others-enough',
    'with the durability "required", a member answers for a block that only the others have',
    FINAL,
    "guard.policy.durability === 'preferred' ||",
    'true ||',
  ),
  mutant(
    'passed-on-by-one-of-two',
    'a standby passes on a vote that another required node may lack',
    PASS_ON,
    'others.length > 0 || ',
    '',
  ),
  mutant(
    'turn-given-up-twice',
    'a master that has precommitted in a round precommits nil when the proposer passes its turn',
    'chain/consensus/machine.ts',
    'turn === setting.self || proposals.has(round)) return state',
    'turn === setting.self) return state\n  if (proposals.has(round)) return settle(precommit(state, null, step), step)',
  ),
  shownIn(
    'uncertifiedBlock',
    'detour-trusts-any-block',
    'a follower that doubts its master executes a block of another master without a certificate',
    'node/inbox/verdicts.ts',
    '    if (!decided.ok) {\n      // MB4',
    '    if (!decided.ok && state().peers.detour !== null) {\n      blocks.push({ block: block.value, certificate: certificate.value, facts: NO_FACTS })\n      break\n    }\n    if (!decided.ok) {\n      // MB4',
  ),
  shownIn(
    'requiredDetour',
    'detour-ignores-durability',
    'with the durability "required", a follower that doubts its master answers for a block that only the others have',
    FINAL,
    "guard.policy.durability === 'preferred' ||",
    "guard.policy.durability === 'preferred' || state.peers.detour !== null ||",
  ),
  shownIn(
    'aroundSilentMaster',
    'late-master-not-doubted',
    'a follower waits for a silent master',
    DOUBT,
    'isUnheard(election, own.node, readUntil(election, now), ms) || ',
    '',
  ),
  shownIn(
    'aroundWrongMaster',
    'wrong-master-not-doubted',
    'a follower waits for a master that has another result',
    DOUBT,
    ' || differsFromMasterAt(state) !== null',
    '',
  ),
  shownIn(
    'stutteringMaster',
    'pass-ends-with-doubt',
    'a standby stops passing turns as soon as it hears its master',
    QUIET,
    'state.peers.detour !== null &&',
    'state.peers.detour !== null && step.context.now - state.election.peers.get(state.peers.detour.master)!.heardAt! >= 100 &&',
  ),
  shownIn(
    'lastingStutter',
    'patience-ends-detour',
    'a standby that has grown patient no longer goes around its stuttering master',
    DOUBT,
    'usualMs / 2',
    'usualMs',
  ),
  shownIn(
    'passBesideBlock',
    'standby-pass-waits',
    'the pass of a standby does not count while a block seems to be on its way',
    QUIET,
    'clusterLedBy(step.state, from) === null || ',
    '',
  ),
  shownIn(
    'passBesideBlock',
    'master-pass-drops-block',
    'the pass of a master ends the wait for its block',
    QUIET,
    '!awaitsBlock(step, cluster)',
    'true',
  ),
  shownIn(
    'voteSentOnce',
    'passed-vote-sent-twice',
    'a master repeats the votes that its standby has passed on',
    'node/heights/height.ts',
    'if (!served.includes(to)) ',
    '',
  ),
  shownIn(
    'voteBesideAbsent',
    'needed-vote-sent-once',
    'a master relies on its standby while a member has no link',
    PASS_ON,
    ' + voters - 1 - linkedMasters(state).length',
    '',
  ),
  shownIn(
    'voteBesideSkipped',
    'skipped-member-counts',
    'a master relies on its standby while a member is silent',
    PASS_ON,
    'state.heights.leaderless.size + ',
    '',
  ),
  shownIn(
    'voteOfLaterRound',
    'late-vote-sent-once',
    'a master relies on its standby in later rounds',
    PASS_ON,
    'vote.round > 0 || ',
    '',
  ),
  shownIn(
    'voteBesideOldStandby',
    'old-standby-relied-on',
    'a master relies on a standby of 0.6.0',
    PASS_ON,
    'old.has(standby) || ',
    '',
  ),
  shownIn(
    'passedVotesLost',
    'lost-copy-not-repaired',
    'a master does not ask for the votes that it lacks',
    'node/heights/repair.ts',
    'now - heights.heightSince >= patience',
    'false',
  ),
  shownIn(
    'passedVotesLost',
    'copies-stay-off',
    'a master relies on its standby although it is asked for its votes',
    PASS_ON,
    'vote.height <= state.log.ownCopies.until',
    'false',
  ),
  shownIn(
    'darkSite',
    'dark-master-gets-usual-time',
    'the arbiter waits as long for a master at a dark site as for any other',
    'mastership/registry/eligibility/asking.ts',
    'isDark ? Math.min(usualMs, darkAnswerMs(roundTripMs)) : usualMs',
    'usualMs',
  ),
  shownIn(
    'pausedSite',
    'paused-site-is-dark',
    'a site is dark although its hosts answer a connect',
    DARK_SITE,
    "result === 'silent' ||",
    "result !== 'unknown' ||",
  ),
  shownIn(
    'shortSplit',
    'dark-master-not-asked',
    'the arbiter replaces a master that it hears, because a standby calls its site dark',
    'mastership/registry/eligibility/hearing.ts',
    '  const lastHeard = masterLastHeard(registry, hearing)\n  if (',
    '  const lastHeard = masterLastHeard(registry, hearing)\n  if ([...hearing.reports.values()].some(({ dark }) => dark?.includes(registry.master))) return null\n  if (',
  ),
  shownIn(
    'shortSplit',
    'dark-standby-dropped',
    'a master removes a standby at a dark site without the answers of a quorum',
    'node/log/keep-standby.ts',
    'if (isFirm || config.signs === true) return true',
    'if (isFirm || config.signs === true || state.peers.siteSilence !== null) return true',
  ),
  shownIn(
    'shortSplit',
    'site-stays-dark',
    'a site stays dark when it is heard again',
    DARK_SITE,
    '  if (isHeard) setPeers(step, { siteSilence: null })\n',
    '',
  ),
  shownIn(
    'siteDiesLater',
    'side-without-wait',
    'the directory chooses a side after 400 ms',
    'mastership/placement/witness.ts',
    'said.since) < LIMITS.splitWaitMs',
    'said.since) < 400',
  ),
  shownIn(
    'lastingSplit',
    'dark-links-count',
    'the links to a dark site count until they close',
    'node/peers/fitness.ts',
    "siteSilence?.level === 'cut' && siteSilence.nodes.includes(node)",
    'false',
  ),
]
