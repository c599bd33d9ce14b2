/** The compile cache of the command, and the bundle of a checkout. */

import { execFileSync } from 'node:child_process'
import {
  appendFileSync,
  chmodSync,
  existsSync,
  globSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { SourceMap, type SourceMapping } from 'node:module'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { isOnShare } from '../../../node-runtime/src/platform/files/on-share.ts'
import { sourcesStamp } from '../../../node-runtime/src/platform/program/checkout-build.ts'
import { programFile } from '../../../node-runtime/src/platform/program/entry.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'
import { runBaton } from '../cli/run-baton.ts'

const CACHE = '.cache/baton-compiled'

async function isCachedIn(home: string): Promise<boolean> {
  const env = { HOME: home, XDG_CACHE_HOME: '', NODE_COMPILE_CACHE: '' }
  expect(await runBaton(['--version'], { env })).toMatchObject({ status: 0, stderr: '' })
  return globSync(`${CACHE}/*/*/*`, { cwd: home }).length > 0
}

test('[PKG10] compiled code is kept in the home, and that of old installations goes', async () => {
  const home = temporaryFolder()
  for (let old = 0; old < 9; old++) mkdirSync(join(home, CACHE, String(old)), { recursive: true, mode: 0o700 })
  expect(await isCachedIn(home)).toBe(true)
  expect(globSync(`${CACHE}/*`, { cwd: home })).toHaveLength(4)
})

test('[PKG10] a home on a share is recognized without a read of it, also behind a link', () => {
  const root = realpathSync(temporaryFolder())
  const table = join(root, 'mounts')
  writeFileSync(table, `nas:/a ${root}/a\\040share nfs4 rw\nauto ${root}/disk autofs rw\nsdb ${root}/disk ext4 rw\n`)
  // A read below this file would throw.
  writeFileSync(join(root, 'a share'), '')
  symlinkSync('a share/user', join(root, 'link'))
  const homes = ['a share/user', 'link', 'disk', 'a share2']
  expect(homes.map((home) => isOnShare(join(root, home, '.cache'), table))).toEqual([true, true, false, false])
})

test.each(['.', '.cache', CACHE])('[PKG10] there is no cache if others can write to %s', async (path) => {
  const home = temporaryFolder()
  mkdirSync(join(home, CACHE), { recursive: true, mode: 0o700 })
  chmodSync(join(home, path), 0o775)
  expect(await isCachedIn(home)).toBe(false)
})

test('[PKG10] a command works without a cache if the home is missing or read-only, or the cache is a link', async () => {
  const [missing, linked] = [join(temporaryFolder(), 'home'), temporaryFolder()]
  mkdirSync(join(linked, '.cache'), 0o700)
  symlinkSync(temporaryFolder(), join(linked, CACHE))
  for (const home of [missing, '/proc', linked]) expect(await isCachedIn(home), home).toBe(false)
  expect(existsSync(missing)).toBe(false)
})

test('[PKG10, SH7] a user who cannot change the program gets no cache', () => {
  const home = temporaryFolder()
  const script = join(home, 'main.mjs')
  // Modes do not bind root.
  const asUser = "if (process.getuid() === 0) process.setuid('nobody')"
  writeFileSync(script, readFileSync(programFile('main.js'), 'utf8').replace(/^#!.*/, asUser))
  writeFileSync(join(home, 'other-commands.js'), '')
  if (process.getuid?.() === 0) execFileSync('chown', ['-R', 'nobody', home])
  const isCachedWith = (mode: number) => {
    chmodSync(script, mode)
    execFileSync(process.execPath, [script], { env: { HOME: home } })
    return existsSync(join(home, CACHE))
  }
  expect([0o444, 0o644].map(isCachedWith)).toEqual([false, true])
})

test('a checkout is bundled again when a source is changed, added or removed, and not for a test', () => {
  const root = temporaryFolder()
  const stampAfter = (file: string) => {
    mkdirSync(dirname(join(root, file)), { recursive: true })
    appendFileSync(join(root, file), 'x')
    return sourcesStamp(root)
  }
  for (const folder of ['shared/src', 'worker/src', 'node-runtime/src', 'node-runtime/scripts'])
    mkdirSync(join(root, folder), { recursive: true })
  const stamps = ['worker/src/a/b.ts', 'worker/src/a/b.ts', 'shared/src/c.ts', 'package-lock.json'].map(stampAfter)
  expect(stampAfter('test/d.ts')).toBe(stamps.at(-1))
  rmSync(join(root, 'shared/src/c.ts'))
  expect(new Set([...stamps, sourcesStamp(root)]).size).toBe(5)
})

test('the source map of that bundle leads to the line of the source', () => {
  const lineIn = (file: string) =>
    readFileSync(programFile(file), 'utf8')
      .split('\n')
      .findIndex((line) => line.includes('function releaseUpTo('))
  const map = new SourceMap(JSON.parse(readFileSync(programFile('run.js.map'), 'utf8')))
  const { originalSource, originalLine } = map.findEntry(lineIn('run.js'), 0) as SourceMapping
  expect(originalLine).toBe(lineIn(originalSource))
})

test('a command that is a program of its own also runs after `--`', async () => {
  const { status } = await runBaton(['--', 'status'], { env: { BATON_URL: '127.0.0.1:9' } })
  expect(status).toBe(69)
})
