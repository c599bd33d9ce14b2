#!/usr/bin/env node
import { useCompileCache } from '../platform/program/compile-cache.ts'
/**
 * The `baton` command. It consists of three programs, so that the process of a node has no code of the other commands (PKG8). In the package each
 * program has its own copy of every module that this file imports.
 */
import { ignoreSignals } from '../platform/program/signals.ts'

const words = process.argv.slice(2)
const command = words.find((word) => word !== '--')
ignoreSignals(words)
useCompileCache()
// AR8: shares that hang can hold four threads of the pool, which must also sync the log.
if (command === 'run') process.env.UV_THREADPOOL_SIZE ??= '6'
if (command === 'run') await import('./run/main.ts')
else if (command === 'status') await import('./inspect/main.ts')
else await import('./other-commands.ts')
