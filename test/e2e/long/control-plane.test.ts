/** The control plane as a company deploys it or runs it: the real command, wrangler and workerd. */

import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  appendFileSync,
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { connect, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { signEd25519 } from '@baton/shared/base/crypto/ed25519'
import { exportPrivateJwk } from '@baton/shared/base/crypto/keys'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { RESERVE_FILE } from '../../../node-runtime/src/platform/files/reserve.ts'
import { batonScript } from '../../../node-runtime/src/platform/program/entry.ts'
import { signAccessToken } from '../../../node-runtime/src/setup/identity/access-token.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { openSession } from '../../support/connections/authority-session.ts'
import { baton } from '../../support/e2e/command.ts'
import { expectConsole } from '../../support/e2e/served-console.ts'
import { mountDisk } from '../../support/e2e/small-disk.ts'
import { AUTHORITY, C1, GENESIS, NETWORK, OWNER_C1 } from '../../support/samples/fixed-network.ts'

const ROOT = join(import.meta.dirname, '../../..')
const WRANGLER = join(ROOT, 'node_modules/wrangler/bin/wrangler.js')
const BATON = batonScript()
const SECRETS = ['--secrets-file', '../authority/secrets.key.json']
const START_MS_MAX = 60_000
const SOON = { timeout: START_MS_MAX, interval: 500 }
const run = promisify(execFile)

let folder: string
const started: ChildProcess[] = []
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'baton-control-plane-'))
})
afterAll(async () => {
  for (const child of started) if (child.exitCode === null && child.kill()) await once(child, 'exit')
  rmSync(folder, { recursive: true, force: true })
})

test('[CP1] wrangler takes the written folder as it is, for 4, 16 and 64 members', async () => {
  for (const members of [4, 16, 64]) {
    const controlPlane = join(await network(members), 'control-plane')
    const { stdout } = await run(process.execPath, [WRANGLER, 'deploy', '--dry-run', ...SECRETS], { cwd: controlPlane })
    expect(stdout).toMatch(/NETWORK_DIRECTORY.*AUTHORITY_KEY/s)
  }
})

test('deployed from the sources, the Worker has the console', async () => {
  const out = join(folder, 'from-sources')
  await run(process.execPath, [WRANGLER, 'deploy', '--dry-run', '--outdir', out], { cwd: ROOT })
  expect(readFileSync(join(out, 'index.js'), 'utf8').includes('data-place')).toBe(true)
})

test('[CP1] deployed for 64 members, it is found right by `control-plane check`, and wrong for another network', async () => {
  const made = await network(64, 'large')
  const controlPlane = join(made, 'control-plane')
  const key = readFileSync(join(made, 'authority/authority.key.json'), 'utf8')
  writeFileSync(join(controlPlane, '.dev.vars'), `AUTHORITY_KEY='${key}'`)
  const port = await freePort()
  start([WRANGLER, 'dev', '--ip', '127.0.0.1', '--port', String(port)], controlPlane)
  const url = `http://127.0.0.1:${port}`
  await waitFor('the control plane to answer', START_MS_MAX, () => answers(url))
  await expectConsole(url, 'control-plane')

  const right = await baton('control-plane', 'check', url, '--genesis', join(made, 'genesis.json'))
  expect(right, right.errors).toMatchObject({ status: 0, output: expect.stringContaining('64 of 64 answer') })
  const other = join(await network(4, 'other'), 'genesis.json')
  const wrong = await baton('control-plane', 'check', url, '--genesis', other)
  expect(wrong).toMatchObject({ status: 69, output: expect.stringMatching(/WRONG +genesis/) })
})

test('[CP3, CP4] a control plane of one’s own keeps its registries, ends a workerd that a killed one left, ends with its own, and can be restored from a copy', async () => {
  const own = join(folder, 'own')
  mkdirSync(own)
  writeFileSync(join(own, 'genesis.json'), JSON.stringify(GENESIS))
  writeFileSync(join(own, 'authority.key.json'), await exportPrivateJwk(AUTHORITY), { mode: 0o600 })
  const port = await freePort()
  const url = `http://127.0.0.1:${port}`
  const options = ['--authority-key', join(own, 'authority.key.json'), '--listen', `127.0.0.1:${port}`]
  const up = async () => {
    const child = start([BATON, 'control-plane', 'run', own, ...options], folder)
    await waitFor('the control plane to answer', START_MS_MAX, () => answers(url))
    return child
  }
  const epoch = async () => {
    const answer = await askRegistry(url)
    return ((await answer.json()) as { readonly state: { readonly epoch: number } | null }).state?.epoch
  }

  const first = await up()
  await expectConsole(url, 'control-plane')
  const { socket } = await openSession(url, C1)
  expect(await epoch()).toBe(1)
  const second = await baton('control-plane', 'run', own, ...options)
  expect(second).toMatchObject({ status: 78, errors: expect.stringContaining('DATA_FOLDER_IN_USE') })
  const copied = await baton('control-plane', 'backup', join(own, 'data'), '--out', join(folder, 'copy'))
  expect(copied, copied.errors).toMatchObject({ status: 0 })
  socket.close()

  const leftOver = await workerdOf(first.pid!)
  // As on a host without a shell.
  process.kill(Number((await run('pgrep', ['-P', String(first.pid), '-x', 'sh'])).stdout), 'SIGKILL')
  const killed = once(first, 'exit')
  first.kill('SIGKILL')
  await killed
  expect(isRunning(leftOver)).toBe(true)
  const after = await up()
  expect(isRunning(leftOver)).toBe(false)
  expect(await epoch()).toBe(1)

  const ended = once(after, 'exit')
  process.kill(await workerdOf(after.pid!), 'SIGKILL')
  expect((await ended)[0]).toBe(69)

  rmSync(join(own, 'data'), { recursive: true })
  cpSync(join(folder, 'copy'), join(own, 'data'), { recursive: true })
  const third = await up()
  expect(await epoch()).toBe(1)
  const stopped = once(third, 'exit')
  third.kill('SIGTERM')
  expect((await stopped)[0]).toBe(0)
})

test('[LM2, LM3] with few open files, more unfinished and abandoned requests than that keep out neither a request nor a session', async () => {
  const own = join(folder, 'few-files')
  mkdirSync(own)
  writeFileSync(join(own, 'genesis.json'), JSON.stringify(GENESIS))
  writeFileSync(join(own, 'authority.key.json'), await exportPrivateJwk(AUTHORITY), { mode: 0o600 })
  const port = await freePort()
  const url = `http://127.0.0.1:${port}`
  const options = ['--authority-key', join(own, 'authority.key.json'), '--listen', `127.0.0.1:${port}`]
  started.push(
    spawn('prlimit', ['--nofile=1024', process.execPath, BATON, 'control-plane', 'run', own, ...options], {
      stdio: 'ignore',
    }),
  )
  await waitFor('the control plane to answer', START_MS_MAX, () => answers(url))
  const unfinished: Socket[] = []
  for (let count = 0; count < 1_200; count++) {
    const socket = connect(port, '127.0.0.1').on('error', () => {})
    await once(socket, 'connect')
    socket
      .resume()
      .write(`POST /v1/networks/${NETWORK}/clusters/${C1}/claims HTTP/1.1\r\nhost: x\r\ncontent-length: 9\r\n\r\n{`)
    unfinished.push(socket)
  }
  expect(await answers(url)).toBe(true)
  const { socket } = await openSession(url, C1)
  for (const each of unfinished) each.destroy()
  // Clients that leave at once, faster than workerd handles their requests and WebSockets.
  const cluster = `/v1/networks/${NETWORK}/clusters/${C1}`
  const key = 'sec-websocket-version: 13\r\nsec-websocket-key: AAAAAAAAAAAAAAAAAAAAAA=='
  for (let count = 0; count < 1_200; count++) {
    for (const text of [
      `POST ${cluster}/claims HTTP/1.1\r\nhost: x\r\ncontent-length: 2\r\n\r\n{}`,
      `GET ${cluster}/session HTTP/1.1\r\nhost: x\r\nconnection: upgrade\r\nupgrade: websocket\r\n${key}\r\n\r\n`,
    ]) {
      const leaving = connect(port, '127.0.0.1').on('error', () => {})
      await once(leaving, 'connect')
      leaving.resume().end(text)
    }
  }
  const oversized = await fetch(`${url}${cluster}/claims`, { method: 'POST', body: 'x'.repeat(1_000_000) })
  expect(await oversized.json()).toMatchObject({ error: 'BODY_TOO_LARGE' })
  expect(await answers(url)).toBe(true)
  socket.close()
})

/** A control plane that has stored no grant yet. */
async function onSmallDisk(name: string) {
  const own = join(folder, name)
  const bytes = 32 * 2 ** 20
  onTestFinished(mountDisk(own, bytes))
  writeFileSync(join(own, 'genesis.json'), JSON.stringify(GENESIS))
  writeFileSync(join(own, 'authority.key.json'), await exportPrivateJwk(AUTHORITY), { mode: 0o600 })
  const address = `127.0.0.1:${await freePort()}`
  const url = `http://${address}`
  const words = ['control-plane', 'run', own, '--authority-key', join(own, 'authority.key.json'), '--listen', address]
  start([BATON, ...words], folder)
  const check = () => baton('control-plane', 'check', url, '--genesis', join(own, 'genesis.json'))
  const reserve = () => statSync(join(own, 'data', RESERVE_FILE)).size / (bytes / 4)
  await expect.poll(check, SOON).toMatchObject({ status: 0 })
  await expect.poll(reserve, SOON).toBe(1)
  const registry = async () => {
    // As a node does, it tries again.
    void openSession(url, C1).then(
      ({ socket }) => socket.close(),
      () => {},
    )
    return (await askRegistry(url)).json()
  }
  const other = join(own, 'other')
  const fill = () => expect(() => appendFileSync(other, Buffer.alloc(bytes))).toThrow('ENOSPC')
  const health = async () => (await fetch(`${url}/healthz`)).status
  return { data: join(own, 'data'), check, reserve, registry, fill, health, free: () => rmSync(other) }
}

test('[RG14] while another program keeps filling the disk, `control-plane check` warns, and a grant is stored', async () => {
  const { data, check, registry, fill, health } = await onSmallDisk('filled')
  const owned = () => globSync(`${data}/**/*-wal`).map((path) => statSync(path).blocks * 512)
  await expect.poll(() => Math.min(...owned()), SOON).toBeGreaterThanOrEqual(2 ** 20)
  // Without its reserve, it has only its own space.
  rmSync(join(data, RESERVE_FILE))
  fill()
  const filling = setInterval(fill, 100)
  onTestFinished(() => clearInterval(filling))
  await expect.poll(check, SOON).toMatchObject({ output: expect.stringMatching(/WRONG +disk/) })
  // Longer than workerd keeps an idle object by default.
  await sleep(15_000)
  await expect.poll(registry, SOON).toMatchObject({ state: { epoch: 1 } })
  expect(await health()).toBe(200)
}, 240_000)

test('[RG14] while its disk is full, a control plane stays healthy and stores a grant, and afterwards has its whole reserve', async () => {
  const { check, reserve, registry, fill, health, free } = await onSmallDisk('full')
  fill()
  await expect.poll(check, SOON).toMatchObject({ output: expect.stringMatching(/WRONG +disk/) })
  expect(await health()).toBe(200)
  await expect.poll(registry, SOON).toMatchObject({ state: { epoch: 1 } })
  free()
  await expect.poll(reserve, SOON).toBe(1)
  await expect.poll(check, SOON).toMatchObject({ status: 0 })
}, 240_000)

/** @returns the folder that `baton network init` wrote */
async function network(members: number, name = `m${members}`): Promise<string> {
  const out = join(folder, name)
  const clusters = Array.from({ length: members }, (_, at) => `c${at + 1}`).join(',')
  const layout = ['--layout', 'custom', '--clusters', clusters, '--sites', 'x,y', '--nodes-per-cluster', '1']
  const made = await baton(
    ...['network', 'init', '--network', name, '--out', out, '--authority-url', 'https://baton.example.org', ...layout],
  )
  expect(made, made.errors).toMatchObject({ status: 0 })
  return out
}

function start(args: readonly string[], cwd: string): ChildProcess {
  const child = spawn(process.execPath, args, { cwd, stdio: 'ignore' })
  started.push(child)
  return child
}

async function askRegistry(url: string): Promise<Response> {
  const terms = { cluster: C1, name: 'owner', audience: 'registry' } as const
  const token = await signAccessToken(GENESIS, terms, (bytes) => signEd25519(OWNER_C1.privateKey, bytes))
  return fetch(`${url}/v1/networks/${NETWORK}/clusters/${C1}`, { headers: { authorization: `Bearer ${token}` } })
}

async function freePort(): Promise<number> {
  return (await freePorts(1))[0]!
}

async function answers(url: string): Promise<boolean> {
  const answer = await fetch(`${url}/healthz`).catch(() => null)
  return answer?.ok === true
}

/** A process that has ended may stay in the table until its parent asks for it. */
function isRunning(pid: number): boolean {
  const stat = `/proc/${pid}/stat`
  return existsSync(stat) && !/\) Z /.test(readFileSync(stat, 'utf8'))
}

async function workerdOf(parent: number): Promise<number> {
  const { stdout } = await run('pgrep', ['-P', String(parent), '-f', 'workerd'])
  return Number(stdout.trim().split('\n')[0])
}
