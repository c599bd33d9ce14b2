/** Collects the facts by which the node judges a block: signatures of transactions, credentials, certificates. */
import { failure, type Result, success } from '../../../base/result.ts'
import type { Mastership } from '../../../formats/statements/types.ts'
import { checkCertificate, lookupIn, type MastershipLookup } from '../../chain/blocks/check-certificate.ts'
import { openTransactions } from '../../chain/blocks/open-transactions.ts'
import { applyMasterships, type TokenTable } from '../../chain/blocks/tokens.ts'
import type { ChainState } from '../../chain/chain.ts'
import type { Block, CommitCertificate } from '../../chain/types.ts'
import { type BlockFacts, NO_FACTS } from '../facts.ts'
import { ask, type BlockContext, sortCredentials, type Verification, verifyGrants } from './checks.ts'

/** GU4: verifies everything in a block that was proposed on `chain`. */
export function* verifyProposedBlock(
  context: BlockContext,
  block: Block,
  chain: ChainState,
): Verification<Result<BlockFacts>> {
  const { state, hash, verifiedTransaction, onProposed } = context
  const opened = openTransactions(hash, block.transactions, verifiedTransaction)
  if (!opened.ok) return opened
  onProposed?.(opened.value)
  // GU7: the master of this cluster has verified a block before it wrote the block into the log.
  const isLogged = (state().log.bodies.get(block.hash)?.logged ?? null) !== null
  const unverified = isLogged ? [] : opened.value.filter((signed) => verifiedTransaction(signed.id) !== signed)
  const masterships = yield* verifyMasterships(block)
  if (!masterships.ok) return masterships
  if (unverified.length > 0) {
    const wrong = (yield* ask({ kind: 'transactions', transactions: unverified })).indexOf(false)
    if (wrong !== -1) return failure('PEER_SIGNATURE', `transaction ${unverified[wrong]?.id} has a wrong signature`)
  }
  const facts = { ...NO_FACTS, transactions: opened.value, masterships: masterships.value }
  if (block.lastCommit === null) return success({ ...facts, commitVerified: true })
  const { problem, mastershipOf } = yield* verifyCertificate(context, block.lastCommit, chain.tokens)
  return success({ ...facts, commitVerified: problem === null, mastershipOf })
}

/**
 * Verifies the certificate of a block that is said to be decided. Its transactions rely on the certificate (GU4). `table` has the tokens before the
 * block, and `after` those with it.
 */
export function* verifyDecidedBlock(
  context: Pick<BlockContext, 'hash' | 'isVoteSigned'>,
  block: Block,
  certificate: CommitCertificate,
  table: TokenTable,
): Verification<Result<{ readonly facts: BlockFacts; readonly after: TokenTable }>> {
  const masterships = yield* verifyMasterships(block)
  if (!masterships.ok) return masterships
  const after = applyMasterships(context.hash, table, masterships.value)
  if (!after.ok) return after
  if (after.value.hash !== block.header.tokens) {
    return failure('PEER_UNEXPECTED', 'the token table is not the one of the header')
  }
  if (certificate.block !== block.hash || certificate.height !== block.header.height) {
    return failure('PEER_MALFORMED', 'the certificate is for another block')
  }
  const { problem } = yield* verifyCertificate(context, certificate, after.value)
  if (problem !== null) return failure('PEER_SIGNATURE', problem)
  return success({ facts: { ...NO_FACTS, masterships: masterships.value, commitVerified: true }, after: after.value })
}

function* verifyMasterships(block: Block): Verification<Result<readonly Mastership[]>> {
  const grants = yield* verifyGrants(block.credentials)
  return grants.ok ? success(grants.value.map(({ mastership }) => mastership)) : grants
}

/** A wrong credential of the certificate matters only if a vote needs it. */
function* verifyCertificate(
  { isVoteSigned }: Pick<BlockContext, 'isVoteSigned'>,
  certificate: CommitCertificate,
  table: TokenTable,
): Verification<{ readonly problem: string | null; readonly mastershipOf: MastershipLookup }> {
  const { grants } = yield* sortCredentials(certificate.credentials)
  const shown = grants.map(({ mastership }) => mastership)
  const mastershipOf = lookupIn(table.masterships.values(), shown)
  const check = checkCertificate(certificate, table, mastershipOf)
  if (!check.ok) return { problem: check.why, mastershipOf }
  const isSigned = check.checks.every(({ key, vote }) => isVoteSigned(vote, key))
  return { problem: isSigned ? null : 'a signature of the certificate is wrong', mastershipOf }
}
