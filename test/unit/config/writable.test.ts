import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { placeOf, whyNotWritable } from '../../../node-runtime/src/platform/files/writable.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

/** Not even root can write there. */
const READ_ONLY = '/proc/self'

test('[HO5] a file lies in the data folder if it is only there, or if its configured place is read-only', () => {
  const [configured, inData] = [join(temporaryFolder(), 'keys/key'), join(temporaryFolder(), 'key')]
  expect(placeOf(configured, inData)).toBe(configured)
  expect(placeOf(join(READ_ONLY, 'key'), inData)).toBe(inData)
  writeFileSync(inData, '')
  expect(placeOf(configured, inData)).toBe(inData)
  expect(placeOf(join(READ_ONLY, 'status'), inData)).toBe(join(READ_ONLY, 'status'))
})

test('[HO5] a folder that does not exist yet is as writable as the one above it', () => {
  expect(whyNotWritable(join(temporaryFolder(), 'a/b'))).toBeNull()
  expect(whyNotWritable(join(import.meta.filename, 'a'))).toBe(`${import.meta.filename} is not a folder`)
  expect(whyNotWritable(join(READ_ONLY, 'a/b'))).toBe('permission denied')
})
