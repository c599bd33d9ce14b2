/** Checks everything about a commit certificate except its signatures, which the driver verifies. */

import { type ClusterId, compareTokens, type PublicKey, sameToken, type Token } from '../../../base/ids.ts'
import { quorum } from '../../../base/quorum.ts'
import { type Failure, failure } from '../../../base/result.ts'
import type { Mastership } from '../../../formats/statements/types.ts'
import type { CommitVote, Vote } from '../../../formats/votes/messages.ts'
import type { CommitCertificate } from '../types.ts'
import { byName, type TokenTable } from './tokens.ts'

/** Looks up the verified mastership of a cluster with exactly this token; undefined when its credential is unknown. */
export type MastershipLookup = (cluster: ClusterId, token: Token) => Mastership | undefined

/** A signature to verify: `vote.signature` by `key` over the sign bytes of `vote`. */
export interface VoteCheck {
  readonly key: PublicKey
  readonly vote: Vote
}
export type CertificateCheck = { readonly ok: true; readonly checks: readonly VoteCheck[] } | Failure

/**
 * A certificate is valid when it has votes of more than two thirds of the clusters, sorted and one each, and all returned signatures are valid. A
 * vote is void if its token is lower than the one in the block's token table (NW3): it does not count and is not verified.
 *
 * `table` is the token table after the certified block. `mastershipOf` is called only for tokens above it. Fails with `PEER_MALFORMED`, or with
 * `PEER_UNEXPECTED` when the credential for a vote's token is missing.
 */
export function checkCertificate(
  certificate: CommitCertificate,
  table: TokenTable,
  mastershipOf: MastershipLookup,
): CertificateCheck {
  const checks: VoteCheck[] = []
  let last: ClusterId | null = null
  for (const vote of certificate.votes) {
    if (last !== null && byName(last, vote.cluster) >= 0) return failure('PEER_MALFORMED', 'votes are not sorted')
    last = vote.cluster
    const entry = table.entries.find(({ cluster }) => cluster === vote.cluster)
    if (entry === undefined) return failure('PEER_MALFORMED', `${vote.cluster} is not a voter at this height`)
    if (compareTokens(vote, entry) < 0) continue
    const named = table.masterships.get(vote.cluster)
    const mastership = named !== undefined && sameToken(named, vote) ? named : mastershipOf(vote.cluster, vote)
    if (mastership === undefined) {
      return failure('PEER_UNEXPECTED', `no credential for ${vote.cluster} at ${vote.generation}.${vote.epoch}`)
    }
    checks.push({ key: mastership.key, vote: precommit(certificate, vote) })
  }
  const needed = quorum(table.entries.length)
  if (checks.length < needed) return failure('PEER_MALFORMED', `${checks.length} votes count, but ${needed} are needed`)
  return { ok: true, checks }
}

/** A lookup in several lists of verified masterships, for example from the certificate's credentials and the store. */
export function lookupIn(...sources: readonly Iterable<Mastership>[]): MastershipLookup {
  const known = sources.flatMap((source) => [...source])
  return (cluster, token) => known.find((mastership) => mastership.cluster === cluster && sameToken(mastership, token))
}

function precommit(certificate: CommitCertificate, vote: CommitVote): Vote {
  const { height, round, block } = certificate
  return { ...vote, height, round, type: 'precommit', block }
}
