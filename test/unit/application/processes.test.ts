/** What needs a process or a thread of its own: hangs, modules that do not load, and the files of commands. */
import { spawnSync } from 'node:child_process'
import { chownSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { lastHang, takeDeaths } from '../../../node-runtime/src/daemon/host/last-ends.ts'
import { testChain } from '../../../node-runtime/src/operator/application/test-chain.ts'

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

test('[LE53] a module that fills the memory while it loads is refused', async () => {
  const file = written('greedy.mjs', 'for (const all = []; ; ) all.push(new Array(1e4).fill(0))')
  await expect(testChain(file)).rejects.toThrow(/cannot be loaded.*memory/)
}, 60_000)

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
    expect(run([join(SOURCES, 'cli/main.ts'), ...words.split(' ')], input)).toMatchObject({ status: 0 })
  const sources = ['shipments-1.mjs', 'shipments-2.mjs'].map((name) => readFileSync(join(SAMPLES, name), 'utf8'))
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
}, 120_000)
