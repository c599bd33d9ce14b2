/** Two control planes behind a real HAProxy, with the settings of the manual. */
import { spawn } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { batonScript } from '../../../node-runtime/src/platform/program/entry.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { askArbiter, operate } from '../../support/e2e/operator.ts'
import { rolesIn } from '../../support/e2e/roles.ts'
import { blocksOf, page } from '../../tidy/markdown.ts'

const CLUSTERS = ['c1', 'c2', 'c3', 'c4']
/** From the fault, so it includes the checks of HAProxy. */
const FAILOVER_MS_MAX = 30_000
/** By then, HAProxy has found a server well again. */
const RISE_MS = 14_000
const SOON = { timeout: 60_000, interval: 250 }

function start(program: string, ...args: string[]) {
  const child = spawn(program, args, { stdio: ['ignore', 'ignore', 'inherit'] })
  const ended = new Promise((resolve) => child.once('close', resolve))
  onTestFinished(async () => {
    child.kill('SIGCONT')
    child.kill()
    await ended
  })
  return child
}

async function read(url: string): Promise<unknown> {
  return (await fetch(url, { headers: { connection: 'close' }, signal: AbortSignal.timeout(3_000) })).json()
}

test('[RG13] the address moves to a spare while the first control plane hangs, stays there at its return and at a reload, moves back, and again', async () => {
  const network = await E2eNetwork.start({ clusters: [2, 2, 1, 1], preset: 'lan' })
  onTestFinished(() => network.stop())
  const { files, authorityUrl } = network
  async function controlPlane(data: string) {
    const address = `127.0.0.1:${await freePorts(1)}`
    const options = ['--authority-key', files.authorityKeyFile, '--listen', address, '--data', join(files.folder, data)]
    const child = start(process.execPath, batonScript(), 'control-plane', 'run', files.folder, ...options)
    await expect.poll(() => read(`http://${address}/healthz`), SOON).toMatchObject({ ok: true })
    return { address, child }
  }
  await network.killAuthority()
  const [first, spare] = [await controlPlane('authority/state'), await controlPlane('spare')]
  const settings = blocksOf(page('docs/network/control-plane.md').text, 'text')
    .find((block) => block.includes('listen baton'))!
    .replace(/(?<=bind )\S+/, new URL(authorityUrl).host)
    .replace(/(?<=server first )\S+/, first.address)
    .replace(/(?<=server spare )\S+/, spare.address)
    .replace(/(?<=peer proxy )\S+/, `127.0.0.1:${await freePorts(1)}`)
  writeFileSync(join(files.folder, 'haproxy.cfg'), `${settings}\n`)
  const proxy = start('haproxy', '-W', '-q', '-db', '-f', join(files.folder, 'haproxy.cfg'))
  await expect.poll(async () => (await operate(network, 'c1', 'explain', 'c1')).output, SOON).toMatch(/^Yes/)
  const load = await SteadyLoad.start(network, { perSecond: 10 })

  const masters = () => read(`${authorityUrl}/v1/networks/e2e/masters`)
  const allAt = (generation: number) => ({ masters: CLUSTERS.map((cluster) => ({ cluster, generation })) })
  async function move(from: typeof first, signal: NodeJS.Signals, generation: number): Promise<void> {
    const since = performance.now()
    from.child.kill(signal)
    await expect.poll(masters, SOON).toMatchObject(allAt(generation))
    // The checker knows a master only from the blocks that it has signed.
    await load.more(20)
    const { master, epoch } = await rolesIn(network, 'c1')
    await network.node(master).kill()
    await network.master('c1', epoch + 1)
    expect(performance.now() - since).toBeLessThan(FAILOVER_MS_MAX)
    network.start(master)
    await rolesIn(network, 'c1')
    await load.more(10)
  }
  const registry = async () => (await askArbiter(network, 'c2', (arbiter) => arbiter.status('c2'))).state
  const run = async (...command: string[]) =>
    expect(await operate(network, 'c2', ...command)).toMatchObject({ status: 0 })

  const { standby } = await rolesIn(network, 'c2')
  await run('evict', standby, '--yes', '--reason', 'bad disk')
  await run('pause', 'c2', '--for', '1h', '--reason', 'work')
  await move(first, 'SIGSTOP', 1)
  expect(await registry()).toMatchObject({ bars: [standby], pause: { why: 'work' } })
  await run('clear', standby, '--yes')
  await run('resume', 'c2')
  first.child.kill('SIGCONT')
  await sleep(RISE_MS)
  expect(await registry()).toMatchObject({ generation: 1, frozen: null })
  const workers = () => readFileSync(`/proc/${proxy.pid}/task/${proxy.pid}/children`, 'utf8')
  const before = workers()
  proxy.kill('SIGUSR2')
  await expect.poll(workers, SOON).not.toBe(before)
  // Each request opens a connection, and the old worker takes none after the first few.
  for (let request = 0; request < 20; request++) expect(await masters()).toMatchObject(allAt(1))
  await move(spare, 'SIGSTOP', 2)
  spare.child.kill('SIGCONT')
  await sleep(RISE_MS)
  expect(await registry()).toMatchObject({ bars: [], pause: null })
  await move(first, 'SIGTERM', 3)
  expect(await load.judge()).toMatchObject(NOTHING_WRONG)
  expect(load.failures).toEqual([])
}, 300_000)
