/** A program of any consensus, which keeps its write-ahead log in the cluster's log (WL1). */
import type { Ms } from '@baton/shared/base/ids'
import * as z from 'zod'
import { shellWord } from '../../../platform/text/shell-word.ts'
import { resolveProgram } from '../../../setup/config/engine-table.ts'
import { command, ms } from '../../../setup/config/values.ts'
import type { EngineKind } from '../engine-kind.ts'

const schema = z.object({
  /** The program. It runs on the master only. */
  run: command,
  probe: command.optional(),
  fence: command.optional(),
  /** How long a command may take, and the program until it has read the log and passes `probe`. */
  commandMs: ms(100, 3_600_000).optional(),
})
type Table = z.output<typeof schema>

export interface GuardedConfig {
  readonly kind: 'guarded'
  readonly run: readonly string[]
  readonly probe?: readonly string[]
  readonly fence?: readonly string[]
  readonly commandMs: Ms
}

export const guarded: EngineKind<Table, GuardedConfig> = {
  name: 'guarded',
  schema,
  resolve: (table, { folder }) => ({
    kind: 'guarded',
    ...mapCommands(table, ([program, ...args]) => [resolveProgram(folder, program!), ...args]),
    commandMs: table.commandMs ?? (30_000 as Ms),
  }),
  guards: 'records',
  load: () => import('./engine.ts'),
  tableForJoiner: (config, portable) => ({ ...mapCommands(config, portable.command), commandMs: config.commandMs }),
  stepsForJoiner({ run, probe = run, fence = run }) {
    const programs = new Set([run, probe, fence].map(([program]) => shellWord(program!)))
    return [
      `Install ${[...programs].join(', ')}, with the files that they read.`,
      'Check their arguments for names and addresses of the other node.',
    ]
  },
}

function mapCommands(
  { run, probe, fence }: Pick<Table | GuardedConfig, 'run' | 'probe' | 'fence'>,
  change: (words: readonly string[]) => string[],
) {
  return { run: change(run), ...(probe && { probe: change(probe) }), ...(fence && { fence: change(fence) }) }
}
