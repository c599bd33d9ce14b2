/** A program of any consensus, which keeps its write-ahead log in the cluster's log (WL1). */
import type { Ms } from '@baton/shared/base/ids'
import * as z from 'zod'
import { shellWord } from '../../../platform/text/shell-word.ts'
import { command, ms } from '../../../setup/config/values.ts'
import type { EngineKind } from '../engine-kind.ts'
import { mapCommands, resolveCommands } from '../exec/command-table.ts'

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
  resolve: (table, { folder }) => ({ kind: 'guarded', ...resolveCommands(table, folder) }),
  guards: 'records',
  load: () => import('./engine.ts'),
  tableForJoiner: (config, portable) => mapCommands(config, portable.command),
  stepsForJoiner({ run, probe = run, fence = run }) {
    const programs = new Set([run, probe, fence].map(([program]) => shellWord(program!)))
    return [
      `Install ${[...programs].join(', ')}, with the files that they read.`,
      'Check their arguments for names and addresses of the other node.',
    ]
  },
}
