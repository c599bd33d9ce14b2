import { expect, test } from 'vitest'
import { processOf } from '../../../node-runtime/src/platform/program/process-of.ts'
import { RESULTS_FILE } from '../../checks/full/results.ts'
import { SmallProject, unitProgram } from './small-project.ts'

const command = (name: string) => `node test/${name}.mjs`

function threeUnits(unitMsMax?: number): SmallProject {
  const files = Object.fromEntries(['a', 'b', 'c'].map((name) => [`test/${name}.mjs`, unitProgram(name)]))
  const parts = [
    { name: 'first', commands: [command('a'), command('b')] },
    { name: 'second', commands: [command('c')] },
  ]
  return new SmallProject(files, parts, unitMsMax)
}

/** As if the units had taken these times with an earlier product. */
function tookSeconds(project: SmallProject, times: Readonly<Record<string, number>>): void {
  const attempts = Object.entries(times).map(([name, seconds]) => ({
    unit: command(name),
    key: 'old',
    outcome: 'passed',
    seconds,
  }))
  project.write(RESULTS_FILE, attempts.map((attempt) => JSON.stringify(attempt)).join('\n'))
}

test('after an interrupt and a change of one test, only that test and the unfinished ones run', async () => {
  const project = threeUnits()
  tookSeconds(project, { a: 100, b: 200, c: 300 })
  project.write('c.waits')
  const { child, ended } = project.start()
  await expect.poll(() => project.ran()).toBe('abc')
  child.kill('SIGINT')
  await ended
  expect(await project.full(['--status'])).toMatchObject({
    status: 1,
    ran: '',
    said: expect.stringContaining('2 of 3 passed, 0 failed, 0 flaky, 1 to run'),
  })

  project.remove('c.waits')
  project.write('test/a.mjs', `${unitProgram('a')}// changed`)
  expect(await project.full()).toMatchObject({ status: 0, ran: 'ac' })
  expect(await project.full()).toMatchObject({ status: 0, ran: '' })
  expect(await project.full(['--status'])).toMatchObject({
    status: 0,
    said: expect.stringMatching(/3 of 3 passed.*; green/),
  })

  project.write('src/product.ts', '2')
  expect((await project.full(['--status'])).status).toBe(1)
})

test('a failure runs first, and a pass after it is flaky until the code changes', async () => {
  const project = threeUnits()
  project.write('c.fails')
  expect(await project.full(['second'])).toMatchObject({ status: 1, ran: 'c' })
  project.remove('c.fails')
  const flaky = { status: 1, said: expect.stringContaining(`flaky: ${command('c')}`) }
  expect(await project.full()).toMatchObject({ ...flaky, ran: 'cab' })
  expect(await project.full()).toMatchObject({ ...flaky, ran: '' })

  project.write('test/c.mjs', `${unitProgram('c')}// fixed`)
  expect(await project.full()).toMatchObject({ status: 0, ran: 'c' })
  project.write('test/c.mjs', unitProgram('c'))
  expect(await project.full(['--status'])).toMatchObject(flaky)
})

test('--minutes starts nothing that will not fit, and ends a unit that overruns without calling it failed', async () => {
  const project = threeUnits()
  tookSeconds(project, { a: 600, b: 0, c: 0 })
  expect(await project.full(['--minutes', '5', 'first'])).toMatchObject({ status: 1, ran: 'b' })
  project.write('c.waits')
  const { status, said } = await project.full(['--minutes', '0.05'])
  expect(said).toContain(`${command('c')}: not finished within --minutes`)
  expect([status, said]).toEqual([1, expect.stringContaining('1 of 3 passed, 0 failed, 0 flaky, 2 to run')])
})

test('a unit that exceeds its own time limit has failed', async () => {
  const project = threeUnits(300)
  project.write('c.waits')
  expect((await project.full(['second'])).said).toContain(`failed: ${command('c')}`)
})

test('a run with another seed runs passed units again, and records nothing', async () => {
  const project = threeUnits()
  await project.full(['second'])
  const results = project.read(RESULTS_FILE)
  project.write('c.fails')
  expect((await project.full(['second'], { BATON_SEED: '7' })).status).toBe(1)
  expect([project.read('ran.log'), project.read(RESULTS_FILE)]).toEqual(['c 7\n', results])
})

test('a unit whose product changes while it runs has no result, and the run stops', async () => {
  const project = threeUnits()
  project.write('a.waits')
  const { ended } = project.start()
  await expect.poll(() => project.ran()).toBe('a')
  project.write('src/product.ts', '2')
  project.remove('a.waits')
  expect(await ended).toMatchObject({ status: 1, ran: 'a' })
  expect(project.read(RESULTS_FILE)).toBe('')
})

test('a unit gets no result if a change of the product was taken back while it ran', async () => {
  const project = threeUnits()
  project.write('c.waits')
  const { ended } = project.start(['second'])
  await expect.poll(() => project.ran()).toBe('c')
  for (const text of ['2', '1']) project.write('src/product.ts', text)
  project.remove('c.waits')
  expect(await ended).toMatchObject({ status: 1, said: expect.stringContaining('src/product.ts has changed') })
})

test('an interrupt ends both lanes, and keeps the failure of a file that had not finished', async () => {
  const hangs = (name: string) => `test('hangs', () => {
    process.on('SIGTERM', () => {})
    writeFileSync('${name}.pid', String(process.pid))
    return new Promise(() => {})
  }, 600_000)`
  const head = "import { writeFileSync } from 'node:fs'\nimport { test } from 'vitest'\n"
  // The pause lets vitest pass the failure on to its reporters.
  const fails =
    "test('fails', () => { throw new Error() })\ntest('pause', () => new Promise((done) => setTimeout(done, 2_000)))\n"
  const files = { 'test/unit/bad.test.ts': head + fails + hangs('bad'), 'test/unit/slow.test.ts': head + hangs('slow') }
  const project = new SmallProject(files, [{ name: 'both', files: Object.keys(files) }])
  const { child, ended } = project.start()
  const pids = () => ['bad', 'slow'].map((name) => project.read(`${name}.pid`))
  await expect.poll(pids, { timeout: 40_000 }).not.toContain('')
  child.kill('SIGINT')
  expect((await ended).said).toMatch(
    /failed: test\/unit\/bad.test.ts > fails\n.*0 of 2 passed, 1 failed, 0 flaky, 1 to run/,
  )
  for (const pid of pids()) await expect.poll(() => processOf(Number(pid))?.isZombie ?? true).toBe(true)
})

test('a second run waits for the lock, names its holder, and takes it when the holder is killed', async () => {
  const project = threeUnits()
  project.write('a.waits')
  const first = project.start(['first'])
  await expect.poll(() => project.ran()).toBe('a')
  const second = project.start(['second'])
  await expect.poll(second.said).toContain(`.ci/full (process ${first.child.pid}`)
  expect(await project.start(['--minutes', '0.001']).ended).toMatchObject({ status: 1, ran: 'a' })
  first.child.kill('SIGKILL')
  project.remove('a.waits')
  expect(await second.ended).toMatchObject({ status: 0, ran: 'ac' })
})

test('a check inside a check inherits the lock', async () => {
  const parts = [
    { name: 'outer', commands: ['node full.mjs inner'] },
    { name: 'inner', commands: [command('a')] },
  ]
  const project = new SmallProject({ 'test/a.mjs': unitProgram('a') }, parts)
  expect(await project.full(['outer'])).toMatchObject({ status: 0, ran: 'a' })
})

test('each test file has its own result, and a skipped test fails its file', async () => {
  const files = {
    'test/unit/good.test.ts': "import { test } from 'vitest'\ntest('runs', () => {})",
    'test/unit/bad.test.ts': "import { test } from 'vitest'\ntest.skip('is left out', () => {})",
  }
  const { status, said } = await new SmallProject(files, [{ name: 'both', files: Object.keys(files) }]).full()
  expect([status, said]).toEqual([
    1,
    expect.stringMatching(/failed: test\/unit\/bad.test.ts > is left out\n.*1 of 2 passed, 1 failed/),
  ])
})

test.each([
  [['--minutes', 'soon'], '', 'must be a number above 0'],
  [['--green'], '', 'Usage: .ci/full'],
  [['third'], '', 'Its parts are: first, second'],
  [['--status'], '<<<<<<< HEAD\n', `line 1 of ${RESULTS_FILE} is no result`],
])('%j with the results %j is refused', async (args, results, why) => {
  const project = threeUnits()
  project.write(RESULTS_FILE, results)
  expect(await project.full(args)).toEqual({ status: 2, ran: '', said: expect.stringContaining(why) })
})
