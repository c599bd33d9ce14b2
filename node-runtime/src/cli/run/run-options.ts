import { type Command, Option } from 'commander'
import { duration } from '../options.ts'

/** Declares `baton run` for the help of both programs. Only `main.ts` in this folder gives it an action. */
export function addRun(program: Command) {
  return program
    .command('run')
    .description('run a node; SIGTERM stops it after another node has become master, a second SIGTERM stops it at once')
    .requiredOption('--config <file>', 'the TOML file of the node')
    .addOption(
      new Option(
        '--wait',
        'wait for a port or an address that is not free yet, however long it takes; without it, give up after 5 s',
      ).env('BATON_WAIT'),
    )
    .option(
      '--stop-wait <span>',
      'after SIGTERM, run on until this node has the turn to stop, at most this long',
      duration,
    )
}
