import { statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { makeFolder } from '../../../node-runtime/src/platform/files/make-folder.ts'
import { writeNewFile, writeNewFolder } from '../../../node-runtime/src/platform/files/write-files.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

test('makes a folder with its parents, and says whether it was missing', () => {
  const top = temporaryFolder()
  expect(makeFolder(join(top, 'a/b/c/'), 0o700)).toBe(true)
  expect(['a', 'a/b/c'].map((path) => statSync(join(top, path)).mode & 0o777)).toEqual([0o700, 0o700])
  expect(makeFolder(join(top, 'a/b'))).toBe(false)
  writeFileSync(join(top, 'file'), '')
  expect(() => makeFolder(join(top, 'file'))).toThrow('EEXIST')
  expect(() => makeFolder(join(top, 'file/a/b'))).toThrow('ENOTDIR')
})

test('[BK5] an output in a file system that takes no new folders is an error', async () => {
  expect(() => writeNewFile('/proc/nope/x', '')).toThrow('cannot be written')
  await expect(writeNewFolder('/proc/nope/x', async () => null)).rejects.toThrow('cannot be written')
})
