import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { runCommand } from '../checks/command.ts'
import { FULL, filesOf, LANDING, NPM_TEST, TEST_FILES } from '../checks/sections.ts'
import { findSlowMeans, SLOW_MEANS } from '../checks/slow.ts'
import { judgeReport } from '../checks/vitest-report.ts'
import { page } from './markdown.ts'
import { codeOnly, ROOT, sourceFiles } from './source-files.ts'

const landing = [...NPM_TEST, ...LANDING]
const sources = sourceFiles('test', /\.ts$/).filter(({ path }) => !path.startsWith('test/tidy/'))

describe('the two checks', () => {
  test('run every test file', () => {
    const covered = new Set(filesOf([...landing, ...FULL]))
    expect(TEST_FILES.length).toBeGreaterThan(300)
    expect(TEST_FILES.filter((file) => !covered.has(file))).toEqual([])
  })

  test('run no file twice, except random tests with other seeds', () => {
    const repeated = (files: readonly string[]) => files.filter((file, at) => files.indexOf(file) !== at)
    expect(repeated(filesOf(FULL))).toEqual([])
    expect(repeated(filesOf([...landing, ...FULL.filter(({ name }) => name !== 'properties')]))).toEqual([])
  })

  test('find every kind of slow test, also after a helper has moved', () => {
    expect(new Set(TEST_FILES.flatMap(findSlowMeans))).toEqual(new Set(Object.keys(SLOW_MEANS)))
  })

  test('have their sections in test/README.md', () => {
    const { text } = page('test/README.md')
    expect([...landing, ...FULL].map(({ name }) => name).filter((name) => !text.includes(`| \`${name}\` |`))).toEqual(
      [],
    )
  })

  test('count a skipped test, a failed hook and a file that did not run as failures', () => {
    const result = (name: string, status: string, message = '') => ({
      name: join(ROOT, name),
      message,
      assertionResults: [{ status, fullName: 'title', failureMessages: [] }],
    })
    const testResults = [result('a', 'passed'), result('b', 'skipped'), result('c', 'passed', 'afterAll threw')]
    const { passed, failures } = judgeReport({ testResults }, ['a', 'b', 'c', 'd'], ROOT)
    expect([passed, failures.map(({ what }) => what)]).toEqual([2, ['b > title', 'c', 'd']])
  })

  test.each([
    [['sh', '-c', 'true'], 50_000, null],
    [['sh', '-c', 'exit 3'], 50_000, 'ended with status 3'],
    [['sh', '-c', 'trap "" TERM; sleep 600 & wait'], 200, 'did not end within its time limit'],
    [[join(ROOT, 'no-such-program')], 50_000, expect.stringContaining('did not start')],
  ])('say how the command %j has ended', async (command, limitMs, problem) => {
    expect(await runCommand(command, { cwd: ROOT, env: process.env, limitMs, shown: false })).toMatchObject({ problem })
  })
})

describe('a test', () => {
  test('names the seed of each property', () => {
    const unseeded = sources.filter(({ text }) =>
      text
        .split(/\bfc\.(?:assert|check|sample)\(/)
        .slice(1)
        .some((call) => !call.includes('seed: seedOr(')),
    )
    expect(unseeded.map(({ path }) => path)).toEqual([])
  })

  test('draws nothing from Math.random', () => {
    const drawing = sources.filter(({ path, text }) => !path.startsWith('test/bench/') && text.includes('Math.random('))
    // That one proves that a module cannot call it.
    expect(drawing.map(({ path }) => path)).toEqual(['test/unit/application/test-chain.test.ts'])
  })

  test('replaces no module, because the files of the project `unit` share their modules', () => {
    const mocking = sources.filter(({ text }) => /\bvi\.(mock|doMock)\(/.test(codeOnly(text)))
    expect(mocking.map(({ path }) => path)).toEqual([])
  })
})
