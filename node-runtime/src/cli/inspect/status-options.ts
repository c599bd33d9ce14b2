/** The declaration of `baton status`. Its own program gives it the action; the other commands need it only for their help. */
import { type Command, Option } from 'commander'
import { DEFAULT_URL } from '../../client/node-urls.ts'
import { collect } from '../options.ts'

const STATUS_URL_HELP = `API address of any node, host:port; several show only these nodes (default: $BATON_URL, the context, the node of this host, or ${DEFAULT_URL})`

export function addStatus(program: Command) {
  return program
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
}
