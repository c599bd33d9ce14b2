/** Declares all commands. Each group of `baton --help` is a folder, whose `commands.ts` declares the commands of that group. */

import type { Command } from 'commander'
import { addAllowStale } from './allow-stale.ts'
import * as chain from './chain/commands.ts'
import * as create from './create/commands.ts'
import { BY_CONTEXT } from './implied-by-context.ts'
import * as inspect from './inspect/commands.ts'
import * as members from './members/commands.ts'
import * as operate from './operate/commands.ts'
import * as owner from './owner/commands.ts'
import { rootCommand } from './root-command.ts'
import * as run from './run/commands.ts'

/** In the order in which a network needs them. */
const GROUPS = [create, members, run, inspect, operate, owner, chain]

/** @param argv the arguments after the script name */
export async function buildProgram(argv: readonly string[]): Promise<Command> {
  const program = rootCommand((root) => {
    for (const { HEADING, addCommands } of GROUPS) addCommands(root.commandsGroup(HEADING))
    addAllowStale(root)
  }, BY_CONTEXT)
  await addDemoCases(program, argv[0] ?? '')
  return program
}

/** The list of cases loads much of the demo. Other commands do not wait for that. */
async function addDemoCases(program: Command, firstWord: string): Promise<void> {
  const demo = program.commands.find((command) => command.name() === 'demo')!
  const others = program.commands.filter((command) => command !== demo).map((command) => command.name())
  if ([...others, '--version', '-V'].includes(firstWord)) return
  demo.addHelpText('after', (await import('./create/demo.ts')).CASES_HELP)
}
