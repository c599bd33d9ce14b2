import { type Command, Option } from 'commander'
import { CASES } from '../../demo/cases/index.ts'
import { type DemoOptions, ENGINES } from '../../demo/options.ts'
import { guarded, list } from '../../program/command-io.ts'
import { ENCODING_OPTION, encodingOption } from '../encoding-option.ts'

/** `baton demo`: what `npm start` runs. */
export function registerDemo(program: Command): void {
  program
    .command('demo')
    .description('run a whole network on this machine: four clusters of three nodes at two sites')
    .option('--once', 'run the scenario, check the result and exit, with status 0 only if the verdict is true')
    .option('--json', 'with --once: print the result as one JSON object on the last line')
    .option('--keep', 'keep the data folder')
    .option(
      '--majority <clusters>',
      'clusters, separated by commas, or all: a majority of their own nodes decides which node is master',
      list,
    )
    .addOption(
      new Option('--engine <kind>', 'also run a chain of this kind, whose validators are the clusters').choices(
        ENGINES,
      ),
    )
    .option(
      '--input <file>',
      'file with the transactions, one JSON action per line or a JSON list; - for standard input',
    )
    .option(...ENCODING_OPTION, encodingOption)
    .addOption(
      new Option('--case <name>', 'with --once: run only this case; repeat it for more cases').argParser(
        (name: string, earlier: string[] | undefined) => [...(earlier ?? []), name],
      ),
    )
    .addHelpText('after', `\nCases:\n${CASES.map(caseLine).join('\n')}\n`)
    .action(guarded(async (options: DemoOptions) => (await import('../../demo/run-demo.ts')).runDemo(options)))
}

function caseLine({ name, summary, kind }: (typeof CASES)[number]): string {
  return `  ${name.padEnd(26)}${summary}${kind === 'default' ? ' (default)' : ''}`
}
