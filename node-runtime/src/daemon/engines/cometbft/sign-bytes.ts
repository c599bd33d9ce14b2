/** Builds the bytes that a CometBFT validator signs: the canonical form of a vote, a proposal or a vote extension. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Hash } from '@baton/shared/base/ids'
import {
  bytesField,
  delimited,
  type Field,
  firstFrame,
  fixedField,
  Message,
  messageOf,
  textField,
  varintField,
} from './fields.ts'

/** The protobuf field numbers of `Vote` and `Proposal` in `tendermint.types`. */
export const VOTE = {
  type: 1,
  height: 2,
  round: 3,
  block: 4,
  date: 5,
  signature: 8,
  extension: 9,
  extensionSignature: 10,
} as const
export const PROPOSAL = { type: 1, height: 2, round: 3, polRound: 4, block: 5, date: 6, signature: 7 } as const

export const VOTE_TYPES = { prevote: 1, precommit: 2 } as const
const PROPOSAL_TYPE = 32

/**
 * Encodes a `CanonicalVote`.
 * @param date the encoded timestamp; null leaves it out, for comparing votes regardless of their timestamps
 */
export function canonicalVote(vote: Message, chain: string, date: Uint8Array | null): Uint8Array {
  const block = canonicalBlock(vote.bytes(VOTE.block))
  return messageOf([
    ...nonZero(vote.integer(VOTE.type), (value) => varintField(1, value)),
    ...nonZero(vote.integer(VOTE.height), (value) => fixedField(2, value)),
    ...nonZero(vote.integer(VOTE.round), (value) => fixedField(3, value)),
    ...(block === null ? [] : [bytesField(4, block)]),
    ...(date === null ? [] : [bytesField(5, date)]),
    ...chainField(6, chain),
  ])
}

export function canonicalProposal(proposal: Message, chain: string, date: Uint8Array | null): Uint8Array {
  const block = canonicalBlock(proposal.bytes(PROPOSAL.block))
  return messageOf([
    varintField(1, PROPOSAL_TYPE),
    ...nonZero(proposal.integer(PROPOSAL.height), (value) => fixedField(2, value)),
    ...nonZero(proposal.integer(PROPOSAL.round), (value) => fixedField(3, value)),
    ...nonZero(proposal.integer(PROPOSAL.polRound), (value) => varintField(4, value)),
    ...(block === null ? [] : [bytesField(5, block)]),
    ...(date === null ? [] : [bytesField(6, date)]),
    ...chainField(7, chain),
  ])
}

/**
 * The bytes to sign for a vote extension. The application may extend a repeated precommit differently, so the extension
 * is signed anew each time, as CometBFT's own signer does.
 */
export function extensionSignBytes(vote: Message, chain: string): Uint8Array {
  const extension = vote.bytes(VOTE.extension)
  return delimited(
    messageOf([
      ...(extension.length === 0 ? [] : [bytesField(1, extension)]),
      ...nonZero(vote.integer(VOTE.height), (value) => fixedField(2, value)),
      ...nonZero(vote.integer(VOTE.round), (value) => fixedField(3, value)),
      ...chainField(4, chain),
    ]),
  )
}

/** The chain id in the signed bytes of a vote or proposal; null if they are malformed. */
export function chainSignedIn(bytes: Uint8Array): string | null {
  try {
    const frame = firstFrame(bytes, bytes.length)
    const signed = frame && new Message(frame.message)
    return signed?.text(signed.integer(1) === PROPOSAL_TYPE ? 7 : 6) || null
  } catch {
    return null
  }
}

/** A hash that identifies the block of a vote or proposal; null for a nil vote. */
export function blockOf(id: Uint8Array): Hash | null {
  const block = canonicalBlock(id)
  return block === null ? null : sha256(block)
}

/** Encodes a `CanonicalBlockID`; null for the empty block id of a nil vote. */
function canonicalBlock(id: Uint8Array): Uint8Array | null {
  const block = new Message(id)
  const parts = new Message(block.bytes(2))
  const [hash, total, partsHash] = [block.bytes(1), parts.integer(1), parts.bytes(2)]
  if (hash.length === 0 && total === 0 && partsHash.length === 0) return null
  const header = [
    ...nonZero(total, (value) => varintField(1, value)),
    ...(partsHash.length === 0 ? [] : [bytesField(2, partsHash)]),
  ]
  return messageOf([...(hash.length === 0 ? [] : [bytesField(1, hash)]), bytesField(2, messageOf(header))])
}

function chainField(number: number, chain: string): readonly Field[] {
  return chain === '' ? [] : [textField(number, chain)]
}

/** Omits a field whose value is zero, as protobuf does. */
function nonZero(value: number, field: (value: number) => Field): readonly Field[] {
  return value === 0 ? [] : [field(value)]
}
