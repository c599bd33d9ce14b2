/** API25: `--allow-stale` for every command that reads the chain for its answer. */
import type { CommandUnknownOpts } from 'commander'

const READERS = [
  'query',
  'block',
  'export',
  'account',
  'did',
  'reader',
  'member list',
  'rules',
  'policy show',
  'application',
]

/** @param path the words of the command */
export function addAllowStale(command: CommandUnknownOpts, path: readonly string[] = []): void {
  for (const below of command.commands) addAllowStale(below, [...path, below.name()])
  if (
    !READERS.some((words) => `${path.join(' ')} `.startsWith(`${words} `)) ||
    !command.options.some(({ long }) => long === '--url')
  )
    return
  command.option('--allow-stale', 'if no node can know the present state, take an old answer')
  command.hook('preAction', async () => {
    if (command.getOptionValue('allowStale')) (await import('../client/stale-reads.ts')).STALE_READS.allowStale = true
  })
}
