/** Encodes commit certificates: `["baton-commit/1", height, round, block, votes, credentials]`. */

import { encodeCanonical } from '../../../base/codec/cbor.ts'
import { decodeFields } from '../../../base/codec/decode-fields.ts'
import type { FieldReader } from '../../../base/codec/field-reader.ts'
import { hashToBytes } from '../../../base/codec/hash-bytes.ts'
import type { Hash } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import type { Result } from '../../../base/result.ts'
import type { HashFunction } from '../../../base/step.ts'
import { readCommitVote, writeCommitVote } from '../../../formats/votes/codec.ts'
import type { CommitCertificate } from '../types.ts'

const DOMAIN = 'baton-commit/1'

export function encodeCertificate(certificate: CommitCertificate): Uint8Array {
  const { height, round, block, votes, credentials } = certificate
  return encodeCanonical([
    DOMAIN,
    height,
    round,
    hashToBytes(block),
    votes.map(writeCommitVote),
    credentials.map((credential) => [credential.grant, credential.certificate]),
  ])
}

/** The value of a header's `lastCommit`: the hash of the encoded certificate, which includes its domain. */
export function certificateHash(hash: HashFunction, encoded: Uint8Array): Hash {
  return hash(encoded)
}

/** Decodes bytes from any source and never throws. Checks only the shape. Fails with `PEER_MALFORMED`. */
export function decodeCertificate(bytes: Uint8Array): Result<CommitCertificate> {
  return decodeFields(bytes, readCertificate)
}

function readCertificate(fields: FieldReader): CommitCertificate {
  fields.oneOf(DOMAIN)
  return {
    height: fields.height(),
    round: fields.round(),
    block: fields.hash(),
    votes: fields.list(LIMITS.clusters, (item) => item.array(readCommitVote)),
    credentials: fields.list(LIMITS.clusters, (item) => item.array((pair) => pair.credential())),
  }
}
