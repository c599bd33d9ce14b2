/** Defects of the registry. */
import { type Mutant, mutant } from './mutant.ts'

export const REGISTRY_MUTANTS: readonly Mutant[] = [
  mutant(
    'claim-from-outside',
    'a node outside the sync set gets a clean grant',
    'mastership/registry/grants/claim.ts',
    "if (claim.evidence.kind === 'lost') {",
    "if (claim.evidence.kind === 'lost' && !registry.nodes.has(claim.node)) {",
    { focus: ['forgetSyncSet', 'loseSyncSet'], network: [4, 3], safetyMs: 30_000 },
  ),
  mutant(
    'epoch-reused',
    'a grant reuses the epoch of the previous one',
    'mastership/registry/grants/granting.ts',
    'epoch: (registry.epoch + 1) as Epoch,',
    'epoch: registry.epoch,',
  ),
  mutant(
    'alive-master-deposed',
    'a claim for silence is accepted while the master is heard',
    'mastership/registry/eligibility/hearing.ts',
    'if (lastHeard !== null && now - lastHeard < registry.policy.masterTtlMs) {',
    'if (lastHeard !== null && now < lastHeard) {',
  ),
  mutant(
    'answer-not-awaited',
    'a master that was asked counts as silent before the time for its answer is over',
    'mastership/registry/eligibility/asking.ts',
    'usualMs = answerMs(policy) + 2 * roundTripMs',
    'usualMs = 0',
  ),
  mutant(
    'answer-ignored',
    'a master that was asked counts as silent although it has answered',
    'mastership/registry/eligibility/asking.ts',
    'return saidAt - heardAt < policy.suspectAfterMs ? NEVER : saidAt',
    'return saidAt',
    { focus: ['clog'], network: [1, 2], loadEveryMs: 2_000 },
  ),
  mutant(
    'grant-drops-the-version',
    'a switch does not raise the version',
    'mastership/registry/grants/granting.ts',
    'version: (registry.version + 1) as Version,\n    node: who,',
    'version: registry.version,\n    node: who,',
  ),
  mutant(
    'refusal-believed-at-once',
    "a claim for a refused reconnect is accepted although the master's session is still open",
    'mastership/registry/grants/claim.ts',
    "if (claim.evidence.kind === 'refused' && masterSessionHasClosed(registry, hearing)) {",
    "if (claim.evidence.kind === 'refused') {",
  ),
  mutant(
    'standstill-ignored',
    'a frozen registry makes grants',
    'mastership/registry/machine.ts',
    'claim: unlessStill(claim),',
    'claim,',
  ),
  mutant(
    'stale-reshape-applied',
    'a change of the sync set is applied although the registry has changed since the request',
    'mastership/registry/sync-set/reshape.ts',
    'if (reshape.version !== registry.version) {',
    'if (reshape.version > registry.version) {',
  ),
]
