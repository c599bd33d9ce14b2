/** Real nodes with a control plane under `wrangler dev`. */
import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync, statSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { AuthorityClient } from '../../../node-runtime/src/client/authority-client.ts'
import { BatonClient, generateKeyPair } from '../../../node-runtime/src/client/index.ts'
import { batonScript } from '../../../node-runtime/src/platform/program/entry.ts'
import { readContextFiles } from '../../../node-runtime/src/setup/config/context-file.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { run } from '../../support/e2e/installed-package.ts'
import { startFamily } from '../../support/e2e/process-family.ts'
import { ROOT } from '../../tidy/source-files.ts'

const SLOW = { timeout: 120_000, interval: 500 }
const folder = mkdtempSync(join(tmpdir(), 'baton-wrangler-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))
/** Wrangler then asks no other host. */
const OFFLINE = {
  XDG_CONFIG_HOME: folder,
  WRANGLER_SEND_METRICS: 'false',
  WRANGLER_HIDE_BANNER: 'true',
  CLOUDFLARE_CF_FETCH_ENABLED: 'false',
}

function clientOf(...ports: number[]) {
  const client = new BatonClient({ urls: ports.map((port) => `127.0.0.1:${port}`), retryForMs: SLOW.timeout })
  onTestFinished(() => client.close())
  return client
}

async function write(client: BatonClient): Promise<void> {
  const pair = await generateKeyPair()
  expect((await client.execute(pair, { kind: 'put', key: pair.publicKey, value: '1' })).receipt.ok).toBe(true)
}

test('a bare `wrangler dev` in a written folder serves a failover, and git ignores its key', async () => {
  const [port, base] = (await freePorts(5)) as [number, number]
  const layout = `--network dev --out dev --layout custom --sites x,y --clusters c1 --nodes-per-cluster 2 --preset metro --base-port ${base} --authority-url http://127.0.0.1:${port}`
  await run(process.execPath, [batonScript(), 'network', 'init', ...layout.split(' ')], { cwd: folder })
  const cwd = join(folder, 'dev/control-plane')
  expect(statSync(join(cwd, '.dev.vars')).mode & 0o077).toBe(0)
  startFamily(join(ROOT, 'node_modules/.bin/wrangler'), ['dev'], cwd, OFFLINE)
  await expect.poll(async () => (await fetch(`http://127.0.0.1:${port}/healthz`)).status, SLOW).toBe(200)
  const start = (node: string) =>
    startFamily(process.execPath, [batonScript(), 'run', '--config', `dev/nodes/${node}/baton.toml`], folder)
  const nodes = new Map(['c1-n1', 'c1-n2'].map((node) => [node, start(node)]))
  const client = clientOf(base + 1, base + 3)
  await write(client)
  const { genesis, clusters } = readContextFiles([join(folder, 'dev/access/context.json')])!
  const authority = new AuthorityClient({
    url: `http://127.0.0.1:${port}`,
    network: genesis.network,
    token: clusters[0]!.operatorToken!,
  })
  onTestFinished(() => authority.close())
  const registry = async () => (await authority.status('c1')).state!
  await expect.poll(async () => (await registry()).syncSet, SLOW).toHaveLength(2)
  const { master } = await registry()
  process.kill(nodes.get(master)!.pid, 'SIGKILL')
  await write(client)
  expect((await registry()).master).not.toBe(master)

  await run('git', ['init'], { cwd: folder })
  expect((await run('git', ['status', '--short', '-uall', 'dev'], { cwd: folder })).stdout).not.toMatch(
    /\.dev\.vars|\.wrangler/,
  )
})

test('`npm run dev` takes writes, also a second time, and leaves no process after Ctrl-C or kill -9', async () => {
  const data = join(ROOT, 'data/dev')
  expect(existsSync(data), `this test needs ${data}: move yours away`).toBe(false)
  // Its ports are fixed, and no other program must get its requests.
  for (const port of [8787, ...Array.from({ length: 16 }, (_, at) => 7100 + at)]) {
    const server = createServer().listen(port, '127.0.0.1')
    await once(server, 'listening').then(() => once(server.close(), 'close'))
  }
  onTestFinished(() => rmSync(data, { recursive: true, force: true }))
  const client = clientOf(7101, 7103)
  for (const signal of ['SIGINT', 'SIGKILL']) {
    const dev = startFamily('npm', ['run', 'dev'], ROOT, OFFLINE)
    await write(client)
    expect((await fetch('http://127.0.0.1:8787/console/')).status).toBe(200)
    expect(dev.living()).toContain('workerd')
    process.kill(-dev.pid, signal)
    await expect.poll(dev.living, { ...SLOW, timeout: 45_000 }).toEqual([])
  }
})
