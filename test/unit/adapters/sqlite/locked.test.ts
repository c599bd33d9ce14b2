/** Backups and curious people open the database of a node too. */
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Worker } from 'node:worker_threads'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { openDatabase } from '../../../../node-runtime/src/daemon/store/open-database.ts'

const HOLD = `
const { parentPort, workerData: { file, forMs } } = require('node:worker_threads')
const { DatabaseSync } = require('node:sqlite')
const database = new DatabaseSync(file)
database.exec('PRAGMA locking_mode = EXCLUSIVE; BEGIN IMMEDIATE; CREATE TABLE other (one)')
parentPort.postMessage('locked')
Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, forMs)
database.exec('ROLLBACK')
database.close()
`

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'baton-locked-'))
  const { database, lock } = openDatabase(folder)
  database.close()
  lock.release()
})
afterEach(() => rmSync(folder, { recursive: true }))

async function lockedFor(forMs: number): Promise<Worker> {
  const worker = new Worker(HOLD, { eval: true, workerData: { file: join(folder, 'node.db'), forMs } })
  await once(worker, 'message')
  return worker
}

test('a node that starts waits for another program that has locked its database for a moment', async () => {
  const other = await lockedFor(300)
  const { database, lock } = openDatabase(folder)
  database.close()
  lock.release()
  await other.terminate()
})

test('when the lock stays, the error says so, and not that the disk has failed', { timeout: 30_000 }, async () => {
  const other = await lockedFor(60_000)
  expect(() => openDatabase(folder)).toThrow('another program has locked it')
  await other.terminate()
})
