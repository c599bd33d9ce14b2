/** RC5: the proof of a continuation as a line of text, which travels like the proof of a change of the members. */
import * as z from 'zod'
import { fromBase64Url, toBase64Url } from '../base/crypto/bytes.ts'
import { sha256 } from '../base/crypto/hash-node.ts'
import type { Jws } from '../base/ids.ts'
import { LIMITS } from '../base/limits.ts'
import { failure, type Result, success } from '../base/result.ts'
import { decodeContinuationProof, type TokenOf } from '../core/chain/proofs/continuation-proof.ts'
import type { DecidedHeader } from '../core/chain/proofs/decided-header.ts'
import type { Continuation } from '../formats/members/continuation.ts'
import { isChangeNotice } from './change-notice.ts'
import { peekGrant } from './credential.ts'

const PREFIX = 'baton-continuation:v1:'

export interface ContinuationNotice {
  readonly kind: 'continuation'
  readonly payload: Continuation
  readonly line: Jws
  /** The block after the one that is kept. */
  readonly first: DecidedHeader
}

export function continuationNotice(proof: Uint8Array): Jws {
  return `${PREFIX}${toBase64Url(proof)}` as Jws
}

export function isContinuationNotice(line: string): boolean {
  return line.startsWith(PREFIX)
}

/** Whether the chain has made the line, and not an owner. */
export function isChainNotice(line: string): boolean {
  return isChangeNotice(line) || isContinuationNotice(line)
}

/** @internal */
export const continuationNoticeSchema = z
  .string()
  .max(LIMITS.changeNoticeCharacters)
  .startsWith(PREFIX) as unknown as z.ZodType<Jws, string>

/** @internal */
export const continuationsSchema = z.array(continuationNoticeSchema).max(LIMITS.continuations).default([])

export const peekToken: TokenOf = ({ grant }) => {
  const read = peekGrant(grant)
  if (!read.ok) return null
  const { cluster, generation, epoch, recovering } = read.value
  return { cluster, generation, epoch, recovering }
}

/** Verifies nothing. Fails with `STATEMENT_INVALID`. */
export function peekContinuationNotice(line: string, tokenOf = peekToken): Result<ContinuationNotice> {
  if (line.length > LIMITS.changeNoticeCharacters) return invalid('it is too long')
  const proof = isContinuationNotice(line) ? fromBase64Url(line.slice(PREFIX.length)) : null
  if (proof === null) return invalid('it is not base64url')
  const read = decodeContinuationProof(sha256, proof, tokenOf)
  if (!read.ok) return invalid(read.why)
  return success({ kind: 'continuation', payload: read.value.continuation, line: line as Jws, first: read.value.first })
}

function invalid(why: string) {
  return failure('STATEMENT_INVALID', `the continuation of the chain cannot be read: ${why}`)
}
