/** Verifies that the members of its height have decided a header, and with such headers the series of changes from genesis (MB6). */

import { verifyEd25519 } from '../base/crypto/ed25519.ts'
import type { Credential } from '../base/ids.ts'
import { type Failure, failure, type Result, success } from '../base/result.ts'
import type { HashFunction } from '../base/step.ts'
import { decodeCertificate } from '../core/chain/codec/certificate.ts'
import { decodeChangeProof } from '../core/chain/proofs/change-proof.ts'
import { type DecidedHeader, type OpenedHeader, openDecidedHeader } from '../core/chain/proofs/decided-header.ts'
import { describeContinuation, givenUpBy } from '../formats/members/continuation.ts'
import { type MemberList, newestSet } from '../formats/members/member-list.ts'
import { withChange } from '../formats/members/next-set.ts'
import type { Mastership } from '../formats/statements/types.ts'
import { voteSignBytes } from '../formats/votes/codec.ts'
import type { Trust } from './authority-keys.ts'
import { verifyCredential } from './credential.ts'

/**
 * Fails with `PROOF_INVALID`, and never throws.
 * @param trust must know every member of the list
 */
export async function verifyHeader(
  hash: HashFunction,
  members: MemberList,
  trust: Trust,
  said: DecidedHeader,
): Promise<Result<OpenedHeader>> {
  const certificate = decodeCertificate(said.certificate)
  if (!certificate.ok) return invalid(`the certificate is not valid: ${certificate.why}`)
  const verifyAll = (all: readonly Credential[]) => Promise.all(all.map((one) => verifyCredential(trust, one)))
  const table = await verifyAll(said.credentials)
  const wrong = table.find((one) => !one.ok)
  if (wrong !== undefined) return invalid(`a credential is not valid: ${wrong.why}`)
  // No signature covers these, and nodes keep a certificate with one that is not valid. A vote that needs it fails.
  const late = await verifyAll(certificate.value.credentials)
  const opened = openDecidedHeader(hash, members, said, valuesOf(table), valuesOf(late))
  if (!opened.ok) return invalid(opened.why)
  const { height } = opened.value.header
  const by = givenUpBy(trust.continuations ?? [], { height, tokens: valuesOf(table) })
  if (by !== null) return invalid(`this block ${height} is rolled back: ${describeContinuation(by)}`)
  const valid = await Promise.all(
    opened.value.checks.map(({ key, vote }) => verifyEd25519(key, voteSignBytes(members, vote), vote.signature)),
  )
  return valid.includes(false) ? invalid('a signature of the certificate is wrong') : opened
}

export interface Followed {
  /** With every change that was proven. */
  readonly members: MemberList
  /** The proofs of the changes that were added. */
  readonly proofs: readonly Uint8Array[]
  /** Why the next proof was refused; null: none was. */
  readonly refusal: Failure | null
}

/**
 * Adds changes to a list by their encoded proofs, which come from any source. Skips those that the list has, and stops at the first one that is not
 * valid. Never throws.
 * @param trustOf the keys for the credentials of the members of a list
 */
export async function followChanges(
  hash: HashFunction,
  known: MemberList,
  said: Iterable<Uint8Array>,
  trustOf: (members: MemberList) => Trust | Promise<Trust>,
): Promise<Followed> {
  let members = known
  const proofs: Uint8Array[] = []
  for (const bytes of said) {
    const next = await follow(hash, members, bytes, trustOf)
    if (!next.ok) {
      const refusal = invalid(`change ${newestSet(members).number + 1} of the members is not proven: ${next.why}`)
      return { members, proofs, refusal }
    }
    if (next.value !== members) proofs.push(bytes)
    members = next.value
  }
  return { members, proofs, refusal: null }
}

async function follow(
  hash: HashFunction,
  members: MemberList,
  bytes: Uint8Array,
  trustOf: (members: MemberList) => Trust | Promise<Trust>,
): Promise<Result<MemberList>> {
  const proof = decodeChangeProof(bytes)
  if (!proof.ok) return proof
  const { executed, announcement } = proof.value
  if (executed.change.number <= newestSet(members).number) return success(members)
  const next = withChange(hash, members, executed)
  if (!next.ok) return next
  // At the height of the announcement the longer list has the earlier voters, and expects this change in the header.
  const opened = await verifyHeader(hash, next.value, await trustOf(members), announcement)
  if (!opened.ok) return opened
  return opened.value.header.height === executed.height + 1 ? next : invalid('the header does not announce it')
}

function valuesOf(verified: readonly Result<Mastership>[]): readonly Mastership[] {
  return verified.flatMap((one) => (one.ok ? [one.value] : []))
}

function invalid(why: string): Failure {
  return failure('PROOF_INVALID', why)
}
