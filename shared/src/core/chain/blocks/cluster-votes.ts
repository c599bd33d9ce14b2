/** Who signed a decided block, and who was missing: by node, where a certificate names only tokens. */
import { type ClusterId, compareTokens, type NodeId, sameToken, type Token } from '../../../base/ids.ts'
import type { CommitCertificate } from '../types.ts'
import { byName } from './tokens.ts'

/** The node that a credential makes master of its cluster under this token. */
export interface TokenHolder extends Token {
  readonly cluster: ClusterId
  readonly node: NodeId
}

/** One for each cluster of the network. Of a cluster that is missing, `node` is the master that the block names; null while it had none. */
export interface ClusterVote {
  readonly cluster: ClusterId
  readonly signed: boolean
  readonly node: NodeId | null
  readonly generation: number
  readonly epoch: number
}

/**
 * Sorted by cluster. A vote under a lower token than the one of the block's token table is void (NW3): its cluster is missing.
 * @param table the holders of that token table
 * @param late the holders that the credentials of the certificate name
 */
export function clusterVotes(
  clusters: readonly ClusterId[],
  { votes }: Pick<CommitCertificate, 'votes'>,
  table: readonly TokenHolder[],
  late: readonly TokenHolder[],
): readonly ClusterVote[] {
  return [...clusters].sort(byName).map((cluster) => {
    const named = table.find((holder) => holder.cluster === cluster)
    const vote = votes.find((one) => one.cluster === cluster)
    if (vote === undefined || (named !== undefined && compareTokens(vote, named) < 0)) {
      const { node = null, generation = 0, epoch = 0 } = named ?? {}
      return { cluster, signed: false, node, generation, epoch }
    }
    const holder = [...table, ...late].find((one) => one.cluster === cluster && sameToken(one, vote))
    return { cluster, signed: true, node: holder?.node ?? null, generation: vote.generation, epoch: vote.epoch }
  })
}
