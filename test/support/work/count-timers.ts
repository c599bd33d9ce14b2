/** Loaded into each thread of a node before its own code (`--import`). Appends one byte to a file whenever a timer fires, and to a second file for a `setImmediate`. */
import { createHook, executionAsyncResource } from 'node:async_hooks'
import { openSync, writeSync } from 'node:fs'

const open = (ending: string) => openSync(`${process.env.BATON_TEST_COUNTS}.${ending}`, 'a')
const files: Readonly<Record<string, number>> = { Timeout: open('timers'), Immediate: open('immediates') }

createHook({
  before() {
    const file = files[executionAsyncResource().constructor?.name]
    if (file !== undefined) writeSync(file, '.')
  },
}).enable()
