/** What the kinds `exec` and `guarded` do alike with the commands of their tables. */
import type { Ms } from '@baton/shared/base/ids'
import { resolveProgram } from '../../../setup/config/engine-table.ts'

type Words = readonly string[]

/** A copy of the table in which each command is changed. */
export function mapCommands<Table extends object>(table: Table, change: (words: Words) => string[]) {
  const entries = Object.entries(table).flatMap(([name, value]) =>
    name === 'kind' ? [] : [[name, Array.isArray(value) ? change(value) : value]],
  )
  return Object.fromEntries(entries) as {
    [Name in keyof Table as Exclude<Name, 'kind'>]: NonNullable<Table[Name]> extends Words ? string[] : Table[Name]
  }
}

export function resolveCommands<Table extends { readonly commandMs?: Ms | undefined }>(table: Table, folder: string) {
  const commands = mapCommands(table, ([program, ...args]) => [resolveProgram(folder, program!), ...args])
  return { ...commands, commandMs: table.commandMs ?? (30_000 as Ms) }
}
