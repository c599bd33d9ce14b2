/** Loaded into each thread of a node before its own code (`--import`). Appends one byte to a file whenever a timer fires. */
import { createHook, executionAsyncResource } from 'node:async_hooks'
import { openSync, writeSync } from 'node:fs'

const file = openSync(`${process.env.BATON_TEST_COUNTS}.timers`, 'a')

createHook({
  before() {
    if (executionAsyncResource().constructor?.name === 'Timeout') writeSync(file, '.')
  },
}).enable()
