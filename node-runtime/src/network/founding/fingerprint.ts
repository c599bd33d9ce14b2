/** FO3: what the members read to each other. */
import { encodeCanonical } from '@baton/shared/codec/cbor'
import { sha256 } from '@baton/shared/crypto/hash-node'
import { BatonError } from '@baton/shared/errors'
import { genesisHash } from '@baton/shared/genesis-schema'
import { memberHash } from '../member-file.ts'
import type { Founding } from './founding.ts'

/**
 * 192 bits. Whoever assembles can vary two foundings until their fingerprints agree, and show each to some of the members. That takes the square
 * root of the work to match a given one: 2^96 attempts. Hex digits can be spelled on the telephone in every language.
 */
const DIGITS = 48
const GROUP = /.{6}/g

export function fingerprintOf({ genesis, authorityUrl, members }: Founding): string {
  const agreed = ['baton-fingerprint/1', genesisHash(sha256, genesis), authorityUrl, members.map(memberHash)]
  return sha256(encodeCanonical(agreed)).slice(0, DIGITS).match(GROUP)!.join('-')
}

/** @param typed in any case, with or without hyphens and spaces @throws BatonError BAD_REQUEST, GENESIS_INVALID */
export function requireFingerprint(founding: Founding, typed: string): void {
  const digits = typed.replace(/[\s-]/g, '').toLowerCase()
  if (digits.length !== DIGITS || /[^0-9a-f]/.test(digits)) {
    throw new BatonError('BAD_REQUEST', `--fingerprint must have all ${DIGITS} hex digits`, {
      remedy: 'give the whole fingerprint that the members have compared',
    })
  }
  if (digits === fingerprintOf(founding).replaceAll('-', '')) return
  // The message lacks the other fingerprint, so that nobody copies it from there.
  throw new BatonError(
    'GENESIS_INVALID',
    'the folder has another fingerprint: it is not what the members have agreed on',
    {
      remedy: 'check the fingerprint for a typing error. If there is none, get the folder from your owner again',
    },
  )
}
