import { spawnSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { HEAP_OPTIONS } from '../../../node-runtime/src/program/heap-options.ts'

const MODULE = new URL('../../../node-runtime/src/program/heap-growth.ts', import.meta.url).href

/** Keeps replacing about 60 MB of old objects, and prints the largest heap as a multiple of them. */
const CHURN = `
import { limitHeapGrowth } from '${MODULE}'
limitHeapGrowth()
const part = () => Array.from({ length: 2_000 }, (_, at) => ({ at }))
const live = Array.from({ length: 750 }, part)
gc()
const before = process.memoryUsage().heapUsed
let most = 0
for (let at = 0; at < 5 * live.length; at++) {
  live[at % live.length] = part()
  most = Math.max(most, process.memoryUsage().heapUsed)
}
console.log(most / before)
`

test('the heap of a node stays below three times its live data', () => {
  // Without helper threads, a collection does not end later on a busy machine.
  const options = [...HEAP_OPTIONS, '--single-threaded-gc', '--expose-gc', '--input-type=module']
  const run = spawnSync(process.execPath, [...options, '--eval', CHURN], { encoding: 'utf8' })
  expect(run.stderr).toBe('')
  expect(Number(run.stdout)).toBeGreaterThan(1)
  expect(Number(run.stdout)).toBeLessThan(3)
})
