import { expect, onTestFinished, test } from 'vitest'
import { linksProxy } from '../../../node-runtime/src/daemon/links/relay/node/links-proxy.ts'
import { companyProxy } from '../../support/connections/company-proxy.ts'
import { certifyNode, knows, NOWHERE, openNode, openRelay, wayOf } from './relayed.ts'

test.each([
  ['c1-a', 'c2-a'],
  ['c2-a', 'c1-a'],
])('[RL1] %s only dials, and opens its link with %s, which knows nothing of that', async (closed, open) => {
  const [a, b] = [await openNode(closed, { dialOnly: true }), await openNode(open)]
  knows(b, a, NOWHERE)
  knows(a, b, b.address())
  await expect.poll(() => [a.events, b.events]).toEqual([[`+${open}`], [`+${closed}`]])
  b.links.terminate(a.id)
  await expect.poll(() => b.events).toEqual([`+${closed}`, `-${closed} terminated`, `+${closed}`])
  expect([a.refused, b.refused]).toEqual([[], []])
})

test('[RL1, ID9] if the port is open after all and both dial, there is one link, and nobody is taken for a twin', async () => {
  const [a, b] = [await openNode('c1-a'), await openNode('c2-a', { dialOnly: true })]
  knows(a, b, b.address())
  knows(b, a, a.address())
  for (let round = 1; round <= 3; round++) {
    await expect.poll(() => [wayOf(a), wayOf(b)]).toEqual(['direct', 'direct'])
    expect([a.links.open()[0]!.dialed, b.links.open()[0]!.dialed]).toEqual([undefined, a.address()])
    a.links.terminate(b.id)
  }
  expect([...a.events, ...b.events].filter((event) => /twin|replaced/.test(event))).toEqual([])
  expect([a.refused, b.refused]).toEqual([[], []])
})

test('[RL1] inside a cluster that only dials, the lower name dials directly, also where there is a proxy', async () => {
  const proxyOf = () => ({ secure: false, host: '127.0.0.1', port: 1, authorization: null })
  const [a, b] = [
    await openNode('c1-a', { dialOnly: true, proxyOf }),
    await openNode('c1-b', { dialOnly: true, proxyOf }),
  ]
  knows(b, a, a.address(), { dialOnly: true })
  knows(a, b, b.address(), { dialOnly: true })
  await expect.poll(() => a.links.open()).toMatchObject([{ dialed: b.address() }])
})

test('[RL1] a node that has stopped to only dial is dialed again, although the configuration of its peer still says so', async () => {
  const [a, b] = [await openNode('c1-a'), await openNode('c2-a')]
  knows(b, a, a.address())
  knows(a, b, b.address(), { dialOnly: true })
  await expect.poll(() => wayOf(a)).toBe('direct')
})

test('[RL1, ID9] the twin of a node that only dials is refused', async () => {
  const identity = await certifyNode('c2-a')
  const [a, b] = [await openNode('c1-a', { answerMs: 2_500 }), await openNode('c2-a', { dialOnly: true, identity })]
  knows(a, b, NOWHERE)
  knows(b, a, a.address())
  await expect.poll(() => wayOf(a)).toBe('direct')
  const twin = await openNode('c2-a', { dialOnly: true, identity, instance: 'twin' })
  knows(twin, a, a.address())
  await expect.poll(() => twin.refused[0]).toMatchObject({ reason: 'identity-in-use', by: 'them' })
  expect(a.events).toEqual(['+c2-a'])
})

test('[RL7] both sides of a closed port say that the other one runs, and whose port it is', async () => {
  const [a, b] = [await openNode('c1-a'), await openNode('c2-a')]
  knows(a, b, NOWHERE)
  knows(b, a, a.address())
  expect([a.links.whyMissing(b.id), b.links.whyMissing(a.id)]).toEqual([null, null])
  await b.links.askForTwins()
  expect(a.links.whyMissing(b.id)).toEqual({ runs: true, why: expect.stringContaining('set links.dialOnly there') })
  expect(b.links.whyMissing(a.id)).toEqual({ runs: true, why: expect.stringContaining('set links.dialOnly here') })
  knows(a, b, b.address())
  await expect.poll(() => wayOf(a)).toBe('direct')
  await b.links.stop()
  expect(a.links.whyMissing(b.id)).toBeNull()
})

async function proxyTo(host: string, port: number) {
  const proxy = await companyProxy(host, port)
  onTestFinished(proxy.stop)
  return linksProxy({ proxy: true }, proxy.variables)
}

test('[RL1] a node dials another member through the proxy, and says what the proxy refuses', async () => {
  const a = await openNode('c1-a')
  const b = await openNode('c2-a', { dialOnly: true, proxyOf: await proxyTo('c1-a.example:7100', a.links.port()) })
  knows(b, a, 'c1-a.example:7200')
  await expect
    .poll(() => b.links.whyMissing(a.id)?.why)
    .toMatch(/^the proxy .* answered HTTP 403 for c1-a.example:7200$/)
  knows(b, a, 'c1-a.example:7100')
  await expect.poll(() => [wayOf(a), wayOf(b)]).toEqual(['direct', 'direct'])
})

test('[RL1, RL2] two nodes reach their relay through the proxy', async () => {
  const { relay } = await openRelay()
  const options = {
    dialOnly: true,
    relays: ['relay.example:443'],
    proxyOf: await proxyTo('relay.example:443', relay.port()),
  }
  const [a, b] = [await openNode('c1-a', options), await openNode('c2-a', options)]
  knows(a, b, NOWHERE, { dialOnly: true })
  knows(b, a, NOWHERE, { dialOnly: true })
  await expect.poll(() => [wayOf(a), wayOf(b)]).toEqual(['relay.example:443', 'relay.example:443'])
})

test('[RL1] the proxy is used only if the configuration says so, and must then be set', () => {
  const environment = { HTTPS_PROXY: 'http://proxy.example:3128', NO_PROXY: '.near.example' }
  expect(linksProxy({ proxy: false }, environment)('far.example:7100')).toBeNull()
  expect(linksProxy({ proxy: true }, environment)('far.example:7100')).toMatchObject({ host: 'proxy.example' })
  expect(linksProxy({ proxy: true }, environment)('a.near.example:7100')).toBeNull()
  expect(() => linksProxy({ proxy: true }, {})).toThrow('HTTPS_PROXY does not name an HTTP proxy')
})

test('[RL1] a peer that is removed while its certificate is checked gets no link, and the node goes on', async () => {
  const removed = Promise.withResolvers<void>()
  const b = await openNode('c2-a')
  const a = await openNode('c1-a', {
    revoked() {
      a.links.setPeers(new Map())
      removed.resolve()
      return null
    },
  })
  knows(a, b, b.address())
  await removed.promise
  const other = await openNode('c1-0')
  knows(other, b, b.address())
  await expect.poll(() => b.events).toEqual(['+c1-0'])
  expect(a.events).toEqual([])
})
