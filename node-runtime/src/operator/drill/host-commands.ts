/** The operator's commands that stop and start hosts. They run like those of an engine (SG5): one at a time, and never beside one that a killed process has left. */
import type { Ms } from '@baton/shared/base/ids'
import { Commands, type Ended } from '../../daemon/engines/exec/command.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import type { Journal } from './journal.ts'

export function runHostCommand(
  name: 'stop' | 'start',
  journal: Journal,
  { forMs, signal = new AbortController().signal }: { readonly forMs: number; readonly signal?: AbortSignal },
): Promise<Ended> {
  const { id, site, crash } = journal.plan
  const run = ['/bin/sh', '-c', `cd ${shellWord(journal.beginning.settings.directory)} || exit\n${crash![name]}`]
  const config = { fence: run, promote: run, demote: run, probe: run, commandMs: Math.max(1, Math.ceil(forMs)) as Ms }
  const commands = new Commands(config, `drill-${id}`, journal.folder)
  const environment = { BATON_NODES: crash!.nodes.join(' '), BATON_SITE: site ?? '' }
  // No process of a `fence` outlives it or the drill. A `demote` may leave processes, and runs on a full disk too.
  return commands.run(name === 'stop' ? 'fence' : 'demote', environment, signal)
}
