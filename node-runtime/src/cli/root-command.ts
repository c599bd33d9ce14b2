/** What the programs of `main.ts` share: the options and the help of `baton` itself, and the setup of the process. */
import { Command, type CommanderError } from 'commander'
import { fail, watchOutput } from '../platform/program/command-io.ts'
import { EXIT_USAGE } from '../platform/program/exit-status.ts'
import { resolveInOwnProcess } from '../platform/program/resolver-process.ts'
import { closeUnaskedDebugger } from '../platform/program/signals.ts'
import { VERSION } from '../platform/program/version.ts'
import { addExamples, HELP, insteadOf } from './help.ts'
import { CONFIG_HERE, type Implied, implyOptions } from './implied-options.ts'
import { withKeysAsValues } from './key-operands.ts'
import { watchOptions } from './unused-options.ts'

export function rootCommand(addCommands: (program: Command) => void, implied: readonly Implied[] = []): Command {
  const program = new Command('baton')
    .description('High availability for permissioned blockchains: keeps the cluster of each member online.')
    .version(VERSION, '-V, --version')
    .showHelpAfterError('(see `baton --help`)')
    .configureHelp(HELP)
    .exitOverride(exitAsUsage)
  addCommands(program)
  implyOptions(program, [CONFIG_HERE, ...implied])
  addExamples(program)
  watchOptions(program)
  return program
}

/** @param words the arguments after the script name */
export async function runCommandLine(
  words: readonly string[],
  build: (words: readonly string[]) => Command | Promise<Command>,
): Promise<void> {
  closeUnaskedDebugger()
  watchOutput(words.includes('--json'))
  resolveInOwnProcess()
  const program = await build(words)
  const instead = program.commands.some((command) => command.name() === words[0])
    ? undefined
    : insteadOf(words[0] ?? '')
  if (instead !== undefined) program.error(`error: unknown command '${words[0]}'\nTry: ${instead}`)
  // An action reports its own errors, but the search for an implied option can fail before it.
  await program
    .parseAsync(withKeysAsValues(program, words), { from: 'user' })
    .catch((error) => fail(error, words.includes('--json')))
}

function exitAsUsage(error: CommanderError): never {
  process.exit(error.exitCode === 0 ? 0 : EXIT_USAGE)
}
