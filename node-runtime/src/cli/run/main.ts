/** The program of `baton run`. All that it imports, also with `import()`, is in the process of every node (PKG8). */
import { config } from 'zod'
import { lazy } from '../options.ts'
import { rootCommand, runCommandLine } from '../root-command.ts'
import { addRun } from './run-options.ts'

// Otherwise zod generates code at the first use of each schema, which for many is in a failover. Each schema reads this when it is built.
config({ jitless: true })

await runCommandLine(process.argv.slice(2), () =>
  rootCommand((program) => addRun(program).action(lazy(async () => (await import('./run.ts')).run))),
)
