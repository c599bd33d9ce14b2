/** Verifies the statements about the sync set that come with a view of the registry, or from a peer (RG8, RG4, ID4). */

import { type Jws, type NodeId, sameToken } from '@baton/shared/base/ids'
import { failure, type Result, success } from '@baton/shared/base/result'
import { clusterOf } from '@baton/shared/formats/genesis/schema'
import type { KnownSyncSet, RecordedReshape } from '@baton/shared/formats/statements/recorded-sync-set'
import type { Mastership } from '@baton/shared/formats/statements/types'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { verifyStatement } from '@baton/shared/trust/statements'

/** The statement must be signed by this master, under its token, for exactly this sync set. */
export async function verifyRecorded(
  genesis: Pick<Trust, 'network'>,
  master: Mastership,
  statement: Jws,
  syncSet: readonly NodeId[],
): Promise<Result<RecordedReshape>> {
  const verified = await verifyStatement('reshape', statement, [master.key])
  if (!verified.ok) return verified
  const reshape = verified.payload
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
export async function verifySyncSet(
  genesis: Pick<Trust, 'network' | 'authorityKeys' | 'clusters'>,
  master: Mastership,
  statement: Jws,
): Promise<Result<KnownSyncSet>> {
  const verified = await verifyStatement('syncSet', statement, genesis.authorityKeys)
  if (!verified.ok) return verified
  const recorded = verified.payload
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
  const reshape = await verifyRecorded(genesis, master, recorded.reshape, recorded.syncSet)
  return reshape.ok ? success({ recorded, statement, reshape: reshape.value }) : reshape
}
