/** Writes and reads structures that occur inside peer messages. */

import type { FieldReader } from '../base/codec/field-reader.ts'
import { hashToBytes } from '../base/codec/hash-bytes.ts'
import type { Credential, Token } from '../base/ids.ts'
import { LIMITS } from '../base/limits.ts'
import { ENTRY_KINDS } from '../formats/log/entry-codec.ts'
import type { LogEntry, LogPosition, TailSpan } from '../formats/log/types.ts'
import type { Proposal, Vote, VoteType } from '../formats/votes/messages.ts'

const VOTE_TYPES: readonly VoteType[] = ['prevote', 'precommit']

export function writeToken(token: Token): readonly [number, number] {
  return [token.generation, token.epoch]
}

export function writeCredential(credential: Credential): readonly unknown[] {
  return [credential.grant, credential.certificate]
}

export function writePosition(position: LogPosition): readonly unknown[] {
  return [position.index, hashToBytes(position.hash)]
}

export function readPosition(fields: FieldReader): LogPosition {
  return { index: fields.logIndex(), hash: fields.hash() }
}

export function writeSpan(span: TailSpan): readonly unknown[] {
  return [...writeToken(span.token), hashToBytes(span.barrier), ...writePosition(span.last)]
}

export function readSpan(fields: FieldReader): TailSpan {
  return { token: fields.token(), barrier: fields.hash(), last: readPosition(fields) }
}

export function writeEntry(entry: LogEntry): readonly unknown[] {
  const kind = ENTRY_KINDS.indexOf(entry.kind)
  return [
    entry.index,
    ...writeToken(entry.token),
    kind,
    entry.body,
    hashToBytes(entry.previous),
    hashToBytes(entry.hash),
  ]
}

export function readEntry(fields: FieldReader): LogEntry {
  return {
    index: fields.logIndex(),
    token: fields.token(),
    kind: fields.indexOf(ENTRY_KINDS),
    body: fields.bytes(LIMITS.blockBytes),
    previous: fields.hash(),
    hash: fields.hash(),
  }
}

export function writeVote(vote: Vote): readonly unknown[] {
  const { cluster, generation, epoch, height, round, type, block, signature } = vote
  const value = block === null ? null : hashToBytes(block)
  return [cluster, generation, epoch, height, round, VOTE_TYPES.indexOf(type), value, signature]
}

export function readVote(fields: FieldReader): Vote {
  return {
    cluster: fields.cluster(),
    ...fields.token(),
    height: fields.height(),
    round: fields.round(),
    type: fields.indexOf(VOTE_TYPES),
    block: fields.nullable(() => fields.hash()),
    signature: fields.signature(),
  }
}

export function writeProposal(proposal: Proposal): readonly unknown[] {
  const { cluster, generation, epoch, height, round, validRound, block, signature } = proposal
  return [cluster, generation, epoch, height, round, validRound, hashToBytes(block), signature]
}

export function readProposal(fields: FieldReader): Proposal {
  return {
    cluster: fields.cluster(),
    ...fields.token(),
    height: fields.height(),
    round: fields.round(),
    validRound: fields.validRound(),
    block: fields.hash(),
    signature: fields.signature(),
  }
}
