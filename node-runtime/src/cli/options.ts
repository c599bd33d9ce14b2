/** What the declarations of commands share: the lazy action, the inferred types, and options that several groups take. */
import { type Command, InvalidArgumentError, Option, type OptionValues } from 'commander'
import { guarded } from '../platform/program/command-io.ts'
import { readDuration } from '../platform/text/duration.ts'
import { isTooLong, TOO_LONG } from './duration.ts'

/**
 * The options that commander parses for the command that `Declare` returns. If `Declare` returns several commands by name, the options have the same
 * names: `Options['node']['list']`. Call `action` in a statement of its own, or the type would depend on the function that uses it.
 */
export type ParsedOptions<Declare extends (command: Command) => unknown> = OptionsByName<ReturnType<Declare>>

type OptionsByName<Declared> = Declared extends { opts(): infer Parsed }
  ? { readonly [Name in keyof Parsed]: Widened<Parsed[Name]> }
  : { [Name in keyof Declared]: OptionsByName<Declared[Name]> }

/** Code that calls a command directly may pass false for a flag, and a list that is read-only. */
type Widened<Value> = Value extends true ? boolean : Value extends (infer Item)[] ? readonly Item[] : Value

/** An action whose code is imported only when the command is called. */
export function lazy<Input extends unknown[]>(
  load: () => Promise<(...input: Input) => Promise<void> | void>,
): (...input: Input) => Promise<void> {
  return guarded(async (...input: Input) => (await load())(...input))
}

/** Collects a repeatable option. */
export function collect(value: string, before: readonly string[] = []): string[] {
  return [...before, value]
}

export function wholeNumber(text: string): number {
  if (!/^\d{1,9}$/.test(text) || Number(text) === 0) throw new InvalidArgumentError('It must be a whole number from 1.')
  return Number(text)
}

export function wholeNumberFromZero(text: string): number {
  if (!/^\d{1,9}$/.test(text)) throw new InvalidArgumentError('It must be a whole number.')
  return Number(text)
}

/** Options of every command that an operator sends to the arbiter of a cluster (ID7). */
export function asOperator(command: Command) {
  return command
    .option('--authority-url <url>', 'address of the control plane (default: $BATON_AUTHORITY_URL, or the context)')
    .option('--token <file>', 'file with the operator token (default: $BATON_OPERATOR_TOKEN_FILE, or the context)')
    .option('--json', 'print JSON')
}

export type OperatorOptions = ParsedOptions<typeof asOperator>

/** Options of a command that looks at the whole network (`source-options.ts`). */
export function withSources(command: Command) {
  return command
    .option(
      '--url <address>',
      'API address of a node; repeat it for more (default: $BATON_URL, or what the control plane knows)',
      collect,
    )
    .option('--authority-url <url>', 'address of the control plane (default: $BATON_AUTHORITY_URL, or the context)')
    .option(
      '--token <file>',
      'file with an operator token; repeat it for more clusters (default: $BATON_OPERATOR_TOKEN_FILE, or the context)',
      collect,
    )
}

export type SourceOptions = ParsedOptions<typeof withSources>

/** Any user of a host can see the arguments of its processes, so there are safer ways to give a join token. */
export function takingJoinToken(command: Command) {
  return command
    .argument(
      '[token]',
      '- to read the join token from standard input; or the token itself, which other users of this host can then see',
    )
    .option('--token-file <file>', 'file with the join token that `baton token create` has printed')
    .hook('preAction', (called) => {
      const isGiven = called.args.length > 0
      if (isGiven !== (called.opts().tokenFile !== undefined)) return
      command.error(
        `error: the join token is ${isGiven ? 'given twice' : 'missing'}: give --token-file FILE, or - to read standard input`,
      )
    })
}

/**
 * The options for a key in an HSM, where the command must know the public key.
 * @param fileOption the option that names a key file instead
 */
export function externalKeyOptions<Args extends unknown[], Given extends OptionValues>(
  command: Command<Args, Given>,
  fileOption: string,
) {
  return command
    .option('--signer-command <command>', signerHelp(fileOption))
    .option('--public-key <key>', 'with --signer-command: its public key, or a PEM file with it')
}

export function signerHelp(fileOption: string): string {
  return `command that signs in place of ${fileOption}: reads bytes from standard input, prints a 64-byte signature in base64`
}

export const OWNER_KEY_OPTION = [
  '--owner-key <file>',
  'owner key; its passphrase is asked for, or read from the file in $BATON_PASSPHRASE_FILE',
] as const

/** An option whose value is a duration in ms, and whose help shows the default as a user would type it. */
export function period<Flags extends string>(flags: Flags, description: string, usual: string) {
  return new Option(flags, description).argParser(duration).default(duration(usual), usual)
}

export function duration(text: string): number {
  const ms = readDuration(text)
  if (isTooLong(text)) throw new InvalidArgumentError(`It ${TOO_LONG}.`)
  if (ms === null) throw new InvalidArgumentError('It must be a number and a unit, such as 30m, 1h, 2d or 5y.')
  return ms
}
