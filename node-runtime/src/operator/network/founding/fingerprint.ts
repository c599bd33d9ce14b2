/** FO3: what the members read to each other. */
import { encodeCanonical } from '@baton/shared/base/codec/cbor'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import type { Hash } from '@baton/shared/base/ids'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import { FINGERPRINT_DIGITS, fingerprintText } from '../../../platform/text/fingerprint.ts'
import { memberHash } from '../member-file.ts'
import type { Founding } from './founding.ts'

export function fingerprintOf(founding: Founding): string {
  return fingerprintText(agreedIn(founding))
}

function agreedIn({ genesis, authorityUrl, controlPlaneSite, members }: Founding): Hash {
  const agreed = ['baton-fingerprint/1', genesisHash(sha256, genesis), authorityUrl, members.map(memberHash)]
  return sha256(encodeCanonical(controlPlaneSite === undefined ? agreed : [...agreed, controlPlaneSite]))
}

/** @throws BatonError as `requireFingerprintOf` */
export function requireFingerprint(founding: Founding, typed: string): void {
  requireFingerprintOf(agreedIn(founding), typed, 'the folder')
}

/**
 * @param typed in any case, with or without hyphens and spaces
 * @param name of what has the hash, for errors
 * @throws BatonError BAD_REQUEST, GENESIS_INVALID
 */
export function requireFingerprintOf(hash: Hash, typed: string, name: string): void {
  const digits = typed.replace(/[\s-]/g, '').toLowerCase()
  if (digits.length !== FINGERPRINT_DIGITS || /[^0-9a-f]/.test(digits)) {
    throw new BatonError('BAD_REQUEST', `--fingerprint must have all ${FINGERPRINT_DIGITS} hex digits`, {
      remedy: 'give the whole fingerprint that the members have compared',
    })
  }
  if (hash.startsWith(digits)) return
  // The message lacks the other fingerprint, so that nobody copies it from there.
  throw new BatonError(
    'GENESIS_INVALID',
    `${name} has another fingerprint: it is not what the members have agreed on`,
    {
      remedy: `check the fingerprint for a typing error. If there is none, ask for ${name} again`,
    },
  )
}
