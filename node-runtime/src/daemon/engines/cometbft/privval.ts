/**
 * Messages between a CometBFT node and its remote signer (`privval.Message` of versions 0.38, 0.39 and 1.0). The node asks, and Baton answers in the same
 * order.
 */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { LIMITS } from '@baton/shared/base/limits'
import { SIGN_STEPS, type SignRequest, type SignStep } from '@baton/shared/formats/log/sign-state'
import { bytesField, delimited, type Field, Message, messageOf, textField, varintField } from './fields.ts'
import type { Validator } from './key.ts'
import {
  blockOf,
  canonicalProposal,
  canonicalVote,
  extensionSignBytes,
  PROPOSAL,
  VOTE,
  VOTE_TYPES,
} from './sign-bytes.ts'

/** Numbers of the messages in the oneof. */
const ASK = { publicKey: 1, vote: 3, proposal: 5, ping: 7, bytes: 9 } as const
const ANSWER = { publicKey: 2, vote: 4, proposal: 6, ping: 8, bytes: 10 } as const
const ED25519 = 1
/** The code of a `RemoteSignerError`. CometBFT only logs it. */
const REFUSED = 1
/** CometBFT reads at most 10 KiB of an answer. It takes only the signatures and the date from it, so a long vote extension is left out. */
const FIELD_BYTES_MAX = 8 * 1_024

/** A request to sign, and its answers. */
export interface SignAsk {
  readonly chain: string
  readonly request: SignRequest
  /** What must be signed: the vote or proposal, then any extension. @param date as it was signed first */
  texts(date: Uint8Array): readonly Uint8Array[]
  /** @param signatures one for each text */
  signed(signatures: readonly Uint8Array[], date: Uint8Array): Uint8Array
  refused(why: string): Uint8Array
}

export type Ask =
  | { readonly ask: 'publicKey'; readonly chain: string }
  | { readonly ask: 'ping' }
  /** Since 1.0, for the application: any bytes, so also a vote. */
  | { readonly ask: 'bytes' }
  | ({ readonly ask: 'sign' } & SignAsk)

/** @throws Error when the bytes are no request that a signer answers */
export function readAsk(bytes: Uint8Array): Ask {
  const message = new Message(bytes)
  if (message.has(ASK.ping)) return { ask: 'ping' }
  if (message.has(ASK.bytes)) return { ask: 'bytes' }
  if (message.has(ASK.publicKey)) return { ask: 'publicKey', chain: new Message(message.bytes(ASK.publicKey)).text(1) }
  const act = message.has(ASK.vote) ? 'vote' : message.has(ASK.proposal) ? 'proposal' : null
  if (act === null) throw new Error(`unknown request ${message.fields.map(({ number }) => number).join(', ')}`)
  const wrapped = new Message(message.bytes(ASK[act]))
  const [signed, chain] = [wrapped.bytes(1), wrapped.text(2)]
  const ask = act === 'vote' ? voteAsk(signed, chain) : proposalAsk(signed, chain)
  // The log of the cluster would refuse it.
  if (ask.request.date.length > LIMITS.signDateBytes) throw new Error('the date is too long')
  if (chain.length > LIMITS.signChainCharacters) throw new Error('the id of the chain is too long')
  const { height, round } = ask.request
  if (height < 0 || round < 0 || round >= 2 ** 31) throw new Error(`there is no height ${height}, round ${round}`)
  return { ask: 'sign', ...ask }
}

export function pong(): Uint8Array {
  return messageOf([bytesField(ANSWER.ping, new Uint8Array(0))])
}

/** Each version reads its own fields, and skips the others. */
export function publicKeyAnswer({ publicKey }: Validator): Uint8Array {
  const before1 = bytesField(1, messageOf([bytesField(ED25519, publicKey)]))
  const since1 = [bytesField(3, publicKey), textField(4, 'ed25519')]
  return messageOf([bytesField(ANSWER.publicKey, messageOf([before1, ...since1]))])
}

export function bytesRefused(): Uint8Array {
  return messageOf([bytesField(ANSWER.bytes, messageOf([errorField('Baton signs only votes and proposals')]))])
}

function voteAsk(bytes: Uint8Array, chain: string): SignAsk {
  const vote = new Message(bytes)
  const step = stepOf(vote.integer(VOTE.type))
  const block = blockOf(vote.bytes(VOTE.block))
  // Now, because a malformed extension must be refused before the cluster's log has the vote.
  const extension = step === 'precommit' && block !== null ? extensionSignBytes(vote, chain) : null
  return {
    chain,
    request: {
      chain,
      height: vote.integer(VOTE.height),
      round: vote.integer(VOTE.round),
      step,
      content: sha256(canonicalVote(vote, chain, null)),
      block,
      date: vote.bytes(VOTE.date),
    },
    texts: (date) => [delimited(canonicalVote(vote, chain, date)), ...(extension === null ? [] : [extension])],
    signed(signatures, date) {
      const fields = signatures.map((one, at) => bytesField(at === 0 ? VOTE.signature : VOTE.extensionSignature, one))
      return answer('vote', [...dated(vote, VOTE, date), ...fields])
    },
    refused: (why) => refusal('vote', vote, why),
  }
}

function proposalAsk(bytes: Uint8Array, chain: string): SignAsk {
  const proposal = new Message(bytes)
  return {
    chain,
    request: {
      chain,
      height: proposal.integer(PROPOSAL.height),
      round: proposal.integer(PROPOSAL.round),
      step: 'proposal',
      content: sha256(canonicalProposal(proposal, chain, null)),
      block: blockOf(proposal.bytes(PROPOSAL.block)),
      date: proposal.bytes(PROPOSAL.date),
    },
    texts: (date) => [delimited(canonicalProposal(proposal, chain, date))],
    signed: ([signature], date) =>
      answer('proposal', [...dated(proposal, PROPOSAL, date), bytesField(PROPOSAL.signature, signature!)]),
    refused: (why) => refusal('proposal', proposal, why),
  }
}

function stepOf(type: number): SignStep {
  const step = SIGN_STEPS.find((each) => each !== 'proposal' && VOTE_TYPES[each] === type)
  if (step === undefined) throw new Error(`votes of type ${type} are unknown`)
  return step
}

/** The fields as they were asked for, with the date under which they are signed, and without any signature. */
function dated(message: Message, numbers: typeof VOTE | typeof PROPOSAL, date: Uint8Array): readonly Field[] {
  const unsigned = message.fields.filter(
    ({ number }) => number !== numbers.signature && !(numbers === VOTE && number === VOTE.extensionSignature),
  )
  return unsigned.map((field) => (field.number === numbers.date ? bytesField(numbers.date, date) : field))
}

function answer(act: 'vote' | 'proposal', signed: readonly Field[]): Uint8Array {
  const fields = signed.toSorted((a, b) => a.number - b.number)
  return messageOf([bytesField(ANSWER[act], messageOf([repeated(fields)]))])
}

function refusal(act: 'vote' | 'proposal', { fields }: Message, why: string): Uint8Array {
  return messageOf([bytesField(ANSWER[act], messageOf([repeated(fields), errorField(why)]))])
}

function repeated(fields: readonly Field[]): Field {
  return bytesField(1, messageOf(fields.filter(({ raw }) => raw.length <= FIELD_BYTES_MAX)))
}

function errorField(why: string): Field {
  return bytesField(2, messageOf([varintField(1, REFUSED), textField(2, why)]))
}
