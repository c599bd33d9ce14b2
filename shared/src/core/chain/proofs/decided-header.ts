/** A block header with its proof: anyone who has genesis can check that the network has decided the block. */

import { decodeFields } from '../../../base/codec/decode-fields.ts'
import type { FieldReader } from '../../../base/codec/field-reader.ts'
import type { Credential, Hash, Height } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { failure, type Result, success } from '../../../base/result.ts'
import type { HashFunction } from '../../../base/step.ts'
import { type MemberList, votersAt } from '../../../formats/members/member-list.ts'
import type { Mastership } from '../../../formats/statements/types.ts'
import { checkCertificate, lookupIn, type VoteCheck } from '../blocks/check-certificate.ts'
import { type ClusterVote, clusterVotes } from '../blocks/cluster-votes.ts'
import { credentialsAt } from '../blocks/token-history.ts'
import { applyMasterships, emptyTokens } from '../blocks/tokens.ts'
import { decodeStoredBlock } from '../codec/block.ts'
import { encodeHeader, readHeader } from '../codec/block-header.ts'
import { decodeCertificate } from '../codec/certificate.ts'
import type { ChainReader } from '../store.ts'
import type { Block, BlockHeader } from '../types.ts'

export interface DecidedHeader {
  /** The encoded header; its hash is the block hash. */
  readonly header: Uint8Array
  readonly certificate: Uint8Array
  /** The credentials for the token table that the header names, sorted by cluster. */
  readonly credentials: readonly Credential[]
}

/** Reads the header of a height with its proof. Null above the tip, and when the stored history of tokens begins after this block. */
export function decidedHeader(hash: HashFunction, reader: ChainReader, height: Height): DecidedHeader | null {
  const stored = reader.block(height)
  const block = stored === null ? null : decodeStoredBlock(hash, stored.bytes)
  if (stored === null || block?.ok !== true) return null
  return evidenceOf(reader, { block: block.value, certificate: stored.certificate })
}

/** The same for a block that was read already. */
export function evidenceOf(
  reader: Pick<ChainReader, 'stateValue'>,
  { block, certificate }: { readonly block: Block; readonly certificate: Uint8Array },
): DecidedHeader | null {
  const credentials = credentialsAt(reader, block.header.height)
  return credentials && { header: encodeHeader(block.header), certificate, credentials }
}

export function writeDecidedHeader({ header, certificate, credentials }: DecidedHeader): readonly unknown[] {
  return [header, certificate, credentials.map((one) => [one.grant, one.certificate])]
}

export function readDecidedHeader(fields: FieldReader): DecidedHeader {
  return {
    header: fields.bytes(LIMITS.blockBytes),
    certificate: fields.bytes(LIMITS.blockBytes),
    credentials: fields.list(LIMITS.clusters, (item) => item.array((pair) => pair.credential())),
  }
}

export interface OpenedHeader {
  readonly hash: Hash
  readonly header: BlockHeader
  readonly votes: readonly ClusterVote[]
  /** The signatures that the caller must verify. All of them must be valid. */
  readonly checks: readonly VoteCheck[]
}

/**
 * Checks everything about a decided header except its signatures. `masterships` are the verified credentials of the header, in their order, and
 * `late` those of its certificate. Never throws, because headers come from outside.
 */
export function openDecidedHeader(
  hash: HashFunction,
  members: MemberList,
  said: DecidedHeader,
  masterships: readonly Mastership[],
  late: readonly Mastership[],
): Result<OpenedHeader> {
  const header = decodeFields(said.header, readHeader)
  if (!header.ok) return header
  const certificate = decodeCertificate(said.certificate)
  if (!certificate.ok) return certificate
  const blockHash = hash(said.header)
  if (header.value.network !== members.network)
    return failure('PEER_MALFORMED', `the header is of network ${header.value.network}`)
  if (certificate.value.block !== blockHash || certificate.value.height !== header.value.height) {
    return failure('PEER_MALFORMED', 'the certificate is for another block')
  }
  const table = applyMasterships(hash, emptyTokens(hash, members, header.value.height), masterships)
  if (!table.ok) return table
  if (table.value.hash !== header.value.tokens) {
    return failure('PEER_MALFORMED', 'the credentials do not match the token table that the header names')
  }
  const check = checkCertificate(certificate.value, table.value, lookupIn(late))
  if (!check.ok) return check
  const votes = clusterVotes(votersAt(members, header.value.height), certificate.value, masterships, late)
  return success({ hash: blockHash, header: header.value, votes, checks: check.checks })
}
