#!/usr/bin/env node
/** The `baton` command. The code of a command is imported when the command is called, so that each starts fast. */
import { endQuietlyOnClosedPipe } from '../program/command-io.ts'
import { withKeyAsOperand } from './key-operands.ts'
import { buildProgram } from './program.ts'

endQuietlyOnClosedPipe()
const words = withKeyAsOperand(process.argv.slice(2))
const program = await buildProgram(words)
await program.parseAsync(words, { from: 'user' })
