/** A network as `baton network init` creates it, for the tests of one file, which may change it. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect } from 'vitest'
import { runBaton } from './run-baton.ts'

/** The tests start processes, which takes half a second each on a busy machine. */
export const TIMEOUT_MS = 30_000

/** @returns a function that returns the path of a file in it; no process listens at its authentication node */
export function madeNetwork(): (...path: string[]) => string {
  let folder: string
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'baton-network-'))
    const init = [
      'network',
      'init',
      '--network',
      'trade',
      '--out',
      join(folder, 'net'),
      '--authority-url',
      'https://a:1',
    ]
    expect(await runBaton(init)).toMatchObject({ status: 0 })
  }, TIMEOUT_MS)
  afterAll(() => rmSync(folder, { recursive: true }))
  return (...path) => join(folder, 'net', ...path)
}
