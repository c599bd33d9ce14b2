/** Encodes block headers. The hash of a header is the hash of its block, because the header has a field for each part of the body. */

import { encodeCanonical } from '../../../base/codec/cbor.ts'
import type { FieldReader } from '../../../base/codec/field-reader.ts'
import { hashToBytes } from '../../../base/codec/hash-bytes.ts'
import type { NetworkId } from '../../../base/ids.ts'
import type { BlockHeader } from '../types.ts'

const DOMAIN = 'baton-block/1'

/** `["baton-block/1", network, height, previous, time, proposer, transactionsRoot, credentials, tokens, result, lastCommit]` */
export function encodeHeader(header: BlockHeader): Uint8Array {
  return encodeCanonical([
    DOMAIN,
    header.network,
    header.height,
    hashToBytes(header.previous),
    header.time,
    header.proposer,
    hashToBytes(header.transactionsRoot),
    hashToBytes(header.credentials),
    hashToBytes(header.tokens),
    hashToBytes(header.result),
    hashToBytes(header.lastCommit),
  ])
}

export function readHeader(fields: FieldReader): BlockHeader {
  fields.oneOf(DOMAIN)
  return {
    network: fields.name<NetworkId>(),
    height: fields.height(),
    previous: fields.hash(),
    time: fields.count(),
    proposer: fields.cluster(),
    transactionsRoot: fields.hash(),
    credentials: fields.hash(),
    tokens: fields.hash(),
    result: fields.hash(),
    lastCommit: fields.hash(),
  }
}
