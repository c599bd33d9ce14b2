import { expect, test } from 'vitest'
import { proxyFor } from '../../../../node-runtime/src/platform/http/forward-proxy/proxy-for.ts'

const CONTROL = 'https://control.example.org'
const HTTPS_PROXY = 'http://proxy:3128'
const hostOf = (url: string, environment: NodeJS.ProcessEnv) => proxyFor(new URL(url), environment)?.host

test('[WAY1] each kind of address has its variable, and the one in lower case comes first', () => {
  const both = { HTTPS_PROXY, HTTP_PROXY: 'plain:80' }
  expect([CONTROL, 'wss://c.org', 'http://c.org', 'ws://c.org'].map((url) => hostOf(url, both))).toEqual([
    'proxy',
    'proxy',
    'plain',
    'plain',
  ])
  expect(hostOf(CONTROL, { HTTPS_PROXY, https_proxy: 'http://lower:1' })).toBe('lower')
  expect(hostOf(CONTROL, { HTTP_PROXY: HTTPS_PROXY })).toBeUndefined()
})

test.each([
  ['example.org', CONTROL],
  ['.example.org', CONTROL],
  ['a, *.EXAMPLE.org b', CONTROL],
  ['control.example.org:443', CONTROL],
  ['*', CONTROL],
  ['10.0.0.0/8', 'https://10.1.2.3'],
  ['10.1.2.3', 'https://10.1.2.3'],
  ['2001:db8::1', 'https://[2001:db8::1]:8443'],
  ['[2001:db8::1]:8443', 'https://[2001:db8::1]:8443'],
])('[WAY1] NO_PROXY=%j leads directly to %s', (no_proxy, url) => {
  expect(hostOf(url, { HTTPS_PROXY, no_proxy })).toBeUndefined()
  expect(hostOf(url, { HTTPS_PROXY, NO_PROXY: no_proxy })).toBeUndefined()
})

test.each([
  ['ample.org', CONTROL],
  ['control.example.org:8443', CONTROL],
  ['10.0.0.0/16', 'https://10.1.2.3'],
  ['10.0.0.1', 'https://10.0.0.2'],
])('[WAY1] NO_PROXY=%j does not concern %s', (no_proxy, url) => {
  expect(hostOf(url, { HTTPS_PROXY, no_proxy })).toBe('proxy')
})

test('[WAY1] this host is never asked through a proxy', () => {
  for (const host of ['localhost', '127.0.0.1', '[::1]']) {
    expect(hostOf(`https://${host}:9000`, { HTTPS_PROXY })).toBeUndefined()
  }
})

test('[WAY1] an address that is none is refused without showing its password', () => {
  const read = () => proxyFor(new URL(CONTROL), { HTTPS_PROXY: 'ftp://ann:secret@proxy' })
  expect(read).toThrow(/^HTTPS_PROXY is not the address of an HTTP proxy$/)
})

test('[WAY1] a SOCKS proxy is not used', () => {
  expect(hostOf(CONTROL, { HTTPS_PROXY: 'socks5://proxy' })).toBeUndefined()
})

test('[WAY1] a password may contain a plain %', () => {
  const proxy = proxyFor(new URL(CONTROL), { HTTPS_PROXY: 'http://ann:10%@proxy' })
  expect(proxy?.authorization).toBe(`Basic ${Buffer.from('ann:10%').toString('base64')}`)
})
