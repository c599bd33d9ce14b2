import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import {
  copyFileSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { expect, onTestFinished, test, vi } from 'vitest'
import { openSqliteStore } from '../../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { isFolderLocked, whileLocked } from '../../../../node-runtime/src/platform/files/folder-lock.ts'
import { inWords } from '../../../../node-runtime/src/platform/files/lock-holder.ts'
import { chainOf, entryWrites } from './sample-writes.ts'
import { temporaryFolder } from './temporary-folder.ts'

const WRITER = join(import.meta.dirname, 'writer-process.ts')

/** How a power failure or a full disk can damage a file. */
const DAMAGES: readonly (readonly [string, (file: string) => void])[] = [
  ['empty', (file) => truncateSync(file)],
  ['full of zeros', (file) => writeFileSync(file, Buffer.alloc(statSync(file).size))],
  ['cut within its first page', (file) => truncateSync(file, 1_000)],
  ['cut after its first page', (file) => truncateSync(file, 4_096)],
  ['cut at half of its length', (file) => truncateSync(file, statSync(file).size / 2)],
  ['full of noise', (file) => writeFileSync(file, randomBytes(statSync(file).size))],
  ['noise after its header', (file) => writeFileSync(file, headed(file))],
  // The bytes of the header: https://sqlite.org/fileformat.html#the_database_header
  ['marked as only for reading', (file) => writeFileSync(file, readFileSync(file).fill(9, 18, 19))],
  ['marked as having a WAL', (file) => writeFileSync(file, readFileSync(file).fill(2, 19, 20))],
  ['marked with an unknown schema format', (file) => writeFileSync(file, readFileSync(file).fill(9, 47, 48))],
]

function headed(file: string): Buffer {
  const bytes = readFileSync(file)
  return Buffer.concat([bytes.subarray(0, 100), randomBytes(bytes.length - 100)])
}

test.each(DAMAGES)('[EL6] a lock file that is %s does not keep a node from its data', (_, damage) => {
  const folder = temporaryFolder()
  const store = openSqliteStore({ folder })
  store.apply(entryWrites(chainOf(2)))
  store.commit()
  store.close()
  damage(join(folder, 'node.lock'))
  const again = openSqliteStore({ folder })
  expect(again.load().entries).toHaveLength(2)
  again.close()
})

test.each(DAMAGES)(
  '[LM7] a lock file that is %s does not hold back the work before the store is opened',
  (_, damage) => {
    const folder = temporaryFolder()
    openSqliteStore({ folder }).close()
    damage(join(folder, 'node.lock'))
    const work = vi.fn()
    expect(whileLocked(folder, work)).toBe('done')
    expect(work).toHaveBeenCalledOnce()
  },
)

async function running(folder: string, errors: 'inherit' | 'pipe' = 'inherit'): Promise<ChildProcess> {
  const child = spawn(process.execPath, [WRITER, folder], { stdio: ['ignore', 'pipe', errors] })
  onTestFinished(async () => {
    if (child.kill('SIGKILL')) await once(child, 'exit')
  })
  await once(child.stdout!, 'data')
  return child
}

test('[EL6] a lock file that is damaged while a node holds it still keeps others out', async () => {
  const folder = temporaryFolder()
  const child = await running(folder)
  const file = join(folder, 'node.lock')
  const whole = readFileSync(file)
  for (const [, damage] of DAMAGES) {
    writeFileSync(file, whole)
    damage(file)
    expect(isFolderLocked(folder)).toBe(true)
    expect(whileLocked(folder, expect.unreachable)).toBe('in-use')
    writeFileSync(file, whole)
    damage(file)
    expect(() => openSqliteStore({ folder })).toThrow(expect.objectContaining({ code: 'DATA_FOLDER_IN_USE' }))
  }
  child.kill('SIGKILL')
  await once(child, 'exit')
  openSqliteStore({ folder }).close()
}, 30_000)

const replacedBy = (make: (next: string, file: string) => void) => (file: string) => {
  make(`${file}.new`, file)
  renameSync(`${file}.new`, file)
}

test.each<readonly [string, (file: string) => void]>([
  ['deleted', rmSync],
  ['replaced by an empty file', replacedBy((next) => writeFileSync(next, ''))],
  ['replaced by noise', replacedBy((next) => writeFileSync(next, randomBytes(8_192)))],
  ['replaced by its copy', replacedBy((next, file) => copyFileSync(file, next))],
])('[EL6] after its lock file was %s, a node keeps others out, and stops at its next commit', async (_, lose) => {
  const folder = temporaryFolder()
  const child = await running(folder, 'pipe')
  const said = text(child.stderr!)
  child.kill('SIGSTOP')
  lose(join(folder, 'node.lock'))
  expect(whileLocked(folder, expect.unreachable)).toBe('in-use')
  // A refused start leaves nothing that lets the next one in.
  for (const _ of [1, 2])
    expect(() => openSqliteStore({ folder })).toThrow(expect.objectContaining({ code: 'DATA_FOLDER_IN_USE' }))
  child.kill('SIGCONT')
  await expect.poll(() => child.exitCode).toBe(1)
  expect(await said).toContain('no longer owns its data folder')
  const again = openSqliteStore({ folder })
  expect(again.tip()).toBeGreaterThan(0)
  again.close()
})

test('[LM7] work before the store is opened is done only if no process holds the lock, keeps others out, and writes nothing', async () => {
  const folder = temporaryFolder()
  expect(whileLocked(folder, () => undefined)).toBe('done')
  const child = await running(folder)
  expect(whileLocked(folder, expect.unreachable)).toBe('in-use')
  child.kill('SIGKILL')
  await once(child, 'exit')
  const before = readFileSync(join(folder, 'node.lock'))
  const startsAnother = () =>
    expect(String(spawnSync(process.execPath, [WRITER, folder], { timeout: 20_000 }).stderr)).toContain(
      'DATA_FOLDER_IN_USE',
    )
  expect(whileLocked(folder, startsAnother)).toBe('done')
  expect(readFileSync(join(folder, 'node.lock'))).toEqual(before)
  openSqliteStore({ folder }).close()
}, 30_000)

test('nobody is told to stop process 1, which each container has', () => {
  const here = { host: hostname(), numbers: `${hostname()} ${readlinkSync('/proc/self/ns/pid')}` }
  expect(inWords({ pid: 1, place: here }, 70).stop).toBe('stop this container')
  // A pod that was moved has the same name, and perhaps the same numbers, as the one that still runs on the old host.
  expect(inWords({ pid: 1, place: here }, 1).stop).toBe(`stop the container or node on ${hostname()}`)
  for (const own of [1, 70]) expect(inWords({ pid: 1, place: null }, own).stop).toBe('stop that container or node')
})

test('the holder is named by its process number only where that number is valid', () => {
  expect(inWords({ pid: 7, place: null })).toMatchObject({ who: 'process 7', stop: 'stop process 7 (kill 7)' })
  const elsewhere = inWords({ pid: 1, place: { host: 'pod-b', numbers: `${hostname()} pid:[1]` } })
  expect(elsewhere.who).toMatch(/another container .*pod-b/)
  expect(`${elsewhere.who} ${elsewhere.stop}`).not.toMatch(/\b1\b/)
})
