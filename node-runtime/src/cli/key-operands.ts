/** One public key in 64 begins with `-`, and would be read as an option. */

/** A key, alone or at the beginning of a path. No option is this long. */
const KEY = /^-[\w-]{42}(\/|$)/

/** Moves such a key of `baton query`, whose last operand it is, behind `--`. */
export function withKeyAsOperand(words: readonly string[]): readonly string[] {
  const at = words[0] === 'query' && !words.includes('--') ? words.findIndex((word) => KEY.test(word)) : -1
  return at === -1 ? words : [...words.toSpliced(at, 1), '--', words[at]!]
}
