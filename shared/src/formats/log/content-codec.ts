/** Encodes the bodies of log entries. Small entries are canonical CBOR arrays; blocks and certificates are stored as their own bytes. */
import { unreachable } from '../../base/assert.ts'
import { encodeCanonical } from '../../base/codec/cbor.ts'
import { decodeFields } from '../../base/codec/decode-fields.ts'
import { hashToBytes } from '../../base/codec/hash-bytes.ts'
import { LIMITS } from '../../base/limits.ts'
import { type Result, success } from '../../base/result.ts'
import { readCommitVote, writeCommitVote } from '../votes/codec.ts'
import type { EntryContent } from './entry-content.ts'
import { readSignState, writeSignState } from './sign-state-codec.ts'
import type { EntryKind } from './types.ts'

export function encodeContent(content: EntryContent): Uint8Array {
  switch (content.kind) {
    case 'barrier':
      return encodeCanonical([content.process])
    case 'body':
      return content.block
    case 'decided':
      return content.certificate
    case 'vote': {
      const block = content.block === null ? null : hashToBytes(content.block)
      return encodeCanonical([content.height, content.round, content.type, block])
    }
    case 'proposal':
      return encodeCanonical([content.height, content.round, content.validRound, hashToBytes(content.block)])
    case 'token':
      return encodeCanonical([content.credential.grant, content.credential.certificate, content.height])
    case 'legacy':
      return encodeCanonical([content.part, content.from, content.height])
    case 'polka': {
      const { height, round, block, votes } = content
      return encodeCanonical([height, round, hashToBytes(block), votes.map(writeCommitVote)])
    }
    case 'signature':
      return encodeCanonical(writeSignState(content.state))
    case 'records': {
      const { series, written, total, previous, keeps, bytes } = content
      const place = written && [written.generation, written.epoch, written.index]
      return encodeCanonical([series, place, total, previous, keeps, bytes])
    }
    default:
      return unreachable(content)
  }
}

/** Fails with `PEER_MALFORMED` when the body does not fit this kind of entry. Does not decode blocks and certificates. */
export function decodeContent(kind: EntryKind, body: Uint8Array): Result<EntryContent> {
  switch (kind) {
    case 'barrier':
      return decodeFields(body, (fields) => ({ kind, process: fields.text(LIMITS.nonceCharacters) }))
    case 'body':
      return success({ kind, block: body })
    case 'decided':
      return success({ kind, certificate: body })
    case 'vote':
      return decodeFields(body, (fields) => ({
        kind,
        height: fields.height(),
        round: fields.round(),
        type: fields.oneOf('prevote', 'precommit'),
        block: fields.nullable(() => fields.hash()),
      }))
    case 'proposal':
      return decodeFields(body, (fields) => ({
        kind,
        height: fields.height(),
        round: fields.round(),
        validRound: fields.validRound(),
        block: fields.hash(),
      }))
    case 'token':
      return decodeFields(body, (fields) => ({ kind, credential: fields.credential(), height: fields.height() }))
    case 'legacy':
      return decodeFields(body, (fields) => ({
        kind,
        part: fields.oneOf('begin', 'end'),
        from: fields.node(),
        height: fields.height(),
      }))
    case 'polka':
      return decodeFields(body, (fields) => ({
        kind,
        height: fields.height(),
        round: fields.round(),
        block: fields.hash(),
        votes: fields.list(LIMITS.clusters, (item) => item.array(readCommitVote)),
      }))
    case 'signature':
      return decodeFields(body, (fields) => ({ kind, state: readSignState(fields) }))
    case 'records':
      return decodeFields(body, (fields) => ({
        kind,
        series: fields.logIndex(),
        written: fields.nullable(() => fields.array((place) => ({ ...place.token(), index: place.logIndex() }))),
        total: fields.count(),
        previous: fields.logIndex(),
        keeps: fields.logIndex(),
        bytes: fields.bytes(LIMITS.appendedBytes),
      }))
    default:
      return unreachable(kind)
  }
}
