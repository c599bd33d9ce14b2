/** Any other chain, which commands start and stop. */
import type { Ms } from '@baton/shared/base/ids'
import * as z from 'zod'
import { shellWord } from '../../../platform/text/shell-word.ts'
import { command, ms } from '../../../setup/config/values.ts'
import type { EngineKind } from '../engine-kind.ts'
import { mapCommands, resolveCommands } from './command-table.ts'

const schema = z.object({
  /** Proves that no other node of the cluster takes part in the chain any more. */
  fence: command,
  promote: command,
  demote: command,
  probe: command,
  /** How long a command may take. */
  commandMs: ms(100, 3_600_000).optional(),
})
type Table = z.output<typeof schema>

export type CommandName = Exclude<keyof Table, 'commandMs'>

export interface ExecConfig extends Readonly<Record<CommandName, readonly string[]>> {
  readonly kind: 'exec'
  readonly commandMs: Ms
}

export const exec: EngineKind<Table, ExecConfig> = {
  name: 'exec',
  schema,
  resolve: (table, { folder }) => ({ kind: 'exec', ...resolveCommands(table, folder) }),
  guards: 'nothing',
  load: () => import('./engine.ts'),
  // A `demote` may be running already, another one follows it, and each may run its command twice.
  stopMs: ({ commandMs }) => 4 * commandMs,
  tableForJoiner: (config, portable) => mapCommands(config, portable.command),
  stepsForJoiner({ fence, promote, demote, probe }) {
    const programs = new Set([fence, promote, demote, probe].map(([program]) => shellWord(program!)))
    return [
      `Install ${[...programs].join(', ')}, with the files that the commands read and the program of the chain.`,
      'Check the commands for names and addresses of the other node.',
    ]
  },
}
