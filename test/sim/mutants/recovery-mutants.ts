/** Defects of recovery, orders, pauses and restores. */
import { type Mutant, mutant, type Wanted } from './mutant.ts'

/** Recoveries, one after another and in two clusters at once. */
const RECOVERIES: Wanted = {
  focus: ['forgetSyncSet', 'hideSyncSet', 'loseSyncSet', 'resign'],
  network: [4, 3],
  safetyMs: 30_000,
}
const LATE_VOTES: Wanted = { focus: ['lateVotes'], network: [4, 3], safetyMs: 40_000 }

export const RECOVERY_MUTANTS: readonly Mutant[] = [
  mutant(
    'recovering-mark-lost',
    'the next claim during recovery is granted without the recovering mark',
    'mastership/registry/grants/granting.ts',
    'const recovery = verdict.recovering ? recoveryAfter(registry, state.hearing, input.claim) : registry.recovery',
    'const recovery = verdict.recovering ? recoveryAfter(registry, state.hearing, input.claim) : null',
    { ...RECOVERIES, focus: [...RECOVERIES.focus, 'killNewMaster'] },
  ),
  mutant(
    'votes-in-recovery',
    'a recovering master votes at once',
    'node/heights/height.ts',
    'mayVote: isVoter(state) && state.recovery === null,',
    'mayVote: isVoter(state),',
  ),
  mutant(
    'horizon-of-one',
    'the acknowledgement of a single cluster determines the horizon',
    'node/recovery/recovery.ts',
    'isQuorumOf(votersOf(state, (height + 1) as Height), acks)',
    'acks.size > 0',
  ),
  mutant(
    'epoch-acknowledged-before-held',
    "another cluster's recovering epoch is acknowledged before it is held, so that a failover loses it",
    'node/log/log-entries.ts',
    "writeEntry(step, { kind: 'token', credential, height }, release)",
    `step.state = { ...step.state, log: { ...step.state.log, heldTokens: new Map(step.state.log.heldTokens).set(cluster, { generation, epoch }) } }
  const holder = step.state.peers.masterships.get(cluster)!.node
  const message = { t: 'epochAck', cluster, token: { generation, epoch }, height: workingHeight(step.state) } as const
  if (recovering && step.state.recovery === null && step.state.peers.links.has(holder)) step.send.push({ kind: 'peer', to: holder, message })
  writeEntry(step, { kind: 'token', credential, height }, release)`,
  ),
  mutant(
    'lost-log-granted-as-clean',
    'a node of the sync set that has lost its log gets a clean grant',
    'mastership/registry/grants/claim.ts',
    'recoveryRefusal(registry, hearing, context, claimant) ?? { recovering: true, why }',
    'recoveryRefusal(registry, hearing, context, claimant) ?? { recovering: !registry.syncSet.includes(claim.node), why }',
    { focus: ['loseEveryDisk'], network: [4, 2], safetyMs: 15_000 },
  ),
  {
    name: 'whole-log-not-waited-for',
    what: 'a node that has lost its log gets a grant while an electable node of the sync set still reports',
    patches: [
      {
        file: 'shared/src/core/mastership/registry/eligibility/recovery.ts',
        find: 'return lifeRefusal(registry, hearing, context, claimant)',
        replace: 'return claimant?.whole === false ? null : lifeRefusal(registry, hearing, context, claimant)',
      },
      {
        file: 'shared/src/core/mastership/election/detection.ts',
        find: 'const better = heardElectableAt(state, whole ? known.syncSet : state.peers.keys())',
        replace: 'const better = heardElectableAt(state, whole ? known.syncSet : [])',
      },
    ],
    wants: { focus: ['leaveOneDisk'], network: [4, 2], safetyMs: 15_000 },
  },
  mutant(
    'restored-sync-set-trusted',
    'a restored registry makes grants by its old sync set',
    'mastership/registry/operators/self-restore.ts',
    'restore: { shown: new Map(), elsewhere: null, ...fence },',
    'restore: null,',
  ),
  {
    name: 'bar-ignored',
    what: 'a barred node claims and is elected',
    patches: [
      {
        file: 'shared/src/core/mastership/registry/eligibility/electable.ts',
        find: 'if (bars.includes(node)) return',
        replace: 'if (bars.length < 0) return',
      },
      {
        file: 'shared/src/core/mastership/election/candidates.ts',
        find: 'if (known.bars.includes(config.node) && !goesOn) return',
        replace: 'if (known.bars.length < 0) return',
      },
    ],
    wants: { focus: ['order', 'kill', 'resign'], network: [1, 3] },
  },
  mutant(
    'pause-ignored',
    'switches are not blocked by a pause',
    'mastership/registry/eligibility/pause.ts',
    'if (pause === null || claimant === registry.master) return null',
    'if (pause === null || claimant !== null) return null',
  ),
  mutant(
    'to-and-fro',
    'a running master can be switched back at once',
    'mastership/registry/planner/limits.ts',
    'if (last !== null) {',
    'if (last?.from === null) {',
  ),
  mutant(
    'vote-across-a-recovery',
    'a vote under an older token counts although a token in between was missed or recovering',
    'node/peers/screen.ts',
    `  if (later.some(({ recovering }) => recovering)) return false
  return known.epoch - vote.epoch === later.length`,
    '  return true',
    LATE_VOTES,
  ),
  mutant(
    'old-votes-after-an-acknowledgement',
    'votes from before a recovering epoch count above the height at which that epoch became known',
    'node/peers/screen.ts',
    'if (known.recovering) return vote.height <= learnedAt(state, vote.cluster)',
    'if (known.recovering) return true',
    LATE_VOTES,
  ),
  mutant(
    'acknowledges-while-recovering',
    "a recovering cluster acknowledges another's recovering epoch",
    'node/recovery/epoch-ack.ts',
    'if (!isLeading(step.state) || recovery !== null || mastership',
    'if (!isLeading(step.state) || mastership',
    RECOVERIES,
  ),
  mutant(
    'recovery-ends-early',
    'recovery ends as soon as the chain has reached the horizon',
    'node/recovery/ending.ts',
    'tip > horizon && heldHeight > horizon',
    'tip >= horizon && heldHeight >= horizon',
    { ...RECOVERIES, focus: ['forgetSyncSet'], loadEveryMs: 4_000 },
  ),
  mutant(
    'restore-forgets-reshapes',
    'a restore uses the sync set of the last grant and ignores later changes',
    'mastership/registry/eligibility/restore-best.ts',
    'reshape.version < version) continue',
    'reshape.version > 0) continue',
  ),
]
