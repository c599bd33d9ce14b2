import { once } from 'node:events'
import { chmodSync, chownSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { UnixMs } from '@baton/shared/base/ids'
import { expect, onTestFinished, test } from 'vitest'
import { portHolder } from '../../../node-runtime/src/daemon/host/port-holder.ts'
import { writeStopReason } from '../../../node-runtime/src/daemon/membership/twins/stop-reason.ts'
import { blockersOf } from '../../../node-runtime/src/operator/status/blockers.ts'
import { ownNodes } from '../../../node-runtime/src/setup/config/own-node.ts'
import { certificateOf } from '../daemon/membership-fixture.ts'

const whySilent = (...given: Parameters<typeof blockersOf>) => blockersOf(...given).map(({ why }) => why)

test('a host says why its own node is silent: a taken port, an expired certificate, or the reason with which it stopped itself', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'baton-own-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const { jws, certificate } = await certificateOf({})
  const other = createServer().listen(0, '127.0.0.1')
  onTestFinished(() => void other.close())
  await once(other, 'listening')
  const { port } = other.address() as AddressInfo
  writeFileSync(join(folder, 'node.jws'), `${jws}\n`)
  writeFileSync(
    join(folder, 'baton.toml'),
    `node = "c1-a"\ncluster = "c1"\ndata = "."\ngenesis = "g.json"\ncertificate = "node.jws"
     listen = { api = "[::]:7101", peer = "[::]:${port}" }\nauthority = { url = "http://127.0.0.1:1" }`,
  )
  writeFileSync(join(folder, 'other.toml'), 'not TOML')
  const [own, ...others] = ownNodes([join(folder, '*.toml')])
  expect(own).toMatchObject({ node: 'c1-a', cluster: 'c1', url: '127.0.0.1:7101', dataFolder: folder })
  expect(others).toEqual([])
  expect(whySilent(own!, certificate.expiresAt - 1).join()).not.toContain('expired')
  writeStopReason(folder, { at: 0 as UnixMs, code: 'IDENTITY_IN_USE', why: 'another process runs on host 2' })
  const said = whySilent(own!, certificate.expiresAt).join()
  expect(said).toContain('its certificate expired')
  if (process.platform === 'linux') expect(said).toContain(`port ${port} is in use by process ${process.pid}: `)
  expect(said).toContain('IDENTITY_IN_USE: another process runs on host 2')
})

test('[DG4] a host names each file that the user of its node may not read, also outside the data folder', () => {
  const folder = mkdtempSync(join(tmpdir(), 'baton-own-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const config = 'node = "c1-a"\ncluster = "c1"\ndata = "."\nkey = "node.key"\nlisten = { api = "127.0.0.1:1" }'
  writeFileSync(join(folder, 'baton.toml'), config)
  chmodSync(join(folder, 'baton.toml'), 0o644)
  writeFileSync(join(folder, 'node.key'), '', { mode: 0 })
  // A node that runs as root can read everything.
  if (process.getuid?.() === 0) chownSync(folder, 61_000, 61_000)
  const [blocker] = blockersOf(ownNodes([join(folder, 'baton.toml')])[0]!, 0)
  expect(blocker?.why).toContain(`may not use ${join(folder, 'node.key')}`)
  expect(blocker?.step).toMatchObject({ act: 'fix-files', on: ['c1-a'] })
})

test.each([
  ['127.0.0.1', '127.0.0.1', true],
  ['127.0.0.1', '::ffff:127.0.0.1', true],
  ['127.0.0.1', 'localhost', true],
  ['0.0.0.0', '127.0.1.3', true],
  ['127.0.0.1', '127.0.1.3', false],
  ['127.0.0.1', '::1', false],
])('[DG4] a process on %s is in the way of the same port on %s: %s', async (bound, host, isInTheWay) => {
  const other = createServer().listen(0, bound)
  onTestFinished(() => void other.close())
  await once(other, 'listening')
  const { port } = other.address() as AddressInfo
  expect(portHolder({ host, port }) !== null).toBe(isInTheWay && process.platform === 'linux')
})
