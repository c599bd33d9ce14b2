import { spawnSync } from 'node:child_process'
import { expect, test } from 'vitest'

const MODULE = new URL('../../../node-runtime/src/platform/program/heap-growth.ts', import.meta.url).href

/** V8 derives this tag from the values of its options. */
const PROGRAM = `
import { cachedDataVersionTag } from 'node:v8'
import { limitHeapGrowth } from '${MODULE}'
const before = cachedDataVersionTag()
limitHeapGrowth()
console.log(cachedDataVersionTag() !== before)
`

test('this Node knows the options for the heap, and takes them while it runs', () => {
  const run = spawnSync(process.execPath, ['--input-type=module', '--eval', PROGRAM], { encoding: 'utf8' })
  expect(run).toMatchObject({ stderr: '', stdout: 'true\n' })
})

const THREAD = `
import { Worker } from 'node:worker_threads'
import { threadHeap } from '${MODULE.replace('heap-growth', 'thread-heap')}'
const show = 'console.log(process.getBuiltinModule("v8").getHeapStatistics().heap_size_limit / 2 ** 20)'
new Worker(show, { eval: true, resourceLimits: { ...threadHeap(4), maxOldGenerationSizeMb: 100 } })
`

test('[LM6] a thread gets its own young generation, whatever that of the process is', () => {
  const options = ['--max-semi-space-size=32', '--input-type=module', '--eval', THREAD]
  expect(spawnSync(process.execPath, options, { encoding: 'utf8' })).toMatchObject({ stderr: '', stdout: '112\n' })
})

const BUFFERS = `
import { setTimeout as sleep } from 'node:timers/promises'
import { collectDeadBuffers } from '${MODULE.replace('heap-growth', 'dead-buffers')}'
let look
collectDeadBuffers((_, run) => (look = run))
const held = () => process.memoryUsage().arrayBuffers / 2 ** 20
look()
for (let made = 0; made < 20; made++) new Uint8Array(2 ** 20)
const before = held()
look()
while (held() > before - 16) await sleep(5)
console.log(typeof gc)
`

test('[LM6] dead buffers are collected when they have grown, and no program gets the collector', () => {
  const run = spawnSync(process.execPath, ['--input-type=module', '--eval', BUFFERS], {
    encoding: 'utf8',
    timeout: 4_000,
  })
  expect(run).toMatchObject({ stderr: '', stdout: 'undefined\n' })
})
