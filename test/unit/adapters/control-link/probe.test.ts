import { once } from 'node:events'
import { createServer as createPlainServer } from 'node:http'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { getCACertificates, setDefaultCACertificates } from 'node:tls'
import { DISK_LOW_HEADER, PROBE_HEADER } from '@baton/shared/wire/control'
import { expect, onTestFinished, test, vi } from 'vitest'
import { WebSocketServer } from 'ws'
import {
  probeControlPlane,
  watchControlPlane,
} from '../../../../node-runtime/src/daemon/mastership/control-link/probe.ts'
import { serve } from '../../../support/connections/serve.ts'
import { crossSigned, makeAuthority } from '../../../support/connections/x509.ts'

const HEALTH = { genesis: 'ours', authorityKey: 'known' }
const EXPECTED = { genesis: 'ours', authorityKeys: ['known'] }
const risk = (what: string, why: string) => [{ what, why: expect.stringContaining(why) }]

test.each([
  ['nothing', HEALTH, {}, []],
  ['a full disk', HEALTH, { [DISK_LOW_HEADER]: 0 }, risk('disk', 'only 0 MiB')],
  ['another network', { ...HEALTH, genesis: 'other' }, {}, risk('connection', 'another network')],
  ['an unknown key', { ...HEALTH, authorityKey: 'new' }, {}, risk('connection', 'the key new')],
  ['another server', 'welcome', {}, risk('connection', 'fails')],
])('[RG14] the probe finds %s', async (_, body, headers, risks) => {
  const address = await serve((_request, response) => response.writeHead(200, headers).end(JSON.stringify(body)))
  expect(await probeControlPlane(`http://${address}`, EXPECTED)).toEqual(risks)
})

test.each([
  [24, []],
  [1, risk('certificate', 'the TLS certificate of the control plane ends at')],
  [-1, risk('connection', 'expired')],
])('[RG14] the probe judges a certificate of yesterday that ends in %i h', async (hours, risks) => {
  const { ca, issue } = await makeAuthority('company')
  const trusted = getCACertificates()
  setDefaultCACertificates([ca])
  onTestFinished(() => setDefaultCACertificates(trusted))
  const { certificate: cert, key } = await issue('baton', new Date(Date.now() + hours * 3_600_000))
  const server = createServer({ cert, key }, (_request, response) => response.end(JSON.stringify(HEALTH)))
  onTestFinished(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`
  expect(await probeControlPlane(url)).toEqual(risks)
  // Only a failure is tried again before the next regular probe.
  expect(await watched(url, { connected: true }).probe()).toBe(hours < 0 ? 5_000 : undefined)
})

test.each([
  ['new', []],
  ['old', risk('certificate', 'ends at')],
] as const)('[RG14] a cross-signed root that ends soon counts only if needed: %s root trusted', async (name, risks) => {
  const roots = { new: await makeAuthority('new'), old: await makeAuthority('old') }
  const trusted = getCACertificates()
  setDefaultCACertificates([roots[name].ca])
  onTestFinished(() => setDefaultCACertificates(trusted))
  const { certificate, key } = await roots.new.issue('baton')
  const cert = `${certificate}\n${await crossSigned(roots.new, roots.old, new Date(Date.now() + 3_600_000))}`
  const server = createServer({ cert, key }, (_request, response) => response.end(JSON.stringify(HEALTH)))
  onTestFinished(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  expect(await probeControlPlane(`https://127.0.0.1:${(server.address() as AddressInfo).port}`)).toEqual(risks)
})

test('[RG14] the alert needs two failed connections in a row, beside a session that works', async () => {
  const now = { connected: true, fails: true }
  const address = await serve((_, response) => (now.fails ? response.destroy() : response.end(JSON.stringify(HEALTH))))
  const { probe, alert } = watched(`http://${address}`, now)
  const raised: boolean[] = []
  for (const change of [{}, {}, { fails: false }, { fails: true }, { connected: false }, { connected: true }]) {
    Object.assign(now, change)
    await probe()
    raised.push(alert() !== null)
  }
  expect(raised).toEqual([false, true, false, false, false, false])
})

test.each([
  ['nothing', { hasSession: true }, null, 0],
  ['nothing at an authority of 0.6.0', { t: 'challenge' }, null, 0],
  ['another registry, and fetches its notices', { hasSession: false }, 'another registry', 2],
  ['a proxy that passes no WebSocket', null, 'passes WebSockets', 0],
])('[RG14] on the way of a session, the probe finds %s', async (_, answer, why, fetches) => {
  const server = createPlainServer((_request, response) => response.end(JSON.stringify(HEALTH)))
  onTestFinished(() => void server.close())
  if (answer !== null)
    new WebSocketServer({ server }).on('connection', (socket, { headers }) => {
      if (headers[PROBE_HEADER] === 'answered') socket.send(JSON.stringify(answer))
      socket.close()
    })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`
  const [session, fetchNotices] = [{ url: `ws://${address}`, challenge: 'answered' }, vi.fn(async () => {})]
  const { probe, alert } = watched(`http://${address}`, { connected: true, session }, fetchNotices)
  await probe()
  expect(alert()).toBeNull()
  await probe()
  expect(alert()).toEqual(why && expect.stringContaining(why))
  expect(fetchNotices).toHaveBeenCalledTimes(fetches)
})

function watched(url: string, control: Parameters<typeof watchControlPlane>[2], fetchNotices = async () => {}) {
  const hooks: (() => unknown)[] = []
  const add = (_: unknown, hook: () => unknown) => hooks.push(hook)
  const node = { job: add, alert: add, notices: { trust: { ...EXPECTED, members: EXPECTED } } }
  watchControlPlane(node as never, url, control, fetchNotices)
  return { probe: hooks[0]!, alert: hooks[1]! }
}
