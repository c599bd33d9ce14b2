#!/usr/bin/env node
/** The `baton` command. The code of a command is imported when the command is called, so that each starts fast. */
import { closeUnaskedDebugger, ignoreSignals } from '../platform/program/signals.ts'

ignoreSignals(process.argv.slice(2))
const [{ watchOutput }, { withKeyAsOperand }, { buildProgram }, { resolveInOwnProcess }] = await Promise.all([
  import('../platform/program/command-io.ts'),
  import('./key-operands.ts'),
  import('./program.ts'),
  import('../platform/program/resolver-process.ts'),
])
closeUnaskedDebugger()
watchOutput(process.argv.includes('--json'))
resolveInOwnProcess()
const words = withKeyAsOperand(process.argv.slice(2))
const program = await buildProgram(words)
await program.parseAsync(words, { from: 'user' })
