/** Verifies the statements about the sync set that come with a view of the registry, or from a peer (RG8, RG4, ID4). */
import { type Jws, type NodeId, sameToken } from '../../../base/ids.ts'
import { failure, type Result, success } from '../../../base/result.ts'
import { clusterOf } from '../../../formats/genesis/schema.ts'
import type { KnownSyncSet, RecordedReshape } from '../../../formats/statements/recorded-sync-set.ts'
import type { Mastership } from '../../../formats/statements/types.ts'
import { askStatement, type NetworkKeys, type StatementCheck, type Verification } from './checks.ts'

/** The statement must be signed by this master, under its token, for exactly this sync set. */
export function* verifyReshape(
  genesis: Pick<NetworkKeys, 'network'>,
  master: Mastership,
  statement: Jws,
  syncSet: readonly NodeId[],
): Verification<Result<RecordedReshape>, StatementCheck> {
  const verified = yield* askStatement('reshape', statement, [master.key])
  if (!verified.ok) return verified
  const reshape = verified.value
  const { network, cluster, node } = reshape
  if (
    network !== genesis.network ||
    cluster !== master.cluster ||
    node !== master.node ||
    !sameToken(reshape, master)
  ) {
    return failure('STATEMENT_INVALID', 'it was made by another master, or under another token')
  }
  if (reshape.syncSet.length !== syncSet.length || !syncSet.every((node) => reshape.syncSet.includes(node))) {
    return failure('STATEMENT_INVALID', 'it is for another sync set than the one shown')
  }
  return success({ reshape, statement })
}

/**
 * RG4: the statement must be signed by the authority, and be about the cluster and token of this master. If it names a statement of the master, that
 * must verify too. For a cluster with arbiter nodes (MJ1) the authority makes no such statement.
 */
export function* verifySyncSet(
  genesis: NetworkKeys,
  master: Mastership,
  statement: Jws,
): Verification<Result<KnownSyncSet>, StatementCheck> {
  const verified = yield* askStatement('syncSet', statement, genesis.authorityKeys)
  if (!verified.ok) return verified
  const recorded = verified.value
  if (recorded.network !== genesis.network || recorded.cluster !== master.cluster || !sameToken(recorded, master)) {
    return failure('STATEMENT_INVALID', 'it is for another cluster, or for another token')
  }
  if (clusterOf(genesis, master.cluster)?.arbiter !== undefined) {
    return failure(
      'STATEMENT_INVALID',
      `the nodes of ${master.cluster} are its own arbiter: the authority records no sync set for it`,
    )
  }
  if (recorded.reshape === null) return success({ recorded, statement, reshape: null })
  const reshape = yield* verifyReshape(genesis, master, recorded.reshape, recorded.syncSet)
  return reshape.ok ? success({ recorded, statement, reshape: reshape.value }) : reshape
}
