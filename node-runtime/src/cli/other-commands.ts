/** The program of every command but `baton run`. The code of a command is imported when the command is called, so that each starts fast. */
import { buildProgram } from './program.ts'
import { runCommandLine } from './root-command.ts'

await runCommandLine(process.argv.slice(2), buildProgram)
