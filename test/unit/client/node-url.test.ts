import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { BatonClient } from '../../../node-runtime/src/client/baton-client.ts'
import { normalizeUrl } from '../../../node-runtime/src/client/node-url.ts'
import { nodeUrls } from '../../../node-runtime/src/client/node-urls.ts'
import { authorityUrlOf } from '../../../node-runtime/src/platform/http/authority-url.ts'

test.each([
  ['127.0.0.1:7101', 'http://127.0.0.1:7101'],
  ['n1.example.org', 'http://n1.example.org'],
  ['[::1]:7101', 'http://[::1]:7101'],
  ['HTTPS://N1.example.org/', 'https://n1.example.org'],
  ['https://proxy/baton/c1-n1/', 'https://proxy/baton/c1-n1'],
  ['http://n1:7101/v1/status', 'http://n1:7101'],
  ['https://proxy/c1-n1/health', 'https://proxy/c1-n1'],
])('[CLI1] --url %s is understood', (typed, url) => {
  expect(normalizeUrl(typed)).toBe(url)
})

test.each([
  ['::1:7101', '"::1:7101" is not the address of a node: an IPv6 address needs brackets, as in [::1]:7101'],
  ['ws://n1:7101', '"ws://n1:7101" is not the address of a node'],
  ['n1:70000', '"n1:70000" is not the address of a node'],
])('[CLI1] --url %s is refused at once', (typed, why) => {
  expect(() => nodeUrls([`127.0.0.1:7101,${typed}`])).toThrow(why)
})

test('[CLI1] a node behind a proxy is asked under its path', async () => {
  const asked: (string | undefined)[] = []
  const server = createServer((request, response) => {
    asked.push(request.url)
    response.end('{"node":"c1-n1","height":1}')
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => void server.close())
  const client = new BatonClient({ urls: [`http://127.0.0.1:${(server.address() as AddressInfo).port}/c1-n1/`] })
  await client.status()
  await client.query('record/a')
  await client.close()
  expect(asked).toEqual(['/c1-n1/v1/status', '/c1-n1/v1/query?path=record%2Fa&proofVersion=2'])
})

test('[CLI1] the address of the control plane may have a path, and is refused at once when it is not a URL', () => {
  expect(authorityUrlOf('HTTPS://Control.example.org/baton/')).toBe('https://control.example.org/baton')
  expect(() => authorityUrlOf('control.example.org')).toThrow('does not begin with https:// or http://')
  expect(() => authorityUrlOf('https://control.example.org/?a=1')).toThrow('must end before ? and #')
  expect(() => authorityUrlOf('')).toThrow('the address of the control plane is missing')
})
