import { spawnSync } from 'node:child_process'
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { HEAP_OPTIONS, smallerHeapOptions } from '../../../node-runtime/src/platform/program/heap-options.ts'

const SOURCES = join(import.meta.dirname, '../../../node-runtime/src')

let folder: string
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'baton-launch-'))
  for (const file of [
    'cli/launch.ts',
    'platform/program/heap-options.ts',
    'platform/program/signals.ts',
    'platform/program/thread-pool.ts',
  ])
    cpSync(join(SOURCES, file), join(folder, file))
  // In place of the bundle: it tells how it was started.
  writeFileSync(
    join(folder, 'cli/main.js'),
    'console.log(JSON.stringify({ pool: globalThis.poolAtStart, options: process.execArgv, words: process.argv.slice(2), pid: process.pid }))',
  )
  writeFileSync(join(folder, 'first.cjs'), 'globalThis.poolAtStart = process.env.UV_THREADPOOL_SIZE')
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }')
})
afterAll(() => rmSync(folder, { recursive: true, force: true }))

function launch(words: readonly string[], NODE_OPTIONS = '', UV_THREADPOOL_SIZE?: string): unknown {
  const run = spawnSync(process.execPath, [join(folder, 'cli/launch.ts'), ...words], {
    encoding: 'utf8',
    env: { ...process.env, NODE_OPTIONS, UV_THREADPOOL_SIZE },
  })
  expect(run.stderr).toBe('')
  return { ...JSON.parse(run.stdout), same: JSON.parse(run.stdout).pid === run.pid }
}

test('the installed command starts where `env` takes one word only, as on Alpine', () => {
  expect(readFileSync(join(SOURCES, 'cli/launch.ts'), 'utf8').split('\n')[0]).toBe('#!/usr/bin/env node')
})

test('`baton run` runs with the heap options, in the process that was started', () => {
  const words = ['run', '--config', 'a file.toml']
  expect(launch(words)).toMatchObject({ options: HEAP_OPTIONS, words, same: true })
})

test('`baton run` keeps the heap options that the operator has chosen', () => {
  expect(launch(['run'], '--max_semi_space_size=8')).toMatchObject({ options: [], same: true })
})

test('other commands start Node once', () => {
  expect(launch(['status'])).toMatchObject({ options: [], words: ['status'] })
})

test('[LM6] a small budget replaces the usual young generation once, and not one that the operator has chosen', () => {
  const smaller = smallerHeapOptions(['--trace-gc', ...HEAP_OPTIONS], 8)!
  expect(smaller).toEqual(['--trace-gc', '--max-semi-space-size=8'])
  expect(smallerHeapOptions(smaller, 8)).toBeNull()
  expect(smallerHeapOptions(HEAP_OPTIONS, 32)).toBeNull()
  expect(smallerHeapOptions(['--max-semi-space-size=64'], 8)).toBeNull()
})

test('[AR8] the size of the thread pool is set before the Node of `baton run` loads any module', () => {
  const first = `--require ${join(folder, 'first.cjs')}`
  expect(launch(['run'], first)).toMatchObject({ pool: '6' })
  expect(launch(['--', 'run'], `${first} --max-semi-space-size=8`)).toMatchObject({ pool: '6' })
  expect(launch(['run'], first, '9')).toMatchObject({ pool: '9' })
})
