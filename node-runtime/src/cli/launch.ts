#!/usr/bin/env node
/**
 * Entry of the published package. It checks the version of Node before it loads `main.js` beside it: an older Node would
 * fail on a missing module.
 */
import { missingHeapOptions } from '../platform/program/heap-options.ts'
import { ignoreSignals } from '../platform/program/signals.ts'
import { enlargeThreadPool } from '../platform/program/thread-pool.ts'

const NEEDED = 26

const major = Number(process.versions.node.split('.')[0])
if (major < NEEDED) {
  process.stderr.write(
    `baton needs Node.js ${NEEDED} or newer, this is ${process.versions.node} (${process.execPath})\n`,
  )
  process.exit(78)
}
const [command, ...args] = process.argv.slice(1)
ignoreSignals(args)
const isNode = args.find((word) => word !== '--') === 'run'
const isPoolEnlarged = isNode && enlargeThreadPool()
const options = isNode ? missingHeapOptions(process.execArgv, process.env.NODE_OPTIONS) : []
// The first line cannot hold the options: `env` of BusyBox has no -S. Windows has no `execve`, and a node runs without them too.
if ((options.length > 0 || isPoolEnlarged) && process.platform !== 'win32') {
  process.execve?.(
    process.execPath,
    [process.execPath, ...process.execArgv, ...options, command!, ...args],
    process.env,
  )
}
await import('./main.js')
