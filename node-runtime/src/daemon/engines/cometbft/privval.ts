/**
 * Parses and encodes the messages between CometBFT and its remote signer (`privval.Message` of versions 0.38 to 0.40
 * and 1.0). CometBFT sends requests, and Baton answers them in order.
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

/** The protobuf field numbers of the requests and the answers in `privval.Message`. */
const ASK = { publicKey: 1, vote: 3, proposal: 5, ping: 7, bytes: 9 } as const
const ANSWER = { publicKey: 2, vote: 4, proposal: 6, ping: 8, bytes: 10 } as const
const ED25519 = 1
/** The field `skip_extension_signing` of a `SignVoteRequest`, since CometBFT 1.0. */
const SKIP_EXTENSION = 3
/** The code of a `RemoteSignerError`. CometBFT only logs it. */
const REFUSED = 1
/**
 * The largest field that an answer copies from its request. CometBFT reads at most 10 KiB of an answer, and uses only
 * its signatures and timestamp, so a long vote extension is left out.
 */
const FIELD_BYTES_MAX = 8 * 1_024

/** A parsed sign request, with functions that encode its possible answers. */
export interface SignAsk {
  readonly chain: string
  readonly request: SignRequest
  /** True if only the first item of `texts` needs a signature. */
  readonly skipsExtension?: boolean
  /**
   * The bytes to sign: the vote or proposal, then any vote extension.
   * @param date the timestamp to sign with; for a repeated request, that of the first signature
   */
  texts(date: Uint8Array): readonly Uint8Array[]
  /**
   * Encodes the answer that carries the signatures.
   * @param signatures one for each item of `texts` that needs one
   */
  signed(signatures: readonly Uint8Array[], date: Uint8Array): Uint8Array
  refused(why: string): Uint8Array
}

export type Ask =
  | { readonly ask: 'publicKey'; readonly chain: string }
  | { readonly ask: 'ping' }
  /**
   * Since CometBFT 1.0, the application can ask to sign arbitrary bytes. Baton refuses, because they could be a vote.
   */
  | { readonly ask: 'bytes' }
  | ({ readonly ask: 'sign' } & SignAsk)

/** @throws Error if the bytes are not a valid request to a signer */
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
  // Check the limits of a log entry here, because the cluster's log could not store a request beyond them.
  if (ask.request.date.length > LIMITS.signDateBytes) throw new Error('the date is too long')
  if (chain.length > LIMITS.signChainCharacters) throw new Error('the id of the chain is too long')
  const { height, round } = ask.request
  if (height < 0 || round < 0 || round >= 2 ** 31) throw new Error(`there is no height ${height}, round ${round}`)
  return { ask: 'sign', ...ask, skipsExtension: act === 'vote' && wrapped.integer(SKIP_EXTENSION) !== 0 }
}

/** Whether a valid request is for a vote or a proposal. */
export function isAboutAct(bytes: Uint8Array): boolean {
  const message = new Message(bytes)
  return message.has(ASK.vote) || message.has(ASK.proposal)
}

export function pong(): Uint8Array {
  return messageOf([bytesField(ANSWER.ping, new Uint8Array(0))])
}

/** Encodes the public key both for CometBFT before 1.0 and since 1.0. Each version skips the fields of the other. */
export function publicKeyAnswer({ publicKey }: Validator): Uint8Array {
  const before1 = bytesField(1, messageOf([bytesField(ED25519, publicKey)]))
  const since1 = [bytesField(3, publicKey), textField(4, 'ed25519')]
  return messageOf([bytesField(ANSWER.publicKey, messageOf([before1, ...since1]))])
}

export function bytesRefused(): Uint8Array {
  return messageOf([bytesField(ANSWER.bytes, messageOf([errorField('Baton signs only votes and proposals')]))])
}

/** The signed vote in the answer to this request, with the extension that an answer may leave out. Null for a refusal, or the answer to another request. */
export function voteIn(answer: Uint8Array, request: Uint8Array): Uint8Array | null {
  const voteOf = (bytes: Uint8Array, number: number) =>
    new Message(new Message(new Message(bytes).bytes(number)).bytes(1))
  const [signed, asked] = [voteOf(answer, ANSWER.vote), voteOf(request, ASK.vote)]
  const isSame = Buffer.compare(canonicalVote(signed, '', null), canonicalVote(asked, '', null)) === 0
  if (!isSame || !signed.has(VOTE.signature)) return null
  const leftOut = asked.fields.filter(({ number }) => number === VOTE.extension && !signed.has(number))
  return messageOf([...signed.fields, ...leftOut].sort((a, b) => a.number - b.number))
}

/** The request for a precommit for no block, in the round of this request for a vote. */
export function nilPrecommitFor(request: Uint8Array): Uint8Array {
  const wrapped = new Message(new Message(request).bytes(ASK.vote))
  const kept = new Message(wrapped.bytes(1)).fields.filter(
    ({ number }) => number !== VOTE.type && number !== VOTE.block,
  )
  const vote = bytesField(1, messageOf([varintField(VOTE.type, VOTE_TYPES.precommit), ...kept]))
  return messageOf([bytesField(ASK.vote, messageOf([vote, ...wrapped.fields.filter(({ number }) => number !== 1)]))])
}

/** CometBFT drops that signature from its own vote in a chain without extensions, and refuses a peer's vote that has it. */
export function withoutExtensionSignature(vote: Uint8Array): Uint8Array {
  return messageOf(new Message(vote).fields.filter(({ number }) => number !== VOTE.extensionSignature))
}

/** The bytes that need a signature. */
export function wantedTexts({ texts, skipsExtension }: Pick<SignAsk, 'texts' | 'skipsExtension'>, date: Uint8Array) {
  return texts(date).slice(0, skipsExtension === true ? 1 : undefined)
}

function voteAsk(bytes: Uint8Array, chain: string): SignAsk {
  const vote = new Message(bytes)
  const step = stepOf(vote.integer(VOTE.type))
  const block = blockOf(vote.bytes(VOTE.block))
  // Parse the extension now: a malformed one must be refused before the cluster's log records the vote.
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
      return answer('vote', [...withDate(vote, VOTE, date), ...fields])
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
      answer('proposal', [...withDate(proposal, PROPOSAL, date), bytesField(PROPOSAL.signature, signature!)]),
    refused: (why) => refusal('proposal', proposal, why),
  }
}

function stepOf(type: number): SignStep {
  const step = SIGN_STEPS.find((each) => each !== 'proposal' && VOTE_TYPES[each] === type)
  if (step === undefined) throw new Error(`votes of type ${type} are unknown`)
  return step
}

/** The fields of the request, with its timestamp replaced by the one that was signed, and without any signature. */
function withDate(message: Message, numbers: typeof VOTE | typeof PROPOSAL, date: Uint8Array): readonly Field[] {
  const unsigned = message.fields.filter(
    ({ number }) => number !== numbers.signature && !(numbers === VOTE && number === VOTE.extensionSignature),
  )
  return unsigned.map((field) => (field.number === numbers.date ? bytesField(numbers.date, date) : field))
}

function answer(act: 'vote' | 'proposal', signed: readonly Field[]): Uint8Array {
  const fields = signed.toSorted((a, b) => a.number - b.number)
  return messageOf([bytesField(ANSWER[act], messageOf([copyOfRequest(fields)]))])
}

function refusal(act: 'vote' | 'proposal', { fields }: Message, why: string): Uint8Array {
  return messageOf([bytesField(ANSWER[act], messageOf([copyOfRequest(fields), errorField(why)]))])
}

function copyOfRequest(fields: readonly Field[]): Field {
  return bytesField(1, messageOf(fields.filter(({ raw }) => raw.length <= FIELD_BYTES_MAX)))
}

function errorField(why: string): Field {
  return bytesField(2, messageOf([varintField(1, REFUSED), textField(2, why)]))
}
