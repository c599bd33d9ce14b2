/** MB42: the proof of a change of the members as a line of text, so that it is stored and passed on with the notices of owners. */

import * as z from 'zod'
import { fromBase64Url, toBase64Url } from '../base/crypto/bytes.ts'
import type { Jws } from '../base/ids.ts'
import { LIMITS } from '../base/limits.ts'
import { failure, type Result, success } from '../base/result.ts'
import { decodeChangeProof } from '../core/chain/proofs/change-proof.ts'
import type { TokenOf } from '../core/chain/proofs/continuation-proof.ts'
import type { ProvenChange } from '../core/membership/known-members.ts'
import type { ExecutedChange } from '../formats/members/change.ts'

const PREFIX = 'baton-change:v1:'

export interface ChangeNotice {
  readonly kind: 'change'
  readonly payload: ExecutedChange
  /** As `encodeChangeProof` has made it. */
  readonly proof: Uint8Array
}

/** The line has the type of the other notices, but is no JWS. */
export function changeNotice(proof: Uint8Array): Jws {
  return `${PREFIX}${toBase64Url(proof)}` as Jws
}

export function isChangeNotice(line: string): boolean {
  return line.startsWith(PREFIX)
}

/** @internal */
export const changeNoticeSchema = z
  .string()
  .max(LIMITS.changeNoticeCharacters)
  .startsWith(PREFIX) as unknown as z.ZodType<Jws, string>

/** Verifies nothing. Fails with `STATEMENT_INVALID`. */
export function peekChangeNotice(line: string): Result<ChangeNotice> {
  if (line.length > LIMITS.changeNoticeCharacters) return invalid('it is too long')
  const proof = isChangeNotice(line) ? fromBase64Url(line.slice(PREFIX.length)) : null
  if (proof === null) return invalid('it is not base64url')
  const read = decodeChangeProof(proof)
  return read.ok ? success({ kind: 'change', payload: read.value.executed, proof }) : invalid(read.why)
}

/** What a process keeps of a notice that `peekChangeNotice` has read. */
export function provenChange({ payload: executed, proof }: ChangeNotice, tokenOf: TokenOf): ProvenChange {
  const read = decodeChangeProof(proof)
  const tokens = read.ok ? read.value.announcement.credentials.flatMap((one) => tokenOf(one) ?? []) : []
  return { line: changeNotice(proof), executed, mark: { height: executed.height + 1, tokens } }
}

function invalid(why: string) {
  return failure('STATEMENT_INVALID', `the proof of a change of the members cannot be read: ${why}`)
}
