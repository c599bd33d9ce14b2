/**
 * 192 bits. Whoever assembles can vary two foundings until their fingerprints agree, and show each to some of the members. That takes the square
 * root of the work to match a given one: 2^96 attempts. Hex digits can be spelled on the telephone in every language.
 */
export const FINGERPRINT_DIGITS = 48

/** What people compare of the hash of a founding, or of a change of the members. */
export function fingerprintText(hash: string): string {
  return hash.slice(0, FINGERPRINT_DIGITS).replace(/.{6}(?!$)/g, '$&-')
}
