/**
 * RC5: the proof of a continuation is the first block after it, with its certificate. A recovering master votes for the block that first names its
 * token only if its recovery has ended without the chain, so that vote is the signature of its member.
 */
import { encodeCanonical } from '../../../base/codec/cbor.ts'
import { decodeFields } from '../../../base/codec/decode-fields.ts'
import { type Credential, compareTokens, type Height } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { quorumOverlap } from '../../../base/quorum.ts'
import { failure, type Result, success } from '../../../base/result.ts'
import type { HashFunction } from '../../../base/step.ts'
import type { Continuation } from '../../../formats/members/continuation.ts'
import { type MemberList, votersAt } from '../../../formats/members/member-list.ts'
import { credentialsHash } from '../codec/block.ts'
import { readHeader } from '../codec/block-header.ts'
import { decodeCertificate } from '../codec/certificate.ts'
import type { ChainReader } from '../store.ts'
import type { Block, CommitCertificate, TokenEntry } from '../types.ts'
import { type DecidedHeader, decidedHeader, readDecidedHeader, writeDecidedHeader } from './decided-header.ts'

/** Reads a grant without verifying it. Null if it is malformed. */
export type TokenOf = (credential: Credential) => TokenEntry | null

export interface ContinuationProof {
  readonly continuation: Continuation
  readonly first: DecidedHeader
}

/** The encoded proof, if this executed block continues the chain after a recovery of so many members that later blocks may have existed. */
export function continuationProofAt(
  { hash, reader, tokenOf }: { readonly hash: HashFunction; readonly reader: ChainReader; readonly tokenOf: TokenOf },
  members: MemberList,
  { block, certificate }: { readonly block: Block; readonly certificate: CommitCertificate },
): Uint8Array | null {
  const { credentials, header } = block
  if (!areEnoughSigners(members, header.height - 1, signersOf(credentials, certificate, tokenOf))) return null
  const first = decidedHeader(hash, reader, header.height)
  return first && encodeCanonical([writeDecidedHeader(first), credentials.map((one) => [one.grant, one.certificate])])
}

/** Decodes bytes from any source and never throws. The caller verifies `first`, and asks `areEnoughSigners`. */
export function decodeContinuationProof(
  hash: HashFunction,
  bytes: Uint8Array,
  tokenOf: TokenOf,
): Result<ContinuationProof> {
  const read = decodeFields(bytes, (fields) => ({
    first: fields.array(readDecidedHeader),
    named: fields.list(LIMITS.clusters, (item) => item.array((pair) => pair.credential())),
  }))
  if (!read.ok) return read
  const { first, named } = read.value
  const header = decodeFields(first.header, readHeader)
  if (!header.ok) return header
  const certificate = decodeCertificate(first.certificate)
  if (!certificate.ok) return certificate
  const { height, previous: block, time, credentials } = header.value
  if (credentialsHash(hash, named) !== credentials) return failure('PEER_MALFORMED', 'the block names other tokens')
  const signers = signersOf(named, certificate.value, tokenOf).map(({ recovering: _, ...token }) => token)
  const continuation = { height: (height - 1) as Height, block, next: hash(first.header), time, signers }
  return success({ continuation, first })
}

/** Whether so many members have signed that the height after `kept` may have had another block. */
export function areEnoughSigners(members: MemberList, kept: number, signers: readonly unknown[]): boolean {
  return signers.length >= quorumOverlap(votersAt(members, kept + 1).length)
}

/** None unless one of them has recovered: a clean switch forgets no vote. The others may have switched again after their recovery. */
function signersOf(named: readonly Credential[], { votes }: CommitCertificate, tokenOf: TokenOf): TokenEntry[] {
  const hasVoted = (token: TokenEntry) =>
    votes.some((vote) => vote.cluster === token.cluster && compareTokens(vote, token) >= 0)
  const signers = named.flatMap((credential) => tokenOf(credential) ?? []).filter(hasVoted)
  return signers.some(({ recovering }) => recovering) ? signers : []
}
