/** CLI31: no option of a command is dropped in silence. */
import { isDeepStrictEqual } from 'node:util'
import type { CommandUnknownOpts } from 'commander'
import { EXIT_USAGE } from '../platform/program/exit-status.ts'

interface Relation {
  readonly option: string
  /** It has no effect together with this option, or without it. */
  readonly beside?: string
  readonly without?: string
}

/** By command. Where a command can say more about a wrong pair, it checks that itself. */
export const RELATIONS: Readonly<Record<string, readonly Relation[]>> = {
  switchover: [
    { option: '--to', beside: '--cancel' },
    { option: '--at', beside: '--cancel' },
  ],
  drill: ['--out', '--hold', '--stop', '--start', '--despite'].map((option) => ({ option, beside: '--finish' })),
  'control-plane check': [
    { option: '--genesis', beside: '--trial' },
    ...['--location', '--jurisdiction', '--preset', '--yes'].map((option) => ({ option, without: '--trial' })),
  ],
  'node revoke': [
    { option: '--key', beside: '--join-token' },
    { option: '--certificate', beside: '--join-token' },
  ],
  'owner rotate-key': [
    { option: '--minter-until', beside: '--authority-url' },
    { option: '--url', without: '--authority-url' },
  ],
  'cometbft init': [{ option: '--trust-network', without: '--daemons' }],
}

export function watchOptions(command: CommandUnknownOpts, words: readonly string[] = []): void {
  for (const below of command.commands) watchOptions(below, [...words, below.name()])
  const given = new Map<string | undefined, unknown>()
  for (const option of command.options) {
    // Commander's own listener has stored the value.
    command.on(`option:${option.name()}`, () => {
      const value: unknown = command.getOptionValue(option.attributeName())
      if (given.has(option.long) && !keeps(value, given.get(option.long)))
        command.error(`error: ${option.long} is given twice, with different values`, { exitCode: EXIT_USAGE })
      given.set(option.long, value)
    })
  }
  const relations = RELATIONS[words.join(' ')]
  if (relations === undefined) return
  command.hook('preAction', () => {
    for (const { option, beside, without } of relations) {
      if (!given.has(option) || (beside === undefined ? given.has(without) : !given.has(beside))) continue
      const other = beside === undefined ? `without ${without}` : `together with ${beside}`
      command.error(`error: ${option} has no effect ${other}`, { exitCode: EXIT_USAGE })
    }
  })
}

function keeps(value: unknown, before: unknown): boolean {
  const areLists = Array.isArray(value) && Array.isArray(before)
  return isDeepStrictEqual(areLists ? value.slice(0, before.length) : value, before)
}
