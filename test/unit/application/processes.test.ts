/** What needs a process or a thread of its own: hangs, modules that do not load, and the files of commands. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chownSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, expect, onTestFinished, test, vi } from 'vitest'
import { parseAllDocuments } from 'yaml'
import { lastHang, takeDeaths } from '../../../node-runtime/src/daemon/host/last-ends.ts'
import { watchMainThread } from '../../../node-runtime/src/daemon/host/thread-watch.ts'
import { testChain } from '../../../node-runtime/src/operator/application/test-chain.ts'
import { batonScript } from '../../../node-runtime/src/platform/program/entry.ts'
import { PULSE, Pulse } from '../../../node-runtime/src/platform/program/pulse.ts'

const SOURCES = join(import.meta.dirname, '../../../node-runtime/src')
const SAMPLES = join(SOURCES, '../samples/shipments')
const folder = mkdtempSync(join(tmpdir(), 'baton-modules-'))
afterAll(() => rmSync(folder, { recursive: true }))

function written(name: string, text: string): string {
  writeFileSync(join(folder, name), text)
  return join(folder, name)
}

const run = (words: readonly string[], input = '') =>
  spawnSync(process.execPath, words, { cwd: folder, encoding: 'utf8', input, timeout: 50_000 })

test('[HO6] a main thread that hangs is ended, with its stack and its call', () => {
  const script = `
    import { Worker, workerData, parentPort } from 'node:worker_threads'
    import { PULSE, Pulse } from '${SOURCES}/platform/program/pulse.ts'
    import { watchMainThread } from '${SOURCES}/daemon/host/thread-watch.ts'
    PULSE.noteModule()
    if (parentPort === null) {
      new Worker(import.meta.filename, { workerData: PULSE.memory }).on('message', function spins() {
        PULSE.enter('m', 't', 's')
        PULSE.at('plan')
        for (;;);
      })
    } else {
      parentPort.on('message', () => {}).postMessage(null)
      watchMainThread(new Pulse(workerData), '.', {}, 1_000)
    }`
  const { signal, stdout } = run([written('hangs.mjs', script)])
  expect([signal, JSON.parse(stdout)]).toMatchObject([
    'SIGKILL',
    { event: 'thread-hangs', where: expect.stringContaining('spins') },
  ])
  expect([lastHang(folder)?.afterMs, takeDeaths(folder).last, takeDeaths(folder)]).toMatchObject([
    1_000,
    { id: 't', entry: 'plan' },
    { last: null, all: [{ id: 't' }] },
  ])
}, 60_000)

test.each([
  [1_000, 63, true],
  [1_400, 0, false],
  [100, 64, false],
])(
  '[HO6] a call that has taken %i ms and %i MiB at the end of its process was ordinary: %s',
  (ms, mib, wasOrdinary) => {
    const [own, pulse] = [mkdtempSync(join(folder, 'call-')), new Pulse(new SharedArrayBuffer(PULSE.memory.byteLength))]
    vi.useFakeTimers()
    vi.spyOn(process.memoryUsage, 'rss')
      .mockReturnValueOnce(2 ** 30)
      .mockReturnValue(2 ** 30 + mib * 2 ** 20)
    onTestFinished(() => void vi.useRealTimers().restoreAllMocks())
    pulse.noteModule()
    pulse.enter('m', 't', 's')
    onTestFinished(watchMainThread(pulse, own, {}))
    vi.advanceTimersByTime(ms)
    expect(takeDeaths(own).last).toMatchObject({ id: 't', wasOrdinary })
  },
)

/** The two threads of a node, with a limit of 1 s. Each part is the body of a function. */
function threads(name: string, { main = '', api = '', apiHangMs = 1_000, hasOthers = false }): string {
  return written(
    `${name}.mjs`,
    `import { mkdirSync } from 'node:fs'
    import { Worker, workerData, parentPort } from 'node:worker_threads'
    import { PULSE, Pulse } from '${SOURCES}/platform/program/pulse.ts'
    import { watchApiThread, watchMainThread } from '${SOURCES}/daemon/host/thread-watch.ts'
    const folder = '${name}'
    mkdirSync(folder, { recursive: true })
    PULSE.noteModule()
    if (parentPort === null) {
      const other = () => new Worker('setInterval(() => {}, 1e6)', { eval: true })
      // The inspector gives no number to a thread that has ended.
      if (${hasOthers}) await [other(), other()][0].terminate()
      const worker = new Worker(import.meta.filename, { workerData: PULSE.memory }).on('message', function onMain() {
        const hangs = (sentence, where) => process.exit(console.log(JSON.stringify({ sentence, where })))
        watchApiThread(PULSE, { folder, threadId: worker.threadId, hangs }, ${apiHangMs})
        setInterval(() => PULSE.beat('main'), 50)
        ${main}
      })
    } else {
      parentPort.on('message', () => {}).postMessage(null)
      watchMainThread(new Pulse(workerData), folder, {}, 1_000)
      setImmediate(function onApi() { ${api} })
    }`,
  )
}

test('[HO6] an API thread that hangs among other threads is reported with its own stack, and gets twice the time after the next start', () => {
  const script = threads('api-hangs', { api: 'for (;;);', hasOthers: true })
  expect([run([script]), run([script])].map(({ stdout }) => JSON.parse(stdout))).toEqual(
    [1, 2].map((s) => ({ sentence: `the API thread has hung for ${s} s`, where: expect.stringContaining('onApi') })),
  )
}, 60_000)

test('[HO6] a process that cannot kill itself, as process 1 of a container, ends all the same', () => {
  const { status, stdout } = run([threads('first', { api: 'process.kill = () => true', main: 'for (;;);' })])
  expect([status, JSON.parse(stdout).event]).toEqual([70, 'thread-hangs'])
}, 60_000)

test('[HO6] a pause of the whole process is no hang', async () => {
  const main = "process.stdin.on('data', () => setTimeout(process.exit, 2_500)); console.log('runs')"
  // The main thread polls every 2 s, and the pause can come before the API thread's first beat. So the limit is two polls, and still below the pause.
  const child = spawn(process.execPath, [threads('paused', { main, apiHangMs: 4_000 })], { cwd: folder })
  onTestFinished(() => void child.kill('SIGKILL'))
  const ended = once(child, 'exit')
  await once(child.stdout, 'data')
  child.kill('SIGSTOP')
  await sleep(5_000)
  child.kill('SIGCONT')
  child.stdin.write('end')
  expect([await ended, lastHang(join(folder, 'paused'))]).toEqual([[0, null], undefined])
}, 60_000)

test('[LE53] a loop is stopped each time, also while Node optimizes it', () => {
  const script = `
    import { keepLoopsStoppable, TIMED_OUT, withinMs } from '${SOURCES}/platform/program/time-limit.ts'
    keepLoopsStoppable()
    for (let instance = 0; instance < 60; instance++) {
      const loop = new Function('n', 'for (const all = []; all.length < n; ) all.push({ at: all.length }) // ' + instance)
      for (let call = 0; call < 7; call++) if (withinMs(8, () => loop(1e7)) !== TIMED_OUT) process.exit(1)
    }`
  expect(run([written('stops.mjs', script)])).toMatchObject({ status: 0 })
}, 60_000)

test.each([1e4, 3e7])(
  '[LE53] a module that fills the memory with arrays of %i items while it loads is refused',
  async (items) => {
    const file = written('greedy.mjs', `for (const all = []; ; ) all.push(new Array(${items}).fill(0))`)
    await expect(testChain(file)).rejects.toThrow(/cannot be loaded.*memory/)
  },
  60_000,
)

test('[LE53] a module that does not end while it loads is refused, and an endless call fails its test', async () => {
  const [endless, hostile] = [
    written('endless.mjs', 'for (;;);'),
    join(SOURCES, '../../test/support/samples/hostile-module.mjs'),
  ]
  await expect(testChain(endless)).rejects.toThrow(/cannot be loaded: MODULE_LIMIT/)
  const chain = await testChain(hostile)
  const loop = (n: number) => chain.send(chain.key('ann'), { kind: 'call', name: 'loop', arguments: { n } })
  expect(() => loop(10)).toThrow('MODULE_LIMIT')
  expect(loop(1).ok).toBe(true)
}, 90_000)

test('[LE55] testChain finds a module that keeps a value in memory', async () => {
  const source = `let first
    const execute = ({ n }) => ({ ok: true, writes: [], data: (first ??= n) })
    export default { interface: 1, create: ({ builtIn }) => Object.assign(builtIn(), { actions: { keep: { arguments: { n: 'count' }, execute } } }) }`
  const chain = await testChain(written('cache.mjs', source))
  const keep = (n: number) => chain.send(chain.key('ann'), { kind: 'call', name: 'keep', arguments: { n } })
  expect(keep(1).ok).toBe(true)
  expect(() => keep(2)).toThrow('keeps state outside its view')
})

test('[HO7, LE38] modules reach the nodes of a trial network and their manifests, in files of the folder’s owner', () => {
  const baton = (words: string, input?: string) =>
    expect(run([batonScript(), ...words.split(' ')], input)).toMatchObject({ status: 0 })
  const sources = ['shipments-1.mjs', 'shipments-2.mjs'].map((name) => readFileSync(join(SAMPLES, name), 'utf8'))
  // For the YAML of kubectl, these end a line.
  sources[1] += '/* \u0085 \u2028 */\n'
  written('first.mjs', sources[0]!)
  baton(
    'network init --network t --out t --authority-url http://127.0.0.1:1 --host {node}.baton.svc --application first.mjs',
  )
  const modules = join(folder, 't/nodes/c1-n1/data/applications')
  const owner = process.getuid!() || 4_321
  for (const name of ['..', '.', ...readdirSync(modules)]) chownSync(join(modules, name), owner, process.getgid!())
  baton('application install - --config t/nodes/c1-n1/baton.toml', sources[1])
  expect(readdirSync(modules).map((name) => statSync(join(modules, name)).uid)).toEqual([owner, owner])
  baton('kubernetes write t/nodes/c1-n1 --namespace baton --out pods')
  const manifests = readFileSync(join(folder, 'pods/node-c1-n1.yaml'), 'utf8')
  for (const name of readdirSync(modules)) expect(manifests).toContain(`path: applications/${name}`)
  const carried: string[] = Object.values(parseAllDocuments(manifests)[0]!.toJS().binaryData)
  expect(carried.map((one) => Buffer.from(one, 'base64').toString())).toEqual(sources)
}, 120_000)
