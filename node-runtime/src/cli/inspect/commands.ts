/** Commands that show how a network is doing, and change nothing. */
import { type Command, Option } from 'commander'
import { DEFAULT_URL } from '../../client/node-urls.ts'
import { list } from '../../platform/program/command-io.ts'
import {
  asOperator,
  collect,
  lazy,
  type ParsedOptions,
  wholeNumber,
  wholeNumberFromZero,
  withSources,
} from '../options.ts'

const STATUS_URL_HELP = `API address of any node, host:port; several show only these nodes (default: $BATON_URL, the node of this host, or ${DEFAULT_URL})`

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

function addStatus(program: Command) {
  const command = program
    .command('status')
    .description(
      'show what is wrong, whether the chain moves, and role, epoch, height and health of all nodes of the network; for a validator, fail unless it votes',
    )
    .option('--url <address>', STATUS_URL_HELP, collect)
    .addOption(
      new Option(
        '--check',
        'fail unless the chain moves: status 76 if it has stalled, 69 if that is unknown',
      ).conflicts('watch'),
    )
    .option('--watch', 'show it again every two seconds, until interrupted')
    .option('--json', 'print one JSON object for each node that was asked; the first one has all nodes under "network"')
  command.action(lazy(async () => (await import('./status.ts')).status))
  return command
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
