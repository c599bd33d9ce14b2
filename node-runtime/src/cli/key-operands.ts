/** One public key in 64 begins with `-`, and would be read as an option. */

/** A key, alone or at the beginning of a path. No option is this long. */
const KEY = /^-[\w-]{42}(\/|$)/

/** Commands whose last operand can be a key. */
const COMMANDS = /^(query|account|key show) /
/** What follows these is their value, whatever it begins with. */
const TAKES_KEY = ['--to', '--successor']

/** Moves such an operand behind `--`. */
export function withKeyAsOperand(words: readonly string[]): readonly string[] {
  if (!COMMANDS.test(words.join(' ')) || words.includes('--')) return words
  const at = words.findIndex((word, index) => KEY.test(word) && !TAKES_KEY.includes(words[index - 1]!))
  return at === -1 ? words : [...words.toSpliced(at, 1), '--', words[at]!]
}
