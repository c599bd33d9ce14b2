import { execFileSync } from 'node:child_process'
import { closeSync, constants, openSync, readFileSync, readSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { Outlet } from '../../../node-runtime/src/platform/program/outlet.ts'
import { untilTrue } from '../../support/until-true.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

const lineOf = (number: number) => `${number} ${'x'.repeat(5_000)}\n`

/** An outlet for a pipe in blocking mode, as a shell makes it. */
function pipe() {
  const path = join(temporaryFolder(), 'pipe')
  execFileSync('mkfifo', [path])
  const openReader = () => openSync(path, constants.O_RDONLY | constants.O_NONBLOCK)
  const reader = openReader()
  const outlet = new Outlet(openSync(path, 'w'))
  const told: [number, string][] = []
  outlet.onRecovered = (lines, why) => told.push([lines, why])
  return { outlet, reader, openReader, told }
}

async function readUntil(reader: number, isDone: () => boolean): Promise<string> {
  const buffer = Buffer.alloc(1024 * 1024)
  let text = ''
  await untilTrue('the lines are read', () => {
    const wasDone = isDone()
    try {
      text += buffer.toString('utf8', 0, readSync(reader, buffer))
    } catch (error) {
      expect(error).toMatchObject({ code: 'EAGAIN' })
    }
    return wasDone
  })
  return text
}

test('[HO1, EL2] a pipe that nobody reads blocks no writer; its reader gets whole lines in order, and the rest is counted', async () => {
  const { outlet, reader, told } = pipe()
  for (let number = 0; number < 1_000; number++) outlet.write(lineOf(number))
  const dropped = outlet.droppedLines
  expect(dropped).toBeGreaterThan(700)
  expect(told).toEqual([])
  const text = await readUntil(reader, () => told.length > 0)
  expect(text).toBe(Array.from({ length: 1_000 - dropped }, (_, number) => lineOf(number)).join(''))
  expect(told).toEqual([[dropped, 'it was not read in time']])
})

test('[HO1] lines for a reader that is gone are dropped, and told once to the next reader, without another line', async () => {
  const { outlet, reader, openReader, told } = pipe()
  closeSync(reader)
  for (const text of ['first\n', 'second\n', 'third\nfourth\n']) outlet.write(text)
  expect([outlet.droppedLines, outlet.isBusy]).toEqual([3, false])
  expect(await readUntil(openReader(), () => told.length > 0)).toBe('first\n')
  outlet.write('fifth\n')
  expect(told).toEqual([[3, 'EPIPE']])
})

test('[HO1] lines for a full disk are dropped, and hold up no stop', async () => {
  const outlet = new Outlet(openSync('/dev/full', 'w'))
  for (let number = 0; number < 10; number++) outlet.write(lineOf(number))
  await untilTrue('the write has failed', () => !outlet.isBusy)
  expect(outlet.droppedLines).toBe(9)
  outlet.flushSync(1_000)
})

test('[HO1] a file gets every line once and in order', async () => {
  const file = join(temporaryFolder(), 'log')
  const outlet = new Outlet(openSync(file, 'a'))
  const lines = Array.from({ length: 5_000 }, (_, number) => `${number}\n`)
  for (const line of lines) outlet.write(line)
  await untilTrue('all is written', () => !outlet.isBusy)
  expect(readFileSync(file, 'utf8')).toBe(lines.join(''))
})
