/** The program of `baton run`. All that it imports, also with `import()`, is in the process of every node (PKG8). */
import '../jitless.ts'
import { lazy } from '../options.ts'
import { rootCommand, runCommandLine } from '../root-command.ts'
import { addRun } from './run-options.ts'

await runCommandLine(process.argv.slice(2), () =>
  rootCommand((program) => addRun(program).action(lazy(async () => (await import('./run.ts')).run))),
)
