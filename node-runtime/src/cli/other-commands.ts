/** The program of every command but `baton run`. The code of a command is imported when the command is called, so that each starts fast. */
import { withKeyAsOperand } from './key-operands.ts'
import { buildProgram } from './program.ts'
import { runCommandLine } from './root-command.ts'

await runCommandLine(withKeyAsOperand(process.argv.slice(2)), buildProgram)
