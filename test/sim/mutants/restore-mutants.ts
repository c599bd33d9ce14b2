/** Defects of the ways in which a cluster gets its redundancy back: RG13, GU8, SP4 and PL4. */
import { posix } from 'node:path'
import type { InvariantName } from '../../support/world/invariants/scene.ts'
import { readCorpus } from '../corpus.ts'
import type { Disaster, Loss } from '../restoring/disaster-spec.ts'
import { type Move, sceneSpec } from '../restoring/spec.ts'
import type { RunSpec } from '../run/spec.ts'
import type { Mutant } from './mutant.ts'

type Change = readonly [file: string, find: string, replace: string]

const ADOPT = 'mastership/registry/operators/restore-adopt.ts'
const BEST = 'mastership/registry/eligibility/restore-best.ts'
const RESTORE = 'mastership/registry/operators/restore.ts'
const OFFER = 'mastership/registry/operators/self-restore.ts'
const MASTER = 'node/restart/master.ts'
const RUN_ELECTION = 'node/mastership/run-election.ts'
const TRANSFER = 'node/log/receive-log-transfer.ts'
const MEMORY = 'node/restart/registry-memory.ts'
const FOUNDING = 'mastership/registry/grants/founding.ts'
const CHECKED = 'chain/state/checked-state.ts'
const REPAIR = 'node/delivery/self-repair.ts'
/** The simulator plays `baton control-plane backup`, and the daemon's copy of a state. */
const JUDGE = '../../../test/sim/restoring/judge.ts'
const SCENES = '../../../test/sim/restoring/scenes.ts'

function defect(name: string, what: string, restoring: Partial<RunSpec>, ...changes: Change[]): Mutant {
  const patches = changes.map(([file, find, replace]) => ({ file: posix.join('shared/src/core', file), find, replace }))
  return { name, what, restoring, patches }
}

function move(after: Move['after'], to: Move['to'], mishap: Move['mishap'], nodes = 3): Partial<RunSpec> {
  return {
    clusters: 1,
    nodes,
    ...(nodes === 2 && { durability: 'preferred' }),
    plot: { moves: [{ after, to, mishap }] },
  }
}

/** Every member has this loss. Nodes start late, and links open later still. */
function disaster(
  [clusters, nodes]: readonly [number, number],
  history: Disaster['histories'][number],
  loss: Loss,
  others: Loss = loss,
): Partial<RunSpec> {
  const losses = Array.from({ length: clusters }, (_, at) => (at === 0 ? loss : others))
  const plan = { histories: [history], losses, isPowerCut: false, isDirectoryLost: true }
  return {
    clusters,
    nodes,
    durability: 'preferred',
    plot: { moves: [], disaster: { ...plan, startMs: 1_000, linksMs: 4_000 } },
  }
}

const INTACT: Loss = { registry: 'kept', disks: ['kept', 'kept', 'kept'] }
const EMPTIED_MASTER: Loss = { registry: 'empty', disks: ['empty', 'kept', 'kept'] }
const [REPLACED, CONTRADICTED] = [
  'no acknowledged block is replaced without consent',
  'no vote is contradicted without consent',
] as const

const by = (invariant: InvariantName, mutant: Mutant): Mutant => ({ ...mutant, by: invariant })
const off = (file: string, condition: string): Change => [file, condition, 'false']

export const RESTORE_MUTANTS: readonly Mutant[] = [
  defect(
    'old-sync-set-goes-on',
    'a master whose whole sync set has old disks is refused a new epoch, and goes on under the old one',
    sceneSpec('arbiterAfterResume'),
    off(
      'mastership/registry/eligibility/restarted.ts',
      "(claim.evidence.kind === 'own' && logIsShort(hearing, claim.node))",
    ),
  ),
  by(
    'one block per height',
    defect(
      'backup-not-frozen',
      'a backup of the control plane decides, and allows a fallback to a log that it has not heard',
      move('removal', 'backup', 'powerCut', 2),
      [JUDGE, "frozen: 'it is a backup'", 'frozen: null'],
      off('node/recovery/ending.ts', 'mark.unheard !== undefined'),
    ),
  ),
  defect(
    'later-view-ignored',
    'an old copy that lacks only a bar does not freeze',
    move('eviction', 'snapshot', 'none'),
    [RESTORE, 'view && isNewer(view, registry) ?', 'false ?'],
  ),
  by(
    'RG13 a restore needs every promise',
    defect('majority-restores', 'a restore waits only for a majority', move('removal', 'empty', 'stray'), [
      BEST,
      'return [...known].filter(',
      'return [...known].filter(() => 2 * shown.size <= known.size).filter(',
    ]),
  ),
  defect(
    'offer-to-a-stray',
    'a registry makes an offer while a node is away',
    move('nothing', 'empty', 'stray'),
    off(OFFER, 'away.length > 0'),
  ),
  defect(
    'grant-after-promise',
    'a node leads under a grant that arrives after its promise',
    move('nothing', 'empty', 'lateGrant'),
    off('mastership/election/mastership.ts', 'isPromisedAway(state, grant.mastership)'),
  ),
  defect(
    'removal-after-promise',
    'a master takes a sync set that arrives after its promise',
    move('nothing', 'empty', 'lateRemoval'),
    off('node/machine.ts', 'isPromisedAway(step.state.election, input.view)'),
  ),
  defect('promise-not-stored', 'a promise ends with the process', move('nothing', 'empty', 'crashAtPromise'), [
    MEMORY,
    "step.write.push({ kind: 'promised', promised })",
    '',
  ]),
  defect(
    'generation-promised-twice',
    'a node promises one generation to two registries',
    move('nothing', 'empty', 'rivalOffers'),
    [MEMORY, 'promised.offer.generation > (', 'promised.offer.generation >= ('],
  ),
  defect('operations-vanish', 'a restore forgets bars, orders and the pause', move('eviction', 'empty', 'none'), [
    ADOPT,
    'own, records[0], grant.node',
    'own, undefined, grant.node',
  ]),
  defect(
    'view-not-stored',
    'a node stores only its first view',
    move('eviction', 'empty', 'powerCut'),
    off(MEMORY, 'contentOf(view) !== contentOf(kept)'),
  ),
  defect(
    'revoked-node-awaited',
    'a restore waits for a revoked node outside the sync set',
    move('nothing', 'empty', 'lostNode'),
    [BEST, ' && !nodes.get(node)?.revoked', ''],
  ),
  defect('unsigned-generation-counts', 'a liar chooses the next generation', move('nothing', 'empty', 'liar'), [
    OFFER,
    '[grant, memory?.promised]',
    '[grant, memory?.promised, memory?.view]',
  ]),
  defect(
    'offers-without-pause',
    'a liar gets an offer for each freeze',
    move('nothing', 'empty', 'liar'),
    off(OFFER, 'now - at < pauseMs'),
  ),
  defect('hearsay-proves', 'an emptied node shows a grant that its peer has told it', sceneSpec('unheardAddition'), [
    BEST,
    ' && shown.memory?.hearsay === undefined',
    '',
  ]),
  defect('resync-blocks-restore', 'a standby that re-syncs shows no grant', sceneSpec('resyncingStandby'), [
    MEMORY,
    "lacksLog && restart.phase.kind === 'asking'",
    'log.resync !== null',
  ]),
  defect('wrong-result-empties', 'a restart with a wrong result counts as a lost disk', sceneSpec('restartedResync'), [
    MEMORY,
    ' && !log.isDiskIntact',
    '',
  ]),
  defect(
    'expired-token-refused',
    'an empty registry admits neither the nodes of a view nor those of a record',
    sceneSpec('expiredTokens'),
    off(OFFER, '!registry.nodes.has(one.node)'),
    ['mastership/registry/view.ts', '.map(({ node, key }) => ({ node, key }))', '.slice(0, 0)'],
  ),
  defect('unseen-bar-dropped', 'a replaced registry drops all its bars', sceneSpec('wayBack'), [
    ADOPT,
    'side.seen.includes(id) && ',
    '',
  ]),
  by(
    REPLACED,
    defect(
      'founder-does-not-wait',
      'an empty registry grants epoch 1 to an emptied founder at once',
      disaster([1, 2], 'nothing', EMPTIED_MASTER),
      off(FOUNDING, 'missingFirstNodes(before).length > 0'),
    ),
  ),
  defect(
    'founded-again',
    'an empty registry grants epoch 1 although a node has a grant',
    move('nothing', 'empty', 'none'),
    off(FOUNDING, 'hasGrant && generation === 0'),
  ),
  by(
    REPLACED,
    defect(
      'emptied-master-unmarked',
      'a restore does not miss an empty disk',
      disaster([2, 2], 'removal', EMPTIED_MASTER),
      [BEST, 'return !proves(one) ||', 'return !one || false &&'],
    ),
  ),
  by(
    REPLACED,
    defect(
      'forgetful-witness',
      'members that have lost the same blocks confirm each other',
      disaster([2, 2], 'removal', EMPTIED_MASTER),
      ['node/peers/seen-acts.ts', '(doubt && { doubt })', '{}'],
    ),
  ),
  defect(
    'lone-member-restores',
    'the only member restores its registry beside an emptied node',
    sceneSpec('hiddenMaster'),
    [BEST, 'memory?.hasWitnesses', 'true'],
  ),
  defect(
    'fenced-mark-falls-back',
    'a mark that a fence has extended allows a fallback',
    sceneSpec('fencedMaster'),
    off(ADOPT, '(fenced !== undefined && lost.length > 0)'),
  ),
  by(
    REPLACED,
    defect(
      'fenced-outsider-unmarked',
      'a fenced node counts as lost only if a stale disk has it in the sync set',
      disaster([1, 3], 'removal', { registry: 'empty', disks: ['old', 'lost', 'old'] }),
      [BEST, '(restore.fenced ?? [])', '[]'],
    ),
  ),
  by(
    REPLACED,
    defect(
      'promise-not-heard',
      'a master decides before it has heard the nodes that have promised',
      disaster([1, 3], 'nothing', { registry: 'backup', disks: ['old', 'old', 'old'], archive: 2 }),
      ['node/peers/later-copies.ts', '&& !isHeard(node))', '&& false)'],
    ),
  ),
  by(
    CONTRADICTED,
    defect(
      'own-votes-not-adopted',
      'a master that an operator lets vote ignores the votes that others hold',
      disaster([2, 2], 'removal', { registry: 'kept', disks: ['lost', 'kept', 'kept'] }, INTACT),
      ['node/heights/own-acts.ts', 'adopt(step, contentOf(act))', 'void act'],
    ),
  ),
  defect(
    'shorter-standby-believed',
    'a standby is believed although the lost log of another one was longer',
    readCorpus().find(({ spec }) => spec.seed === 242865570)!.spec,
    ['mastership/registry/eligibility/recovery.ts', 'short.length > 1', 'false'],
  ),
  defect('mark-not-signed', 'a restore does not take the mark from the grant', sceneSpec('onlyLog'), [
    ADOPT,
    'grant.lastClean ?? ',
    '',
  ]),
  defect(
    'ended-recovery-restarts',
    'a restore knows of a recovery only from the grant',
    { ...move('recovery', 'empty', 'none'), clusters: 2 },
    [ADOPT, ' && !marks.includes(null)', ''],
  ),
  defect(
    'restored-mark-forgotten',
    'a second restore forgets the lost disk that the first has marked',
    sceneSpec('secondRestore'),
    [ADOPT, 'const earlier = records.flatMap(', 'const earlier = records.slice(0, 0).flatMap('],
  ),
  defect('ordered-by-version', 'a restore takes the grant with the highest version', sceneSpec('reusedVersions'), [
    BEST,
    'compareTokens(b, a) || b.version - a.version',
    'b.version - a.version',
  ]),
  defect('fence-outlives-its-loss', 'a fence counts although its nodes have reported since', sceneSpec('liftedFence'), [
    'mastership/registry/eligibility/permissions.ts',
    '>= ageMs',
    '>= 0',
  ]),
  defect('failover-writes-record', 'a node stores the record of each clean failover', sceneSpec('quietFailover'), [
    MEMORY,
    'view.lastClean && epoch',
    'epoch',
  ]),
  defect('repair-by-rebuild', 'a repair discards the log and the promises', sceneSpec('wrongOnce'), [
    SCENES,
    'world.repair(host.node)',
    'world.repair(host.node); host.disk = new host.disk.constructor()',
  ]),
  defect(
    'repair-again-and-again',
    'a node repairs each wrong result',
    sceneSpec('wrongOnce'),
    off(REPAIR, 'wallClock - repairedAt() < ONCE_IN_MS'),
  ),
  defect(
    'repair-without-arbiter',
    'a standby restarts for a repair while no arbiter could let it follow again',
    sceneSpec('wrongInOutage'),
    off(REPAIR, '!couldFollowAgain(state)'),
  ),
  defect(
    'repair-in-one-member',
    'a standby copies a state that only its master has certified',
    sceneSpec('wrongAlone'),
    off(REPAIR, 'voter === config.election.cluster'),
  ),
  defect(
    'repair-against-the-master',
    'a node adopts a result that its master rejects too',
    sceneSpec('wrongMember'),
    [REPAIR, '< differing.at', '< 0'],
    off(REPAIR, 'holdsOnly(state, node, now)'),
  ),
  defect(
    'repair-of-many',
    'followers with a common fault repair themselves',
    sceneSpec('wrongFollowers'),
    off(REPAIR, 'holdsOnly(state, node, now)'),
  ),
  defect('entry-unchecked', 'an entry is not compared with its leaf', sceneSpec('damagedStandby'), [
    CHECKED,
    'inTree === (value && hash(value))',
    'true',
  ]),
  defect('row-unchecked', 'a row of the tree is not compared with its hash', sceneSpec('damagedMaster'), [
    CHECKED,
    'sameBytes(hashToBytes(rowHash(hash, content)), expected!)',
    'true',
  ]),
  defect('reads-unchecked', 'a block checks only the entries that it changes', sceneSpec('damagedStandby'), [
    'chain/execution/execute-block.ts',
    'if (changes.has(key)) continue',
    'continue',
  ]),
  defect(
    'changes-unchecked',
    'a block takes a lost entry for a new one',
    sceneSpec('damagedAlone'),
    off('chain/state/bucket.ts', 'read !== undefined'),
  ),
  defect('trial-unchecked', 'a master does not check what its trial has read', sceneSpec('damagedTrial'), [
    'node/heights/execute.ts',
    'heights.trial!.reads()',
    'undefined',
  ]),
  defect(
    'damaged-master-stays',
    'a damaged master does not hand over',
    sceneSpec('damagedMaster'),
    off('node/mastership/damage.ts', 'successor({ state: election, ...step.context }, null).node !== null'),
  ),
  defect('acks-not-timed', 'only pings judge a standby', sceneSpec('lossyStandby'), [
    'node/peers/speed.ts',
    'ackTimeOf(state, node, now)',
    'null',
  ]),
  defect('late-log-cut', 'the time for a longer log has run out before its node links', sceneSpec('lateLongerLog'), [
    'node/restart/master.ts',
    'peers.copyEnds.get(node)?.since ?? 0',
    '0',
  ]),
  defect(
    'stale-logs-roll-forward',
    'the only member goes on from the end of an archive that is ahead of its logs',
    sceneSpec('archiveAfterReturn'),
    ['node/recovery/binding-acts.ts', '<= reach ||', '<= reach + 1 ||'],
  ),
  defect(
    'last-shared-block-ignored',
    'a member with stale logs goes on from the block that leaves it alone',
    sceneSpec('archiveLeavesAlone'),
    ['node/recovery/binding-acts.ts', ' || votersNow(state).every(isOwn)', ''],
  ),
  defect('precommit-out-of-reach', 'a log that ends with a precommit counts as stale', sceneSpec('archivedPrecommit'), [
    'node/recovery/reach.ts',
    "content.type === 'precommit' &&",
    'false &&',
  ]),
  defect(
    'offered-blocks-ignored',
    'a fetched block in a changed log shows no stale log',
    sceneSpec('unexecutedArchive'),
    [TRANSFER, ', end?.decided', ''],
  ),
  defect('mark-drops-decisions', 'a mark lowers the reach of a log below its decisions', sceneSpec('markAmidFetched'), [
    'node/recovery/reach.ts',
    '{ ...marked, height: marked.decided }',
    '{ height: content.height, decided: content.height }',
  ]),
  defect(
    'stale-log-counts',
    'a recovery counts a log that an archive has overtaken',
    sceneSpec('archiveInRecovery'),
    [TRANSFER, 'isBehind || ', ''],
    off(TRANSFER, 'provesStale(step.state, origin.reach)'),
  ),
  defect('stale-logs-end-recovery', 'logs that have proven stale end a recovery', sceneSpec('archiveAfterLogs'), [
    'node/recovery/ending.ts',
    'isOvertaken(state) ? null : ',
    '',
  ]),
  defect(
    'restart-ends-doubt',
    'a recovering master forgets at a restart that its logs are stale',
    sceneSpec('archiveThenRestart'),
    ['node/open.ts', 'reach: reached!.height', 'reach: tip'],
  ),
  defect(
    'marks-not-read',
    'a successor ignores the logs that an earlier master has read',
    sceneSpec('marksOfPredecessor'),
    [TRANSFER, 'agrees && missingLogs', 'false && missingLogs'],
  ),
  defect('stale-log-not-named', 'the arbiter does not tell a master that its log is stale', sceneSpec('staleRecords'), [
    'mastership/registry/grants/claim.ts',
    'isStale ? refuse(',
    'false ? refuse(',
  ]),
  defect(
    'stale-master-resumes',
    'a master that the arbiter has refused leads by its disk',
    sceneSpec('staleRecords'),
    [MASTER, ' || resumesFromStaleDisk(step.state)', ''],
    off(RUN_ELECTION, 'isLeading(step.state) && resumesFromStaleDisk(step.state)'),
  ),
  defect(
    'late-refusal-ignored',
    'a master that leads by its disk ignores the refusal of the arbiter',
    sceneSpec('lateRefusal'),
    off(RUN_ELECTION, 'isLeading(step.state) && resumesFromStaleDisk(step.state)'),
  ),
  defect('given-up-log-cut', 'a log that was given up is cut unread', sceneSpec('lateRefusal'), [
    'node/log/send-log-transfer.ts',
    'log.isDiskIntact || ',
    'true || ',
  ]),
  defect(
    'stale-master-blocks-standby',
    'a master that waits for a grant keeps its standby from taking over',
    sceneSpec('unheldTail'),
    off('mastership/election/reporting.ts', 'state.hasStaleDisk'),
  ),
  defect(
    'stale-master-gives-up',
    'a refused master gives up before it has read an intact log',
    sceneSpec('lateIntactStandby'),
    [RUN_ELECTION, 'isLeading(step.state) && ', ''],
  ),
  defect(
    'sole-member-skips-arbiter',
    'the only member resumes before its arbiter has linked',
    sceneSpec('soleLateSession'),
    [MASTER, ' || !hasWitnesses(state)', ''],
  ),
  defect(
    'records-skip-arbiter',
    'a cluster with records resumes before its arbiter has linked',
    sceneSpec('recordsLateSession'),
    [MASTER, 'config.keepsRecords === true || !hasWitnesses(state)', 'otherVotersBut(state, new Set()).length === 0'],
  ),
  defect('resumes-before-answer', 'a master resumes while its claim is on its way', sceneSpec('soleLateAnswer'), [
    MASTER,
    'return election.view.frozen === null',
    'return false',
  ]),
  defect(
    'stale-marks-count',
    'a successor counts a marked log that an archive has overtaken',
    sceneSpec('archiveThenSuccessor'),
    off(TRANSFER, 'provesStale(step.state, reach, end?.decided)'),
    off(TRANSFER, 'provesStale(step.state, origin.reach)'),
  ),
  defect('second-founder-asks-nobody', 'a successor without a block asks no member', sceneSpec('foundedAgain'), [
    'node/restart/machine.ts',
    '?? { tip: 0 }',
    '?? { tip: -1 }',
  ]),
  defect('late-acks-always-severe', 'a narrow link pulls all standbys to their masters', sceneSpec('narrowSites'), [
    'mastership/placement/slow.ts',
    'hasLateVotes?.() === true',
    'true',
  ]),
  defect('late-standby-returns-soon', 'the wait of a late standby does not grow', sceneSpec('lossyStandby'), [
    'node/peers/speed.ts',
    'peers.speeds.losses?.get(node)?.times ?? 1',
    '1',
  ]),
  defect(
    'ack-times-untold',
    'a late standby blames its master',
    sceneSpec('lastStandby'),
    off('node/peers/ack-times.ts', 'ms >= LIMITS.lateVoteMs'),
  ),
  defect('last-standby-dropped', 'a late standby is removed without a better one', sceneSpec('lastStandby'), [
    'node/log/sync-candidates.ts',
    '  const nodes = awaitsFirstBlocks(',
    "  for (const peer of role.required.syncSet) if (lastingSlowness(step.state, peer)) runGuard(step, { kind: 'dead', peer })\n  const nodes = awaitsFirstBlocks(",
  ]),
  defect(
    'trial-after-trial',
    'the mastership goes home to a node that has failed its trial',
    sceneSpec('failedTrial'),
    off('node/moves/planned-moves.ts', 'hasFailedTrial(one)'),
  ),
]
