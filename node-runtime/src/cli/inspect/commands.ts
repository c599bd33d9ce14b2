/** Commands that show how a network is doing, and change nothing. */
import type { Command } from 'commander'
import { list } from '../../platform/program/command-io.ts'
import { asOperator, lazy, type ParsedOptions, wholeNumber, wholeNumberFromZero, withSources } from '../options.ts'
import { addStatus } from './status-options.ts'

export const HEADING = 'See how the network is doing:'

export type Options = ParsedOptions<typeof addCommands>

export function addCommands(program: Command) {
  return {
    status: addStatus(program),
    console: addConsole(program),
    explain: addExplain(program),
    events: addEvents(program),
  }
}

function addConsole(program: Command) {
  const command = withSources(program.command('console'))
    .description('serve the web console on this machine; the operator tokens stay out of the browser')
    .option('--genesis <file>', 'genesis document from which proofs are checked (default: that of a node)')
    .option('--port <port>', 'port on 127.0.0.1 (default: a free one)', wholeNumber)
  command.action(lazy(async () => (await import('./console.ts')).runConsole))
  return command
}

function addExplain(program: Command): void {
  asOperator(program.command('explain'))
    .description('show whether the cluster could fail over now, to which node, and what is missing')
    .argument('<cluster>')
    .action(lazy(async () => (await import('./explain.ts')).explain))
}

function addEvents(program: Command) {
  const command = asOperator(program.command('events'))
    .description('show the event log of a cluster, oldest event first')
    .argument('<cluster>')
    .option('--follow', 'wait for new events and show them')
    .option('--after <number>', 'show only events after this number', wholeNumberFromZero)
    .option(
      '--kind <kinds>',
      'show only events of these kinds, separated by commas, such as granted,switchover-done',
      list,
    )
    .option('--last <count>', 'show only this many events, the newest ones', wholeNumberFromZero)
  command.action(lazy(async () => (await import('./events.ts')).events))
  return command
}
