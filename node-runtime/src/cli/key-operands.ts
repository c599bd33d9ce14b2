/** One public key in 64 begins with `-`, and would be read as an option. */
import type { CommandUnknownOpts } from 'commander'

/**
 * A key, alone or at the beginning of a path: no option is this long. Or a word for which commander would print the version, even if it is the
 * value of an option, such as the id of a join token.
 */
const MISREAD = /^-[\w-]{42}(\/|$)|^-V./

/** Moves the operands behind `--`, and joins each option with its value, if a word would otherwise be misread. */
export function withKeysAsValues(program: CommandUnknownOpts, words: readonly string[]): readonly string[] {
  if (!words.some((word) => MISREAD.test(word) || word === '-V')) return words
  const rest = [...words]
  const named: string[] = []
  const operands: string[] = []
  let command = program
  for (let word = rest.shift(); word !== undefined && word !== '--'; word = rest.shift()) {
    // A group has the options of its default command.
    const options = [command, ...command.commands].flatMap((one) => one.options)
    const takesValue = options.some(({ long, required }) => required && long === word)
    // Commander would take the `--` for the missing value.
    if (takesValue && rest.length === 0) return [...named, word]
    if (takesValue) named.push(`${word}=${rest.shift()}`)
    else if (command.commands.length > 0 || (/^-\D/.test(word) && !MISREAD.test(word))) named.push(word)
    else operands.push(word)
    command = command.commands.find((one) => one.name() === word) ?? command
  }
  return [...named, '--', ...operands, ...rest]
}
