/** Limits of the host that an operator meets: a quota, the heap, and a retention that is shorter than it was meant. */
import { appendFileSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs'
import { constants } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { RESERVE_FILE, withReserve } from '../../../node-runtime/src/platform/files/reserve.ts'
import { storageError } from '../../../node-runtime/src/platform/files/storage-error.ts'
import { toCoded } from '../../../node-runtime/src/platform/program/explain-error.ts'
import { systemCause } from '../../../node-runtime/src/platform/program/system-cause.ts'
import { runBaton } from '../cli/run-baton.ts'
import { freshFolder } from './long-chain.ts'

const SLOWLY = { timeout: 60_000 }

test('[LM7] a quota is a full disk, although Node has no name for its error', () => {
  const error = Object.assign(new Error('UNKNOWN'), {
    code: 'UNKNOWN',
    errno: -constants.errno.EDQUOT,
    syscall: 'write',
  })
  expect(storageError(error, freshFolder(), 'write')).toMatchObject({ code: 'STORAGE_FULL' })
  expect(toCoded(error)).toMatchObject({ code: 'STORAGE_FULL' })
  expect(systemCause(new Error('not saved', { cause: error }))?.why).toContain('quota')
})

test('[LM7] a write of SQLite that meets a quota gets a piece of the reserve, and another failed write does not', () => {
  const folder = freshFolder()
  writeFileSync(join(folder, RESERVE_FILE), 'room')
  const failsOnce = () => {
    const errors = [Object.assign(new Error('disk I/O error'), { errcode: 778 })]
    return withReserve(folder, () => {
      if (errors.length > 0) throw errors.pop()
      return 'written'
    })
  }
  expect(failsOnce).toThrow('disk I/O error')
  // The small write that tells the two apart now finds no space.
  symlinkSync('/dev/full', join(folder, 'quota.probe'))
  expect(failsOnce()).toBe('written')
})

test('[LM10] a report of a drill that the heap cannot hold is refused before it is read', SLOWLY, async () => {
  const file = join(freshFolder(), 'report.json')
  writeFileSync(file, '{\n  "format": "baton-drill/1",')
  truncateSync(file, 220e6)
  const { status, stderr } = await runBaton(['verify', file], { env: { NODE_OPTIONS: '--max-old-space-size=2048' } })
  expect([status, stderr]).toEqual([65, expect.stringMatching(/too much for the memory.*--max-old-space-size=\d+/s)])
})

test(
  '[RT1] config check says in words what keep = "6m" means, and that the disk of an archive is missing',
  SLOWLY,
  async () => {
    const cwd = freshFolder()
    const made = await runBaton(
      ['network', 'init', '--network', 'trade', '--out', 'trade', '--authority-url', 'http://127.0.0.1:8787'],
      { cwd },
    )
    expect(made, made.stderr).toMatchObject({ status: 0 })
    const file = join(cwd, 'trade/nodes/c1-n1/baton.toml')
    appendFileSync(file, '\n[history]\nkeep = "6m"\n[archive]\nfolder = "unmounted/archive"\n')
    const { stdout, stderr } = await runBaton(['config', 'check', file])
    expect(stdout + stderr).toMatch(/history\.keep is only 6 min.*six months are "180d"/)
    expect(stdout + stderr).toMatch(/there is no .*unmounted, so the node cannot archive/)
  },
)
