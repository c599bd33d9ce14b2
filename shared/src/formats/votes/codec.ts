/** The bytes that a vote and a proposal sign (NW3). The first field keeps one kind from being accepted as the other. */

import { encodeCanonical } from '../../base/codec/cbor.ts'
import type { FieldReader } from '../../base/codec/field-reader.ts'
import { hashToBytes } from '../../base/codec/hash-bytes.ts'
import type { Epoch, Generation, Hash, NetworkId } from '../../base/ids.ts'
import type { CommitVote, Proposal, Vote } from './messages.ts'

/** The network that a signature is for. A list of members is one. */
export interface SignedFor {
  readonly network: NetworkId
  /** ID10: the hash of genesis, if the signature covers it. The bytes then begin `["baton-vote/2", network, genesis, …`. */
  readonly boundTo: Hash | null
}

function headOf(kind: 'vote' | 'proposal', { network, boundTo }: SignedFor): readonly unknown[] {
  return boundTo === null ? [`baton-${kind}/1`, network] : [`baton-${kind}/2`, network, hashToBytes(boundTo)]
}

/** `["baton-vote/1", network, cluster, generation, epoch, height, round, type, block or null]` */
export function voteSignBytes(network: SignedFor, vote: Omit<Vote, 'signature'>): Uint8Array {
  const { cluster, generation, epoch, height, round, type, block } = vote
  const value = block === null ? null : hashToBytes(block)
  return encodeCanonical([...headOf('vote', network), cluster, generation, epoch, height, round, type, value])
}

/** `["baton-proposal/1", network, cluster, generation, epoch, height, round, validRound, block]` */
export function proposalSignBytes(network: SignedFor, proposal: Omit<Proposal, 'signature'>): Uint8Array {
  const { cluster, generation, epoch, height, round, validRound, block } = proposal
  const value = hashToBytes(block)
  return encodeCanonical([...headOf('proposal', network), cluster, generation, epoch, height, round, validRound, value])
}

/** Writes a vote without height, round and block, which the surrounding certificate or polka names once for all votes. */
export function writeCommitVote({ cluster, generation, epoch, signature }: CommitVote): readonly unknown[] {
  return [cluster, generation, epoch, signature]
}

export function readCommitVote(fields: FieldReader): CommitVote {
  return {
    cluster: fields.cluster(),
    generation: fields.count() as Generation,
    epoch: fields.count() as Epoch,
    signature: fields.signature(),
  }
}
