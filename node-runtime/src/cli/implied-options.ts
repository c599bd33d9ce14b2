/** ID13: an option that a command needs may be left out where its value follows from the folder, the context, or the owner's key. */
import { existsSync } from 'node:fs'
import type { CommandUnknownOpts, Option } from 'commander'
import { EXIT_USAGE } from '../platform/program/exit-status.ts'

export interface Implied {
  readonly option: string
  /** For the help. */
  readonly from: string
  /** Default: wherever the option is required. */
  readonly applies?: (command: CommandUnknownOpts, option: Option) => boolean
  /** Undefined: nothing implies it. */
  readonly value: (given: Readonly<Record<string, unknown>>) => Promise<string | undefined> | string | undefined
}

export const CONFIG_HERE: Implied = {
  option: '--config',
  from: 'baton.toml in this folder',
  value: () => (existsSync('baton.toml') ? 'baton.toml' : undefined),
}

/** A later rule sees the values of the earlier ones. */
export function implyOptions(command: CommandUnknownOpts, rules: readonly Implied[]): void {
  for (const below of command.commands) implyOptions(below, rules)
  for (const { option: long, from, applies, value } of rules) {
    const option = command.options.find((one) => one.long === long)
    if (option === undefined || !(applies?.(command, option) ?? option.mandatory)) continue
    const name = option.attributeName()
    if (option.mandatory) option.description += ` (default: ${from})`
    option.makeOptionMandatory(false)
    command.hook('preAction', async () => {
      if (command.getOptionValueSource(name) === 'cli') return
      const implied: unknown = (await value(command.opts())) ?? command.getOptionValue(name)
      if (implied === undefined)
        command.error(`error: required option '${option.flags}' not specified`, { exitCode: EXIT_USAGE })
      command.setOptionValue(name, implied)
    })
  }
}
