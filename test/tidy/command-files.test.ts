/** A newcomer finds `baton X` in the folder of its group of `baton --help`, in a file named X or X-something. */
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { Command, type CommandUnknownOpts } from 'commander'
import { expect, test } from 'vitest'
import { wholeProgram } from './commands.ts'

const CLI = join(import.meta.dirname, '../../node-runtime/src/cli')

const program = await wholeProgram()
const folders = readdirSync(CLI, { withFileTypes: true }).filter((entry) => entry.isDirectory())
const groups = await Promise.all(
  folders.map(async ({ name: folder }) => {
    const { HEADING, addCommands } = await import(join(CLI, folder, 'commands.ts'))
    const declared = new Command()
    addCommands(declared)
    return { folder, heading: HEADING as string, commands: declared.commands }
  }),
)

/** `baton node evict` is also `baton evict`, and has the file of that command. */
function isAlsoOnTop(command: CommandUnknownOpts): boolean {
  return program.commands.some((top) => top.name() === command.name() && top.description() === command.description())
}

test('each folder of the command line declares exactly one group of the help', () => {
  const declared = groups.flatMap(({ heading, commands }) => commands.map((command) => `${heading} ${command.name()}`))
  const shown = program.commands.map((command) => `${command.helpGroup()} ${command.name()}`)
  expect(shown.sort()).toEqual(declared.sort())
  expect(new Set(groups.map(({ heading }) => heading)).size).toBe(groups.length)
})

test('every command has its file in the folder of its group', () => {
  const missing = groups.flatMap(({ folder, commands }) =>
    commands.flatMap((command) => {
      const name = `${folder}/${command.name()}`
      if (existsSync(join(CLI, `${name}.ts`))) return []
      if (command.commands.length === 0) return [`${name}.ts`]
      const files = command.commands.filter((sub) => !isAlsoOnTop(sub)).map((sub) => `${name}-${sub.name()}.ts`)
      return files.filter((file) => !existsSync(join(CLI, file)))
    }),
  )
  expect(missing).toEqual([])
})
