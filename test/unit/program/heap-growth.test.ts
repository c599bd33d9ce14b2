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
