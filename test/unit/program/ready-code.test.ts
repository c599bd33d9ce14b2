import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { expect, test } from 'vitest'
import { TAKEOVER_FOLDERS, withTakeoverCode } from '../../../node-runtime/scripts/takeover-code.ts'

const MODULE = new URL('../../../node-runtime/src/platform/program/ready-code.ts', import.meta.url).href

/** The functions that V8 compiles after a long wait, with many collections. */
function compiledLate(preparation: string): readonly string[] {
  const program = `
    import { keepCodeReady } from '${MODULE}'
    function usedOnce() {}
    function takeOver() { globalThis.isMaster = true }
    function waited() {}
    const alive = setInterval(() => {}, 1_000)
    usedOnce()
    ${preparation}
    for (let made = 0; made < 200; made++) globalThis.garbage = new Array(10_000).fill(made)
    if (globalThis.isMaster) throw new Error('it has run')
    waited()
    usedOnce()
    takeOver()
    clearInterval(alive)`
  const options = [
    '--gc-global',
    '--max-semi-space-size=1',
    '--log-function-events',
    '--no-logfile-per-isolate',
    '--logfile=-',
  ]
  const run = spawnSync(process.execPath, [...options, '--input-type=module', '--eval', program], {
    encoding: 'utf8',
    maxBuffer: 2 ** 26,
  })
  expect(run.stderr).toBe('')
  const names = [...run.stdout.matchAll(/^function,interpreter,.*,(usedOnce|takeOver|waited)$/gm)].map(
    ([, name]) => name!,
  )
  return names.slice(names.indexOf('waited') + 1)
}

test('the code of a takeover is compiled without being run, and no code is discarded while a standby waits', () => {
  expect(compiledLate('')).toEqual(['usedOnce', 'takeOver'])
  expect(compiledLate('await keepCodeReady(10, [takeOver])')).toEqual([])
}, 60_000)

test('the list has the plain functions of the named folders, which exist', () => {
  const bundle = `
// shared/src/core/node/a.ts
function wanted(x) {
  function nested() {}
}
function* sliced() {}
async function awaited() {}
var THREAD = \`
function inText() {}\`
// node_modules/b/index.js
function foreign() { return TAKEOVER_CODE }`
  expect(withTakeoverCode(bundle)).toBe(`const TAKEOVER_CODE = [wanted]; ${bundle}`)
  expect(TAKEOVER_FOLDERS.filter((folder) => !existsSync(folder))).toEqual([])
})
