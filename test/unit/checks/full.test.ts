import { expect, test } from 'vitest'
import { processOf } from '../../../node-runtime/src/platform/program/process-of.ts'
import { RESULTS_FILE } from '../../checks/full/results.ts'
import { MANIFEST, PROGRAM, SmallProject, unitProgram } from './small-project.ts'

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
  project.write('test/a.mjs', `${unitProgram('a')}'changed'`)
  expect(await project.full()).toMatchObject({ status: 0, ran: 'ac' })
  expect(await project.full()).toMatchObject({ status: 0, ran: '' })
  expect(await project.full(['--status'])).toMatchObject({
    status: 0,
    said: expect.stringMatching(/3 of 3 passed.*; green/),
  })

  project.write(PROGRAM, '2')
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

  project.write('test/c.mjs', `${unitProgram('c')}'fixed'`)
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

const CORE = 'shared/src/core.ts'
const SIMULATOR = `${command('s')} SEED`

/** Each unit is a part. `a` and `b` run the whole product, and `s` runs only the core, with a seed. */
function withSimulator(): SmallProject {
  const files = { 'test/a.mjs': unitProgram('a'), 'test/b.mjs': unitProgram('b'), 'test/s.mjs': unitProgram('s', CORE) }
  const parts = ['a', 'b'].map((name) => ({ name, commands: [command(name)] }))
  return new SmallProject({ ...files, [CORE]: '1' }, [...parts, { name: 's', commands: [SIMULATOR] }])
}

const says = (status: number, text: string) => ({ status, said: expect.stringContaining(text) })

test('after a green run, a late fix needs only the parts that it touches, and the status lists the results by commit', async () => {
  const project = withSimulator()
  const green = project.commit()
  await project.full()
  project.write(PROGRAM, '2')
  const fix = project.commit()
  expect(await project.full(['--status'])).toMatchObject(says(1, 'must run at least one of: a, b'))
  expect(await project.full(['a'])).toMatchObject({ status: 0, ran: 'a' })
  expect(await project.full(['--status'])).toMatchObject({
    status: 0,
    said: `passed at commit ${fix}, on the same code: a
carried from commit ${green}, NOT run on the present code: b
passed at commit ${green}, on the same code: s
version 1.0.0, commit ${fix}: 2 of 3 passed, 1 carried, 0 failed, 0 flaky, 0 to run; green with carried results\n`,
  })
  expect(await project.full()).toMatchObject({ ...says(0, '3 of 3 passed'), ran: 'b' })
})

test.each<[string, (project: SmallProject) => unknown, string]>([
  ['for a unit that imports the fixed code', (project) => project.write(CORE, '2'), 'must run: s\n'],
  ['for a changed test', (project) => project.write('test/b.mjs', unitProgram('B')), '0 flaky, 1 to run'],
  ['into another version', (project) => project.write(MANIFEST, '{ "version": "1.1.0" }'), '0 flaky, 2 to run'],
  ['for more than a week', (project) => project.commit(new Date(Date.now() + 8 * 86_400_000)), '0 flaky, 1 to run'],
])('no result is carried %s', async (_, change, text) => {
  const project = withSimulator()
  await project.full()
  project.write(PROGRAM, '2')
  change(project)
  const { said } = await project.full(['a'])
  expect(said).toContain(text)
  expect(said).toContain('NOT green')
})

test('no result is carried before all units have passed on one tree', async () => {
  const project = withSimulator()
  await project.full(['b'])
  project.write(PROGRAM, '2')
  expect((await project.full(['a', 's'])).said).toContain('NOT green')
})

test('a carried result hides no failure, also after a further fix and a merge that reorders the lines', async () => {
  const project = withSimulator()
  await project.full()
  project.write(PROGRAM, '2')
  project.write('b.fails')
  expect(await project.full()).toMatchObject(says(1, `failed: ${command('b')}`))
  project.write(PROGRAM, '3')
  project.write(RESULTS_FILE, project.read(RESULTS_FILE).split('\n').reverse().join('\n'))
  expect((await project.full(['a'])).said).toContain('NOT green')
})

test('a seed that has failed joins a list that always runs', async () => {
  const project = withSimulator()
  project.write('s.fails')
  await project.full(['s'])
  const failed = project.read('ran.log').trim()
  project.remove('s.fails')
  for (const version of ['2', '3', '4']) {
    project.write(MANIFEST, JSON.stringify({ version }))
    expect(await project.full(['s'])).toMatchObject(says(0, `always runs: ${SIMULATOR} (seed ${failed.slice(2)})`))
    expect(project.read('ran.log').split('\n')).toEqual([failed, expect.not.stringContaining(failed), ''])
  }
})

test('a run with another seed runs passed units again, and records only a failure', async () => {
  const project = withSimulator()
  await project.full()
  const results = project.read(RESULTS_FILE)
  expect((await project.full(['s'], { BATON_SEED: '7' })).status).toBe(0)
  expect([project.read('ran.log'), project.read(RESULTS_FILE)]).toEqual(['s 7\n', results])
  project.write('s.fails')
  expect((await project.full(['s'], { BATON_SEED: '8' })).status).toBe(1)
  expect(await project.full(['--status'])).toMatchObject(says(1, `failed: ${SIMULATOR} (seed 8)`))
})

test.each([
  [['test/a.mjs'], 'its test alone'],
  [['test/a.mjs', PROGRAM], 'its test and the product'],
  [[PROGRAM], undefined],
])('a failure that ended by an edit of its test is shown as such, also later: %j', async (paths, edited) => {
  const project = withSimulator()
  const bad = project.commit()
  project.write('a.fails')
  await project.full(['a'])
  project.remove('a.fails')
  for (const path of paths) project.write(path, `${project.read(path)};2`)
  const line =
    edited && `ended by an edit of ${edited}: ${command('a')}, failed at ${bad}, passed at ${project.commit()}`
  for (const later of ['1', '2', '3']) {
    project.write(CORE, later)
    expect(/^ended by.*/m.exec((await project.full(['a'])).said)?.[0]).toBe(line)
  }
})

test('a failure that ended by the removal of its test is shown as such', async () => {
  const project = withSimulator()
  project.write('a.fails')
  await project.full(['a'])
  project.write(RESULTS_FILE, project.read(RESULTS_FILE).replace(command('a'), 'gone'))
  expect((await project.full(['b'])).said).toContain('ended by removing or renaming its test: gone')
})

test('a unit whose product changes while it runs has no result, and the run stops', async () => {
  const project = threeUnits()
  project.write('a.waits')
  const { ended } = project.start()
  await expect.poll(() => project.ran()).toBe('a')
  project.write(PROGRAM, '2')
  project.remove('a.waits')
  expect(await ended).toMatchObject({ status: 1, ran: 'a' })
  expect(project.read(RESULTS_FILE)).toBe('')
})

test('a unit gets no result if a change of the product was taken back while it ran', async () => {
  const project = threeUnits()
  project.write('c.waits')
  const { ended } = project.start(['second'])
  await expect.poll(() => project.ran()).toBe('c')
  for (const text of ['2', '1']) project.write(PROGRAM, text)
  project.remove('c.waits')
  expect(await ended).toMatchObject({ status: 1, said: expect.stringContaining(`${PROGRAM} has changed`) })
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
