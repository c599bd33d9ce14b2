/** The program of `baton status`. Monitors run it every few seconds, so it has no other code (PKG10). */
import '../jitless.ts'
import { setFlagsFromString } from 'node:v8'
import { guarded } from '../../platform/program/command-io.ts'
import { rootCommand, runCommandLine } from '../root-command.ts'
import { status } from './status.ts'
import { addStatus } from './status-options.ts'

// V8 would optimize undici's parser after the first answer, which takes a quarter of this command's processor time.
setFlagsFromString('--no-wasm-dynamic-tiering --no-wasm-tier-up')

await runCommandLine(process.argv.slice(2), () => rootCommand((program) => addStatus(program).action(guarded(status))))
