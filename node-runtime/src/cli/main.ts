#!/usr/bin/env node
import { useCompileCache } from '../platform/program/compile-cache.ts'
/**
 * The `baton` command. It consists of three programs, so that the process of a node has no code of the other commands (PKG8). In the package each
 * program has its own copy of every module that this file imports.
 */
import { ignoreSignals } from '../platform/program/signals.ts'
import { enlargeThreadPool } from '../platform/program/thread-pool.ts'

const words = process.argv.slice(2)
const command = words.find((word) => word !== '--')
ignoreSignals(words)
useCompileCache()
// The nodes that another command starts inherit it.
enlargeThreadPool()
if (command === 'run') await import('./run/main.ts')
else if (command === 'status') await import('./inspect/main.ts')
else await import('./other-commands.ts')
