/**
 * The written form of an account: its public key in Bech32m (BIP 350) with the prefix `baton`. The checksum finds any four wrong characters. Whatever
 * is signed or stored has the key itself.
 */
import { bech32m } from '@scure/base'
import { fromBase64Url, toBase64Url } from '../crypto/bytes.ts'
import { PUBLIC_KEY_PATTERN, type PublicKey } from '../ids.ts'
import { failure, type Result, success } from '../result.ts'
import { KEY_BYTES, publicKeyBytes } from './public-key.ts'

const PREFIX = 'baton'
const START = `${PREFIX}1`
const CHARACTERS = 64
/** An account that was cut to 43 characters must not pass as a public key. One key in 2^72 looks like this. */
const CUT_SHORT = /^(baton1[02-9ac-hj-np-z]*|BATON1[02-9AC-HJ-NP-Z]*)$/

export function formatAccount(key: PublicKey): string {
  return bech32m.encode(PREFIX, bech32m.toWords(publicKeyBytes(key)))
}

/**
 * Reads the written form, in any case and also in groups with spaces, or a public key in base64url. Fails with `BAD_REQUEST` and a cause that can
 * follow the name of a field; never throws.
 */
export function parseAccount(text: string): Result<PublicKey> {
  if (PUBLIC_KEY_PATTERN.test(text) && !CUT_SHORT.test(text)) {
    // The last character has spare bits, which must be 0.
    return fromBase64Url(text) === null ? wrong('no public key ends with this character') : success(text as PublicKey)
  }
  if (isMeantAsAccount(text)) return parseWritten(text)
  return wrong(
    strangeCharacter(text, /[^\w-]/u) ??
      `an account begins with ${START}, and a public key has 43 characters, not ${text.length}`,
  )
}

/** Whether the text begins like the written form, so that a person should hear what is wrong with it. */
export function isMeantAsAccount(text: string): boolean {
  return /^ *b *a *t *o *n *1/i.test(text)
}

function parseWritten(text: string): Result<PublicKey> {
  const start = text.indexOf('1') + 1
  const strange = strangeCharacter(text.slice(start), /[^ 02-9ac-hj-np-zAC-HJ-NP-Z]/u, start)
  if (strange !== null) return wrong(strange)
  const compact = text.replaceAll(' ', '').toLowerCase()
  if (compact.length !== CHARACTERS) return wrong(`it has ${compact.length} characters instead of ${CHARACTERS}`)
  const decoded = bech32m.decodeUnsafe(compact)
  const bytes = decoded ? bech32m.fromWordsUnsafe(decoded.words) : undefined
  if (!bytes || bytes.length !== KEY_BYTES) return wrong('its checksum does not match, so a character is mistyped')
  return success(toBase64Url(bytes) as PublicKey)
}

/** @param before characters that precede `text` */
function strangeCharacter(text: string, strange: RegExp, before = 0): string | null {
  const found = strange.exec(text)
  if (found === null) return null
  const [character] = found
  const code = character.codePointAt(0)!.toString(16).toUpperCase().padStart(4, '0')
  return `character ${before + found.index + 1} cannot be ${/[!-~]/.test(character) ? `"${character}"` : `U+${code}`}`
}

function wrong(cause: string) {
  return failure('BAD_REQUEST', `not an account or public key: ${cause}`)
}
