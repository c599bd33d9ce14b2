/** Defects in the effects of a revocation (ID8), and in how a node handles an authority whose key is stolen (ID4). */
import { type Mutant, mutant, type Wanted } from './mutant.ts'

const REVOKED: Wanted = { focus: ['revoke', 'kill', 'isolate', 'order'], network: [1, 3], safetyMs: 16_000 }

const REVOCATION: readonly Mutant[] = [
  mutant(
    'revoked-key-granted',
    'a node with a revoked key may be elected',
    'mastership/registry/eligibility/electable.ts',
    'if (registered.revoked === true) return refusal(',
    'if (wallClock < 0) return refusal(',
    REVOKED,
  ),
  mutant(
    'revocation-not-recorded',
    'the registry ignores a revocation',
    'mastership/registry/nodes/revoke.ts',
    'if (registered === undefined || registered.key !== input.key || registered.revoked === true) return stepOf(state)',
    'if (registered === undefined || registered.key === input.key || registered.revoked === true) return stepOf(state)',
    REVOKED,
  ),
  mutant(
    'revoked-master-stays',
    'no order is given against a master whose key is revoked',
    'mastership/registry/nodes/revoke.ts',
    "if (registry.status !== 'founded' || registry.master !== node) return marked",
    "if (registry.status !== 'founded' || registry.master === node) return marked",
    REVOKED,
  ),
  mutant(
    'revocation-not-heard',
    'a node ignores a revocation',
    'mastership/election/renewal.ts',
    'setState(step, { revoked: new Set(nodes) })',
    'setState(step, { revoked: new Set() })',
    REVOKED,
  ),
  mutant(
    'claims-under-a-revoked-key',
    'a node claims although it knows that its key is revoked',
    'mastership/election/candidates.ts',
    "if (state.revoked.has(config.node)) return 'its key is revoked'",
    '',
    REVOKED,
  ),
  mutant(
    'helps-the-revoked-to-stand',
    'a node gives its pre-vote to a node whose key it knows to be revoked',
    'mastership/election/pre-vote.ts',
    'if (state.revoked.has(asker)) return',
    'if (state.revoked.has(asker) && now < 0) return',
    { focus: ['revokeSuccessor'], network: [1, 3], safetyMs: 16_000, loadEveryMs: 500 },
  ),
  mutant(
    'revoked-node-added',
    "a master adds a node to its sync set although it knows that the node's key is revoked",
    'node/log/sync-candidates.ts',
    'if (election.revoked.has(node)) return false',
    '',
    { focus: ['revoke', 'resign'], network: [1, 2], safetyMs: 30_000, loadEveryMs: 500 },
  ),
  mutant(
    'revoked-node-linked',
    'a node keeps its links with a node whose key it knows to be revoked',
    'membership/links.ts',
    'if (revoked !== null) return revoked',
    '',
    REVOKED,
  ),
  mutant(
    'revoked-master-cut-off',
    'a node closes its links with a revoked master before another node has its place',
    'membership/links.ts',
    'if (master?.node === node && master.key === key) return null',
    '',
    REVOKED,
  ),
]

const ORDINARY: Wanted = { focus: ['grantToAnOrdinary'], network: [1, 3], safetyMs: 16_000 }
const REMOVED: Wanted = { focus: ['grantToARemoved'], network: [1, 3], safetyMs: 16_000 }

const THEFT: readonly Mutant[] = [
  mutant(
    'unsigned-removal-believed',
    'a master drops its standby for a view that has no statement of the sync set',
    'node/log/recorded-reshape.ts',
    '!sameToken(view, guard.token)) return true',
    '!sameToken(view, guard.token) || !view.reshape) return true',
    { focus: ['viewWithoutStandby'], network: [1, 2], safetyMs: 8_000 },
  ),
  mutant(
    'grant-outside-the-sync-set',
    'a node accepts a clean grant that contradicts the sync set signed by the previous master',
    'node/log/recorded-reshape.ts',
    'if (syncSet === null || syncSet.includes(node)) return null',
    'if (syncSet === null || syncSet.length > 0) return null',
    ORDINARY,
  ),
  mutant(
    'removal-forgotten',
    'a node does not keep the statement by which its master has removed it',
    'node/log/recorded-reshape.ts',
    'if (recorded === undefined) return\n',
    'if (recorded?.reshape.syncSet.includes(step.state.config.election.node) !== true) return\n',
    REMOVED,
  ),
  mutant(
    'doubted-grant-goes-on',
    'a node that doubts its own grant continues as follower instead of stopping',
    'mastership/election/mastership.ts',
    "become(step, { kind: 'frozen', token, nodes: [node, node] }, why)",
    "become(step, { kind: 'follower' }, why)",
    ORDINARY,
  ),
  mutant(
    'doubted-grant-restored',
    'a restore takes a grant that its node doubts as proven',
    'node/restart/registry-memory.ts',
    ' || doubtsOwnGrant(state)',
    '',
    ORDINARY,
  ),
  mutant(
    'doubted-grant-unreported',
    'a node that doubts its own grant stops without reporting it',
    'mastership/election/mastership.ts',
    "  step.events.push({ kind: 'grantDoubted', code: 'STATEMENT_INVALID', grant, why })\n",
    '',
    ORDINARY,
  ),
]

export const IDENTITY_MUTANTS: readonly Mutant[] = [...REVOCATION, ...THEFT]
