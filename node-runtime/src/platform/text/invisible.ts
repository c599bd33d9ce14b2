/** Characters that a person cannot see, or cannot tell from others. */

/**
 * Control characters, and characters without a shape. Joiners and variation selectors count only where they change nothing: behind a Latin letter,
 * a digit or a sign. Persian, Indic scripts and emoji need them.
 */
const INVISIBLE =
  /(?![\t\n\r\p{Join_Control}\p{Variation_Selector}\u{E0020}-\u{E007F}])[\p{Cc}\p{DI}]|(?<=^|[ -~\u00C0-\u024F])\p{DI}(?!\u20E3)/gu
/** Normalization sorts combining marks, in quadratic time. */
const NORMALIZED_MAX = 1_000

export function withoutInvisible(text: string): string {
  return text.replace(INVISIBLE, '')
}

/** Null when there is none. */
export function firstInvisible(text: string): string | null {
  return text.match(INVISIBLE)?.[0] ?? null
}

/** A text that is longer than any name stays as it is. */
export function normalized(text: string, form: 'NFC' | 'NFKC'): string {
  return text.length > NORMALIZED_MAX ? text : text.normalize(form)
}

/** The same for all texts that look the same. */
export function lookOf(text: string): string {
  return normalized(text.replace(/\p{DI}/gu, ''), 'NFKC')
    .replace(/[\u2010\u2011\u2212]/g, '-')
    .replace(/\s+/g, ' ')
    .trim()
}

/** The same for all texts that a person takes for the same word. */
export function comparable(text: string): string {
  return lookOf(text).toLowerCase()
}

/** Cyrillic and Greek letters, and the Latin ones that they look like. */
const [TWINS, LATIN] = ['АВЕКМНОРСТХІЈЅаеорсухіјѕΑΒΕΖΗΙΚΜΝΟΡΤΥΧο', 'ABEKMHOPCTXIJSaeopcyxijsABEZHIKMNOPTYXo']
export const TWIN_LETTER = new RegExp(`[${TWINS}]`, 'g')

export function inLatinLetters(text: string): string {
  return text.replace(TWIN_LETTER, (letter) => LATIN[TWINS.indexOf(letter)]!)
}

/** `U+200B` */
export function codeOf(character: string): string {
  return `U+${character.codePointAt(0)!.toString(16).toUpperCase().padStart(4, '0')}`
}

/** A user's text for a message: in quotation marks, short, and with escapes for what a terminal would hide or obey. */
export function quoted(text: string): string {
  const short = text.length > 80 ? `${text.slice(0, 80).toWellFormed()}…` : text
  return JSON.stringify(short).replace(/[\p{Cc}\p{DI}]|[^\S ]/gu, (character) => `<${codeOf(character)}>`)
}
