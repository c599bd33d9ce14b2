/** Signatures of arbiter nodes (MJ1): each node signs a grant that it has accepted, and the proposer combines the signatures. */

import type { Jws, NodeId } from '@baton/shared/base/ids'
import { failure, type Result, success } from '@baton/shared/base/result'
import { whatToSign } from '@baton/shared/core/mastership/arbiter/acceptor'
import { type Ballot, compareBallots } from '@baton/shared/core/mastership/arbiter/ballot'
import type { ArbiterState, GrantAtBallot } from '@baton/shared/core/mastership/arbiter/types'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { boundTo } from '@baton/shared/trust/binding'
import { assembleGrant, verifyVote } from '@baton/shared/trust/majority-grant'
import { signStatement } from '@baton/shared/trust/statements'

type PrivateKey = Parameters<typeof signStatement>[2]

export function signVote({ grant, ballot }: GrantAtBallot, { trust, privateKey }: VoteParts): Promise<Jws> {
  return signStatement('grantVote', { ...grant, ballot }, privateKey, boundTo(trust))
}

/** Combines the votes, each verified by `checkVote`, into one text that proves the grant. */
export function proveGrant(_: GrantAtBallot, votes: ReadonlyMap<NodeId, string>): Jws {
  return assembleGrant(votes as ReadonlyMap<NodeId, Jws>)
}

export interface VoteParts {
  readonly trust: Trust
  readonly privateKey: PrivateKey
}

/**
 * Checks the vote of `from` for what this node proposes under `ballot`. Returns null when the vote is not needed. The vote must have the same bytes
 * that this node would sign itself; otherwise the votes could not be combined.
 */
export async function checkVote(
  { trust, privateKey }: VoteParts,
  { proposal }: ArbiterState,
  from: NodeId,
  { ballot, vote }: { readonly ballot: Ballot; readonly vote: string },
): Promise<Result<string | null>> {
  if (proposal?.kind !== 'accepting' || compareBallots(proposal.ballot, ballot) !== 0) return success(null)
  const sign = whatToSign({ ballot, value: proposal.value })
  if (sign === null) return success(null)
  const own = await signVote(sign, { trust, privateKey })
  if (saidIn(own) !== saidIn(vote)) return failure('PEER_SIGNATURE', `${from} has signed another grant or ballot`)
  const verified = await verifyVote(trust, from, vote)
  return verified.ok ? success(vote) : failure('PEER_SIGNATURE', `the vote of ${from}: ${verified.why}`)
}

function saidIn(vote: string): string {
  return vote.slice(0, vote.lastIndexOf('.'))
}
